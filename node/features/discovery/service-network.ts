/**
 * The network in which the addresses of services are local: a network namespace with one link to the machine, and
 * routes of the machine into it. So a service takes no port from the machine, and no firewall has to be told of it. The
 * namespace has no name. It is there as long as this process is, and the link and the routes go with it, even after a
 * `kill -9`.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { openSync } from 'node:fs'
import { spawn } from '../../base/spawn.ts'
import type { Footprint } from './footprint.ts'

/** Another process of this machine serves the addresses already. */
export class AlreadyServed extends Error {}

export class NamespaceForbidden extends Error {}

/**
 * Returns a file that stands for the network, and keeps it. Only one process can make the link, so that also is the
 * lock that keeps a second one from serving.
 */
export async function openServiceNetwork(footprint: Footprint): Promise<number> {
  const holder = spawn('unshare', ['--net', 'sh', '-c', 'echo; exec cat'], {
    stdio: ['pipe', 'pipe', 'ignore'],
  })
  try {
    await Promise.race([once(holder.stdout, 'data'), once(holder, 'exit').then(refuse)])
    const network = openSync(`/proc/${holder.pid}/ns/net`, 'r')
    addLink(footprint, holder.pid!)
    run(within(['ip', '-batch', '-']), { network, input: farSide(footprint) })
    return network
  } finally {
    holder.stdin.end()
  }
}

function refuse(): never {
  throw new NamespaceForbidden('network namespaces are not permitted on this machine')
}

function addLink({ link: name }: Footprint, pid: number): void {
  const link = `link add ${name} type veth peer name eth0 netns ${pid}`.split(' ')
  try {
    run(['ip', ...link])
  } catch (error) {
    throw (error as Error).message.includes('File exists') ? new AlreadyServed() : error
  }
}

const farSide = ({
  linkAddress,
  farAddress,
  range,
}: Footprint) => `addr add ${farAddress}/30 dev eth0
link set eth0 up
link set lo up
route add default via ${linkAddress}
route add local ${range.cidr} dev lo
`

/** The file of the network is the child's file `networkFile`. */
export const networkFile = 4

/** Returns the command that runs this one in the network. */
export function within(command: readonly string[]): string[] {
  return ['nsenter', `--net=/proc/self/fd/${networkFile}`, ...command]
}

function run(command: readonly string[], given: { network?: number; input?: string } = {}): string {
  const { network = 'ignore', input = '' } = given
  const [program, ...rest] = command
  const { status, stdout, stderr, error } = spawnSync(program!, rest, {
    input,
    encoding: 'utf8',
    stdio: ['pipe', 'pipe', 'pipe', 'ignore', network],
  })
  if (status === 0) return stdout
  throw new Error(`${command.join(' ')}: ${error?.message ?? stderr.trim()}`)
}
