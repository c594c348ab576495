/**
 * Decides whether a replica has what the others wrote before this life. One comparison does not show that, because
 * the other side may lack the same records. So it needs one with each linked peer.
 */
import { agreementMs } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import type { PeerTable } from './peer-table.ts'

export class CatchUp {
  readonly #table: PeerTable
  readonly #peers: () => readonly MemberId[]
  /** From then on no peer is waited for, since one may refuse all comparisons. Undefined before the first one. */
  #endsAt: Millis | undefined

  constructor(table: PeerTable, peers: () => readonly MemberId[]) {
    this.#table = table
    this.#peers = peers
  }

  isDone(now: Millis): boolean {
    if (this.#endsAt === undefined) return false
    return now >= this.#endsAt || this.#peers().every((member) => this.#isCompared(member))
  }

  /** The records were copied from a replica that has all. */
  skip(): void {
    this.#endsAt = -Infinity
  }

  noteCompared(member: MemberId, now: Millis): void {
    this.#table.get(member).isCompared = true
    this.#endsAt ??= now + agreementMs
  }

  /** A comparison with the member is slow, or still brings old records. If it is the first, the wait starts again. */
  noteUnfinished(member: MemberId, now: Millis): void {
    const isWaiting = this.#endsAt !== undefined && now < this.#endsAt
    if (isWaiting && !this.#isCompared(member)) this.#endsAt = now + agreementMs
  }

  #isCompared(member: MemberId): boolean {
    return this.#table.find(member)?.isCompared === true
  }
}
