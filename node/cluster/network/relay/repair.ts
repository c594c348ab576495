/**
 * Replaces links across a NAT that have become silent. When a router gets a new address or a relay loses power, nobody
 * closes the connections, and their time-out is far too long to wait for. So a second connection is opened beside the
 * silent one. The silent one is closed only when the other answers, because a short outage must not end its streams.
 */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { DirectStream } from '../direct.ts'
import type { Links } from '../links.ts'
import { timing } from '../wire/timing.ts'
import type { Routes } from './routes.ts'

export interface RepairInit {
  readonly self: MemberId
  readonly links: Links
  readonly routes: Routes
  /** The protocols of streams that would break if their connection closed. */
  readonly lasting: readonly string[]
  /** Whether this node or the member cannot be dialled. */
  isAcrossNat(member: MemberId): boolean
}

export class Repair {
  readonly #init: RepairInit
  readonly #dialling = new Set<MemberId>()

  constructor(init: RepairInit) {
    this.#init = init
  }

  /** `ownRelays` are pinged all the time. That also keeps the mappings of a NAT alive. */
  look(ownRelays: readonly MemberId[], now: number): void {
    const { links, isAcrossNat } = this.#init
    for (const relay of ownRelays) links.streamTo(relay)?.ping(now)
    // If a relay is silent, the cause may be this node's router, and then all links are dead.
    const isInDoubt = ownRelays.some((relay) => links.streamTo(relay)?.isStalled)
    for (const member of links.members()) {
      const streams = links.streamsTo(member)
      if (isInDoubt) for (const stream of streams) stream.ping(now)
      const isPlain = streams.length === 1 && !streams[0]!.isStalled
      if (isPlain && streams[0]!.relay === undefined) continue
      if (streams.some(({ relay }) => relay !== undefined) || isAcrossNat(member))
        this.#check(member, streams, now)
    }
  }

  #check(member: MemberId, streams: readonly DirectStream[], now: number): void {
    const { self, links, routes } = this.#init
    const best = links.streamTo(member)!
    // If both ends chose among two circuits, each might close another one.
    const mayChoose = best.relay === undefined || self < member
    if (streams.every(({ isStalled }) => isStalled)) return this.#dialAgain(member)
    if (best.relay !== undefined) routes.improve(member, now)
    if (best.relay !== undefined && routes.answering(best.relay) === undefined) best.ping(now)
    const answering = streams.findLast(({ isStalled }) => !isStalled)!
    for (const stream of streams) {
      if (stream.isSilentSince(answering)) stream.abort('silent')
      else if (stream === best) continue
      else if (stream.receivedAt < best.openedAt) stream.ping(now)
      else if (mayChoose && this.#isSpare(stream, now)) stream.abort()
    }
  }

  /** A circuit beside a better connection, once nothing uses it. */
  #isSpare({ relay, usedAt, connection }: DirectStream, now: number): boolean {
    if (relay === undefined || now - usedAt < timing.stalledMs) return false
    return !connection.streams.some(({ protocol }) => this.#init.lasting.includes(protocol))
  }

  #dialAgain(member: MemberId): void {
    if (this.#dialling.has(member)) return
    this.#dialling.add(member)
    void this.#init.routes
      .dial(member, AbortSignal.timeout(timing.dialAddressMs))
      .catch(() => undefined)
      .finally(() => this.#dialling.delete(member))
  }
}
