/**
 * Takes in what others say of members: what is believed at once, what waits for the member's silence, and what
 * follows when a claim is news.
 */
import type { Config } from '../base/config.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import type { EffectSink } from '../contract/effect.ts'
import { isBelievable, type MemberUpdate } from './member.ts'
import type { SettledState } from './member-table.ts'
import type { MembershipInit, MembershipParts, RecordedMembers } from './parts.ts'
import { isContradicted } from './unconfirmed-deaths.ts'

/** The table of the first neighbour has come by then. What comes later is learned as the records of nodes arrive. */
export const joiningMs = 10_000

export class ClaimIntake {
  readonly #config: Config
  readonly #recorded: RecordedMembers
  readonly #parts: MembershipParts
  /** The members that this one observed before somebody died or left, and the rings closed behind. */
  #subjectsBefore: readonly MemberId[] | undefined
  #joiningUntil: Millis = 0

  constructor({ config, recorded }: MembershipInit, parts: MembershipParts) {
    this.#config = config
    this.#recorded = recorded
    this.#parts = parts
  }

  /** What came with a message: others may not know it yet, so it is passed on. */
  learnAll(updates: readonly MemberUpdate[], now: Millis, out: EffectSink): void {
    for (const update of this.#believable(updates, now))
      if (this.#contradicts(update)) this.#holdBack(update, now, out)
      else this.learn(update, now, out)
  }

  /** What came with a verified broadcast: that goes to all, so it is not passed on. */
  hearAll(updates: readonly MemberUpdate[], now: Millis, out: EffectSink): void {
    // Its author declared a death from what it saw itself; but we may have heard the member since.
    const heard = ({ member }: MemberUpdate) =>
      this.#parts.contacts.heardWithin(member, this.#config.probeIntervalMs, now)
    for (const each of this.#believable(updates, now))
      if (heard(each) && this.#contradicts(each)) this.#holdBack(each, now, out)
      else this.#apply(each, now, out)
  }

  learn(update: MemberUpdate, now: Millis, out: EffectSink): void {
    const { updates, census } = this.#parts
    if (this.#apply(update, now, out)) updates.add(census.updateOf(update.member), census.size)
  }

  /** Deaths at second hand that nothing has contradicted since. */
  onDeadlines(now: Millis, out: EffectSink): void {
    for (const update of this.#parts.unconfirmedDeaths.takeDue(now)) this.learn(update, now, out)
  }

  /** Somebody holds this member for dead, or has gone, under that incarnation. */
  refute(incarnation: number): void {
    const { self, census, urgent, updates } = this.#parts
    if (incarnation < self.incarnation || self.hasLeft) return
    self.incarnation = incarnation + 1
    const update = self.claim('alive')
    census.hold(update)
    urgent.add(update)
    updates.add(update, census.size)
  }

  /** Returns whom this member observed before the rings changed, or undefined if nobody has gone since the last call. */
  takeSubjectsBefore(): readonly MemberId[] | undefined {
    const before = this.#subjectsBefore
    this.#subjectsBefore = undefined
    return before
  }

  /**
   * A member may tell of others that do not exist, so only some are taken on hearsay. A real one that is left out is
   * learned from the next table that comes after its record.
   */
  #believable(updates: readonly MemberUpdate[], now: Millis): readonly MemberUpdate[] {
    const { census } = this.#parts
    let room: number | undefined
    return updates.filter(({ member, incarnation, state }) => {
      const held = census.incarnationOf(member)
      if (!isBelievable(incarnation, held)) return false
      if (held !== undefined || state === 'down' || state === 'left') return true
      room ??= 2 * this.#recorded.count() + this.#hearsayMax(now) - census.size
      return room-- > 0 || this.#recorded.has(member)
    })
  }

  #hearsayMax(now: Millis): number {
    const isJoining = this.#parts.census.size <= 1 || now < this.#joiningUntil
    return limits.hearsayMembers[isJoining ? 'whileJoining' : 'usual']
  }

  #contradicts(update: MemberUpdate): boolean {
    const { census, links, suspicions } = this.#parts
    const { member } = update
    const here = { isLinked: links.has(member), isSuspect: suspicions.isSuspect(member) }
    return isContradicted(update, census.get(member), here)
  }

  /** The member is told that it is said to be dead, and probed. */
  #holdBack(update: MemberUpdate, now: Millis, out: EffectSink): void {
    const { unconfirmedDeaths, timeout, watch } = this.#parts
    const { member } = update
    if (!unconfirmedDeaths.hold(update, now + 2 * timeout.ms)) return
    out.push({ type: 'send', to: member, message: { type: 'claim', updates: [update] } })
    watch.probe(member, now, out)
  }

  /** True if it was news. */
  #apply(update: MemberUpdate, now: Millis, out: EffectSink): boolean {
    const { self, census, around, tables, updates, watch } = this.#parts
    const { member } = update
    if (member === self.id) {
      if (update.state !== 'alive' || update.incarnation > self.incarnation)
        this.refute(update.incarnation)
      return false
    }
    // Suspicion is not passed on; who hears of one at second hand learns of the member only.
    const state: SettledState = update.state === 'suspect' ? 'alive' : update.state
    if (state !== 'alive' && census.get(member) === undefined) return false
    const subjects = around.subjects()
    if (census.size <= 1) this.#joiningUntil = now + joiningMs
    if (!census.hold({ ...update, state })) return false
    this.#parts.unlisted.review(member, now)
    tables.noteChange(now)
    updates.drop(member)
    watch.forget(member)
    if (state !== 'alive') this.#onGone(member, state, subjects, now, out)
    return true
  }

  #onGone(
    member: MemberId,
    state: 'down' | 'left',
    subjects: readonly MemberId[],
    now: Millis,
    out: EffectSink,
  ): void {
    const { deadMembers, links, claims } = this.#parts
    this.#subjectsBefore ??= subjects
    deadMembers.add(member, now)
    // It may hear us still: then it should know, and come back.
    if (state === 'down' && links.has(member)) claims.remind(member, now, out)
  }
}
