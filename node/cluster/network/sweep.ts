/**
 * Checks all links once a second: whether the other end still answers, whether the connection has proven to be that
 * of a member, whether the link is used, and whether gossipsub still has its stream. One timer serves all links,
 * and a pass over twenty of them takes some microseconds.
 */
import type { Connection } from '@libp2p/interface'
import { Controller } from '../../base/controller/controller.ts'
import { networkLimits } from '../../base/limits.ts'
import type { DirectStream } from './direct.ts'
import type { Node } from './libp2p.ts'
import type { Links } from './links.ts'
import type { Counters } from './wire/counters.ts'
import { timing } from './wire/timing.ts'

export interface SweepInit {
  readonly node: Node
  readonly links: Links
  /** The protocols of streams that keep their link open. */
  readonly lasting: readonly string[]
  readonly counters: Counters
  onSwept?(now: number): void
}

export class Sweep {
  readonly controller = new Controller({
    name: 'links',
    startDelayMs: timing.sweepMs,
    resyncMs: timing.sweepMs,
    reconcile: () => this.sweep(performance.now()),
  })
  readonly #init: SweepInit
  /** On the monotonic clock. The timeline of a connection is on the wall clock. */
  readonly #unprovenSince = new WeakMap<Connection, number>()
  #repairAt = 0
  #sweptAt = 0

  constructor(init: SweepInit) {
    this.#init = init
  }

  sweep(now: number): void {
    const { node, links } = this.#init
    // If this process was blocked, answers of others have arrived meanwhile and were not read yet.
    const wasBlocked = now - this.#sweptAt > 3 * timing.sweepMs
    this.#sweptAt = now
    if (!wasBlocked) {
      for (const connection of node.getConnections()) this.#checkProof(connection, now)
      for (const stream of links.streams()) if (stream.isProven) stream.checkSilence(now)
    }
    for (const stream of unneeded(this.#onDemand(), now)) void close(stream.connection)
    links.dialler.sweep(now)
    if (!wasBlocked) this.#init.onSwept?.(now)
    if (now < this.#repairAt) return
    this.#repairAt = now + timing.gossipRepairMs
    this.#repairGossip(now)
  }

  /** Closes connections that never proved to be a member's, though their other end knows the cluster key. */
  #checkProof(connection: Connection, now: number): void {
    if (this.#init.links.isProven(connection)) return
    const since = this.#unprovenSince.get(connection) ?? now
    this.#unprovenSince.set(connection, since)
    if (now - since < timing.unprovenMs) return
    this.#init.counters.drop('handshake-refused')
    connection.abort(new Error('did not authenticate as a node of the cluster'))
  }

  /** Links that we have opened and do not keep. Those that others have opened are closed by them. */
  #onDemand(): DirectStream[] {
    const { links, lasting } = this.#init
    return [...links.streams()].filter(
      ({ member, connection }) =>
        connection.direction === 'outbound' &&
        !links.dialler.isKept(member) &&
        !connection.streams.some(({ protocol }) => lasting.includes(protocol)),
    )
  }

  /**
   * Lets gossipsub open streams that are missing. By itself it opens one only when identify reports a new
   * connection. If identify timed out, or if the stream was reset or closed with one of two connections, the member
   * would get no gossip for as long as its connection lasts.
   */
  #repairGossip(now: number): void {
    const { node, links, counters } = this.#init
    const known = new Set(node.services.pubsub.getPeers().map((peer) => peer.toString()))
    for (const member of links.members()) {
      const stream = links.streamTo(member)!
      if (now - stream.openedAt < timing.gossipRepairMs) continue
      const connections = node.getConnections(stream.connection.remotePeer)
      if (known.has(member) && connections.some(hasGossipStream)) continue
      counters.drop('gossip-lost')
      node.services.identify.identify(stream.connection).catch(() => {})
    }
  }
}

function hasGossipStream(connection: Connection): boolean {
  return connection.streams.some(
    ({ direction, protocol }) => direction === 'outbound' && protocol.startsWith('/meshsub/'),
  )
}

/** Returns the links that were idle for too long, and the least recently used ones over the limit. */
export function unneeded<T extends { usedAt: number }>(onDemand: T[], now: number): T[] {
  const byUse = onDemand.sort((a, b) => a.usedAt - b.usedAt)
  const surplus = byUse.length - networkLimits.onDemandLinks
  return byUse.filter(({ usedAt }, i) => i < surplus || now - usedAt >= timing.idleMs)
}

async function close(connection: Connection): Promise<void> {
  try {
    await connection.close({ signal: AbortSignal.timeout(timing.stopMs) })
  } catch (error) {
    connection.abort(error instanceof Error ? error : new Error(String(error)))
  }
}
