/**
 * Keeps for each member what it has used of this agent, and its score. Both outlast its connections, so that to dial
 * again gains nothing. docs/security/threat-model.md says why so little counts against the score.
 */

import { LruMap } from 'toad-cache'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { Allowance } from '../../../base/allowance.ts'
import { peerLimits } from '../../../base/limits.ts'

export class Peer {
  readonly messages = new Allowance(peerLimits.messages)
  readonly bytes = new Allowance(peerLimits.bytes)
  readonly gossipItems = new Allowance(peerLimits.gossipItems)
  readonly gossipBytes = new Allowance(peerLimits.gossipBytes)
  readonly dhtRequests = new Allowance(peerLimits.dhtRequests)
  score = new Allowance(peerLimits.penalties)
  shutOutUntil = 0
}

export class Peers {
  readonly #peers = new LruMap<Peer>(peerLimits.remembered)
  readonly #onShutOut: (member: MemberId) => void

  constructor(onShutOut: (member: MemberId) => void = () => {}) {
    this.#onShutOut = onShutOut
  }

  of(member: MemberId): Peer {
    const peer = this.#peers.get(member) ?? new Peer()
    this.#peers.set(member, peer)
    return peer
  }

  /** The member has sent so many bytes that no agent would send, and that it cannot have passed on for another. */
  penalize(member: MemberId, bytes: number, now: number): void {
    const peer = this.of(member)
    const points = 1 + bytes / peerLimits.bytesPerPenalty
    if (now < peer.shutOutUntil || peer.score.take(points, now)) return
    peer.score = new Allowance(peerLimits.penalties)
    peer.shutOutUntil = now + peerLimits.shutOutMs
    this.#onShutOut(member)
  }

  isShutOut(member: MemberId, now: number): boolean {
    return now < (this.#peers.get(member)?.shutOutUntil ?? 0)
  }
}
