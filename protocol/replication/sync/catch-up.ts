/**
 * Decides whether a replica has what the others wrote before this life. One comparison does not show that, because
 * the other side may lack the same records. So it needs one with each linked peer.
 */
import { agreementMs } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { PeerTable } from './peer-table.ts'

/** More than a majority of the largest cluster in which all members are linked. */
const metMax = 32

export class CatchUp {
  readonly #table: PeerTable
  readonly #peers: () => readonly MemberId[]
  /** From then on no peer is waited for, since one may refuse all comparisons. Undefined before the first one. */
  #endsAt: Millis | undefined
  /** Like `#endsAt`, but for links that open at any time. */
  #linksSettleAt: Millis = -Infinity
  /** The peer table forgets those that are absent. */
  readonly #met = new SparseSet<MemberId>()
  /** Those that were linked during the catch-up, and not compared since. */
  readonly unfinished = new SparseSet<MemberId>()

  constructor(table: PeerTable, peers: () => readonly MemberId[]) {
    this.#table = table
    this.#peers = peers
  }

  isDone(now: Millis): boolean {
    if (this.#endsAt === undefined) return false
    return this.#areComparedOrPast(this.#endsAt, now)
  }

  /** Whether the replica has what its linked peers have, including those that were linked after the catch-up. */
  areLinksCompared(now: Millis): boolean {
    return this.#areComparedOrPast(this.#linksSettleAt, now)
  }

  /** With how many members the replica was compared in this life, whether they are still present or not. */
  get comparedCount(): number {
    return this.#endsAt === -Infinity ? Infinity : this.#met.size
  }

  /** The records were copied from a replica that has all. */
  skip(): void {
    this.#endsAt = -Infinity
  }

  noteLinked(member: MemberId, now: Millis): void {
    if (this.#isCompared(member)) return
    this.#linksSettleAt = now + agreementMs
    const isFirst = now < (this.#endsAt ?? Infinity) && !this.#met.has(member)
    if (isFirst && this.unfinished.size < metMax) this.unfinished.add(member)
  }

  noteCompared(member: MemberId, now: Millis): void {
    this.#table.get(member).isCompared = true
    if (this.#met.size < metMax) this.#met.add(member)
    this.unfinished.delete(member)
    this.#endsAt ??= now + agreementMs
  }

  /** A comparison with the member is slow, or still brings old records. If it is the first, the wait starts again. */
  noteUnfinished(member: MemberId, now: Millis): void {
    this.noteLinked(member, now)
    const isWaiting = this.#endsAt !== undefined && now < this.#endsAt
    if (isWaiting && !this.#isCompared(member)) this.#endsAt = now + agreementMs
  }

  #areComparedOrPast(limit: Millis, now: Millis): boolean {
    return now >= limit || this.#peers().every((member) => this.#isCompared(member))
  }

  #isCompared(member: MemberId): boolean {
    return this.#table.find(member)?.isCompared === true
  }
}
