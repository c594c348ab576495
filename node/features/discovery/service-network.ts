/**
 * The network in which the addresses of services are local: a network namespace with one link to the machine, and
 * routes of the machine into it. So a service takes no port from the machine, and no firewall has to be told of it. The
 * namespace has no name. It is there while a process holds it, and the link and the routes go with it, even after a
 * `kill -9`.
 */

import { once } from 'node:events'
import { openSync } from 'node:fs'
import { run } from '../../base/run.ts'
import { spawn } from '../../base/spawn.ts'
import type { NetworkItem } from '../host-state/network.ts'
import type { Link } from '../host-state/network-changes.ts'
import type { Footprint } from './footprint.ts'

/** Another process of this machine serves the addresses already. */
export class AlreadyServed extends Error {}

/** This is how `ip` and the kernel report it. */
export function lacksPrivileges(error: Error): boolean {
  return /not permitted|permission denied/i.test(error.message)
}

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
    const file = `/proc/${holder.pid}/ns/net`
    await addLink(footprint, holder.pid!)
    await run(['nsenter', `--net=${file}`, 'ip', '-batch', '-'], farSide(footprint))
    return openSync(file, 'r')
  } finally {
    holder.stdin.end()
  }
}

function refuse(): never {
  throw new Error('network namespaces are not permitted on this machine')
}

async function addLink({ link: name }: Footprint, pid: number): Promise<void> {
  const link = `link add ${name} type veth peer name eth0 netns ${pid}`.split(' ')
  try {
    await run(['ip', ...link])
  } catch (error) {
    if (!(error as Error).message.includes('File exists')) throw error
    throw new AlreadyServed(`another process has the link ${name}`)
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

/** Marks our routes. No routing daemon has registered this number. */
export const protocol = '216'

/** Returns the machine's end of the link, with a route for each address. */
export function routesTo(
  footprint: Footprint,
  addresses: readonly string[],
  peer?: Link['peer'],
): NetworkItem {
  const { range, link, linkAddress, farAddress } = footprint
  const way = { dev: link, gateway: farAddress, src: linkAddress, isOnLink: true }
  return {
    kind: 'network',
    range: range.cidr,
    protocol,
    links: [{ name: link, address: `${linkAddress}/30`, ...(peer && { peer }) }],
    routes: addresses.map((dst) => ({ dst, ...way })),
  }
}
