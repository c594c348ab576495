/**
 * Missing nodes that are not in the member table: it has dropped them, or they went down before this member joined.
 * They are sought for as long as their records say that they belong to the cluster, so a network partition of any
 * length heals. The whole cluster sends about two greetings in an interval, however many nodes are missing.
 */
import type { Config } from '../base/config.ts'
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { Random } from '../base/random.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Census } from './census.ts'
import { seekSalt, turnToSeek } from './dead-members.ts'
import type { RecordedMembers } from './parts.ts'
import type { TableExchange } from './table-exchange.ts'

export interface UnlistedMembersInit {
  readonly config: Pick<Config, 'lostGreetingIntervalMs' | 'unknownMemberMs'>
  readonly self: MemberId
  readonly random: Random
  readonly census: Census
  readonly tables: TableExchange
  readonly recorded: Pick<RecordedMembers, 'has' | 'isMissing'>
}

export class UnlistedMembers {
  readonly #init: UnlistedMembersInit
  /** The members that have only a record, and from when on each counts as missing. */
  readonly #missingFrom = new SparseMap<MemberId, Millis>()
  #seekAt: Millis | undefined

  constructor(init: UnlistedMembersInit) {
    this.#init = init
  }

  get deadline(): Millis | undefined {
    return this.#seekAt
  }

  list(now: Millis): MemberId[] {
    return [...this.#missingFrom.keys()].filter((member) => this.has(member, now))
  }

  has(member: MemberId, now: Millis): boolean {
    const from = this.#missingFrom.get(member)
    return from !== undefined && now >= from && this.#init.recorded.isMissing(member)
  }

  /** The record of a new node can arrive before the news that it is alive, so it is not missing at once. */
  onRecordChanged(member: MemberId, now: Millis): void {
    this.review(member, now + this.#init.config.unknownMemberMs)
  }

  /** To be called when the member has entered or left the table. */
  review(member: MemberId, missingFrom: Millis): void {
    const { self, census, recorded } = this.#init
    if (member === self || census.get(member) !== undefined || !recorded.has(member)) {
      this.#missingFrom.delete(member)
      if (this.#missingFrom.size === 0) this.#seekAt = undefined
    } else if (!this.#missingFrom.has(member)) {
      this.#missingFrom.set(member, missingFrom)
      this.#seekAt ??= this.#turnAfter(missingFrom)
    }
  }

  onDeadline(now: Millis, out: EffectSink): void {
    if (this.#seekAt === undefined || now < this.#seekAt) return
    this.#seekAt = this.#turnAfter(now)
    const to = this.#init.random.pick(this.list(now))
    if (to !== undefined) this.#init.tables.greet(to, out)
  }

  #turnAfter(now: Millis): Millis {
    const { self, census, config } = this.#init
    const counts = { present: census.presentCount, deadMembers: 1 }
    return turnToSeek(hashText(self, seekSalt), counts, config.lostGreetingIntervalMs, now)
  }
}
