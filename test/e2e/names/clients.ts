/** Programs that look a name up, each in a way of its own. */
import { spawnSync } from 'node:child_process'
import type { Obstacle } from '../../skip.ts'

const source = `
#include <stdio.h>
#include <netdb.h>
#include <arpa/inet.h>
int main(int count, char **words) {
  struct addrinfo *found;
  if (getaddrinfo(words[1], 0, 0, &found)) return 1;
  puts(inet_ntoa(((struct sockaddr_in *)found->ai_addr)->sin_addr));
}`
const inNode =
  "require('dns').resolve4(process.argv[1], (_, all) => process.stdout.write(all?.[0]))"

/** By name: a program that must be there, and the command that prints the address. */
const clients = {
  glibc: ['getent', "getent ahostsv4 $name | awk 'NR == 1 { print $1 }'"],
  node: [process.execPath, `${process.execPath} -e "${inNode}" $name`],
  dig: ['dig', 'dig +short $name'],
  busybox: [
    'busybox',
    "busybox nslookup $name | awk '/^Address/ { last = $2 } END { print last }'",
  ],
  // That of Alpine's containers, which knows neither search lists nor TCP.
  musl: ['musl-gcc', './look-up $name'],
} as const

type Client = keyof typeof clients

export const clientNames = Object.keys(clients) as Client[]

export function whyNoClient(client: Client): Obstacle {
  const { status } = spawnSync('sh', ['-c', 'command -v "$0"', clients[client][0]])
  return status !== 0 && `${client} is not on this machine`
}

/** A script that prints a line for each name: the address that the program finds. */
export function lookUps(client: Client, names: readonly string[]): string {
  const build = `musl-gcc -static -x c -o look-up - <<'END'\n${source}\nEND`
  return `${client === 'musl' ? build : ''}
for name in ${names.join(' ')}; do echo $(${clients[client][1]}); done`
}
