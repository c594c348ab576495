/**
 * Waits for the requests that a task is still serving. All that is known of them are the connections to its ports.
 *
 * The ingress of each node closes its idle connections to an instance that has left its table. So every connection
 * that is left at a port with an HTTP route has a request. At other ports clients keep idle connections, as pools of
 * database drivers do. There the kernel's counters tell who has spoken last.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { run } from '../../base/run.ts'
import { type Namespace, parseSockets, readSockets } from '../runtime/sockets.ts'

/** Ports in one network namespace. */
export interface ServedPorts {
  readonly namespace: Namespace
  readonly ports: readonly number[]
  /** Those of them that an HTTP route of the ingress leads to. */
  readonly routed: readonly number[]
}

export interface Connection {
  readonly port: number
  readonly peer: string
  /** Bytes, as the task sees them. */
  readonly received: number
  readonly sent: number
  /** Bytes that the task has not read, or the client has not acknowledged. */
  readonly queued: number
  /** Milliseconds since the last byte. */
  readonly sinceReceived: number
  readonly sinceSent: number
}

const lookMs = 250
/** An answer that pauses for longer looks like one that is complete. */
const answerPauseMs = 1500

/** Resolves when no request is open, and after `limitMs` at the latest. */
export async function untilAnswered(
  served: readonly ServedPorts[],
  limitMs: number,
): Promise<void> {
  const until = performance.now() + limitMs
  await Promise.all(
    served.map(async (each) => {
      const requests = new OpenRequests(each.routed)
      while ((await hasOpen(each, requests)) && performance.now() < until)
        await pause(Math.min(lookMs, until - performance.now()))
    }),
  )
}

/** Without the counters every connection counts. */
async function hasOpen(
  { namespace, ports }: ServedPorts,
  requests: OpenRequests,
): Promise<boolean> {
  const sockets = parseSockets(await readSockets(namespace, 'tcp'), ports)
  if (!sockets.some(({ state }) => state === 'established')) return false
  const enter = namespace === 'self' ? [] : ['nsenter', `--net=/proc/${namespace}/ns/net`]
  const filter = ports.map((port) => `sport = :${port}`).join(' or ')
  const listed = await run([...enter, 'ss', '-Htni', 'state', 'established', filter]).catch(
    () => undefined,
  )
  return listed === undefined || requests.areAmong(parseConnections(listed))
}

export class OpenRequests {
  readonly #routed: readonly number[]
  /** Each connection that is still open, as it was at the first look. */
  #first = new Map<string, Connection>()

  constructor(routed: readonly number[]) {
    this.#routed = routed
  }

  areAmong(connections: readonly Connection[]): boolean {
    const keyOf = ({ port, peer }: Connection): string => `${port} ${peer}`
    const known = this.#first
    this.#first = new Map(connections.map((each) => [keyOf(each), known.get(keyOf(each)) ?? each]))
    return connections.some((each) => this.#hasRequest(each, this.#first.get(keyOf(each))!))
  }

  #hasRequest(now: Connection, first: Connection): boolean {
    // No proxy connects from there, but a sidecar does.
    const isFromLoopback = /^(127\.0\.0\.1|\[::1\]|\[::ffff:127\.0\.0\.1\]):/.test(now.peer)
    if (this.#routed.includes(now.port) && !isFromLoopback) return true
    if (now.received === 0) return false
    // A client that goes on asking would never be done. It has had the answer that it waited for.
    if (now.received > first.received && now.sent > first.sent) return false
    const awaitsAnswer = now.sent === 0 || now.sinceReceived < now.sinceSent
    const isAnswering = now.sinceSent < Math.min(answerPauseMs, now.sinceReceived - lookMs)
    return awaitsAnswer || isAnswering || now.queued > 0
  }
}

/** Reads what `ss -Htni state established` prints. It leaves out counters that are 0. */
export function parseConnections(listed: string): Connection[] {
  return listed.split(/\n(?=\d)/).flatMap((entry) => {
    const [unread, unacknowledged, local, peer] = entry.trim().split(/\s+/, 4)
    if (local === undefined || peer === undefined) return []
    const counter = (name: string): number =>
      Number(new RegExp(` ${name}:(\\d+)`).exec(entry)?.[1] ?? 0)
    return {
      port: Number(local.slice(local.lastIndexOf(':') + 1)),
      peer,
      received: counter('bytes_received'),
      sent: counter('bytes_acked'),
      queued: Number(unread) + Number(unacknowledged),
      sinceReceived: counter('lastrcv'),
      sinceSent: counter('lastsnd'),
    }
  })
}
