/**
 * Ends connections that the kernel passes on. Their clients would otherwise wait for a node that is gone. The kernel
 * remembers where it has sent each of them, and `ss` can end a connection of this machine as if the network had.
 */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { type AddressInfo, connect, createServer } from 'node:net'
import type { AddressRange } from '../../../protocol/discovery/address-range.ts'
import { run } from '../../base/run.ts'

const memory = '/proc/net/nf_conntrack'
/** A command line has room for a thousand times as much. */
const endedAtOnce = 100
/** A busy machine needs seconds to start a program. */
const probeMs = 10_000

export interface PassedOn {
  readonly host: string
  readonly port: number
  /** What `ss` calls the connection. */
  readonly name: string
}

/**
 * Returns the connections that the kernel passes on from addresses of services. Those that nobody has answered are not
 * among them, since they still find another instance.
 */
export function connectionsIn(remembered: string, range: AddressRange): PassedOn[] {
  return remembered.split('\n').flatMap((line) => {
    if (!line.includes(' tcp ') || / (SYN_SENT|CLOSE) /.test(line)) return []
    const [, called, port, calledPort, host, , hostPort] = fieldsOf(line)
    // People have connections of their own to that host.
    if (host === undefined || !range.includes(called!)) return []
    return [
      {
        host,
        port: Number(hostPort),
        name: `( dst ${called}:${calledPort} and sport = :${port} )`,
      },
    ]
  })
}

/** The source, destination and their ports, first of the request and then of the reply. */
export function fieldsOf(line: string): (string | undefined)[] {
  return [...line.matchAll(/\b(?:src|dst|sport|dport)=(\S+)/g)].map(([, value]) => value)
}

/** Ubuntu's kernels lack the file. The program `conntrack` prints the same lines. */
export async function trackedConnections(file: string = memory): Promise<string> {
  return await readFile(file, 'utf8').catch(() =>
    run(['conntrack', '--dump', '--proto', 'tcp', '--output', 'extended']),
  )
}

export async function endConnections(connections: readonly PassedOn[]): Promise<void> {
  const names = connections.map(({ name }) => name)
  while (names.length > 0) await end(names.splice(0, endedAtOnce).join(' or '))
}

export function endAllConnections(linkAddress: string): void {
  spawnSync('ss', commandFor(`src ${linkAddress}`), { stdio: 'ignore' })
}

/** Not every kernel remembers where it has sent connections, and can end them. */
export async function canEndConnections(): Promise<boolean> {
  if ((await trackedConnections().catch(() => undefined)) === undefined) return false
  const server = createServer((socket) => socket.on('error', () => undefined))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const client = connect(port, '127.0.0.1')
  const ended = new Promise<boolean>((resolve) => {
    client.once('error', () => resolve(true))
    setTimeout(resolve, probeMs, false)
  })
  client.once('connect', () => void end(`dst 127.0.0.1:${port}`))
  try {
    return await ended
  } finally {
    client.destroy()
    server.close()
  }
}

async function end(which: string): Promise<void> {
  await run(['ss', ...commandFor(which)])
}

function commandFor(which: string): string[] {
  return ['--kill', '--tcp', '--all', '--numeric', '--no-header', which]
}
