/**
 * Members of the table that are down or have left. Nobody keeps a link to them, so those that are down are greeted now
 * and then, in case a network partition has healed. The whole cluster greets each about twice in an interval, up to a
 * limit. Members take turns, and know when theirs is without waking up for the others'.
 *
 * After the retention the table drops them. Those that are still missing are then sought by unlisted-members.ts.
 */

import type { Config } from '../base/config.ts'
import { Deadlines, earlier } from '../base/deadline.ts'
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { Random } from '../base/random.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Census } from './census.ts'
import type { RecordedMembers } from './parts.ts'
import type { TableExchange } from './table-exchange.ts'

/** Of the hash of a member by which it knows its turns. */
export const seekSalt = 0x6c6f7374
/** More dead members than this share the same number of greetings. */
const soughtMax = 16

export interface DeadMembersInit {
  readonly config: Pick<Config, 'lostGreetingIntervalMs' | 'memberRetentionMs'>
  readonly self: MemberId
  readonly random: Random
  readonly census: Census
  readonly tables: TableExchange
  readonly recorded: Pick<RecordedMembers, 'needsClaim'>
}

export class DeadMembers {
  readonly #init: DeadMembersInit
  readonly #mark: number
  readonly #forgetAt = new Deadlines()
  /** When one of them is sought next. */
  #seekAt: Millis | undefined

  constructor(init: DeadMembersInit) {
    this.#init = init
    this.#mark = hashText(init.self, seekSalt)
  }

  get seekAt(): Millis | undefined {
    return this.#seekAt
  }

  get forgetAt(): Millis | undefined {
    return this.#forgetAt.next()
  }

  add(member: MemberId, now: Millis): void {
    this.#forgetAt.set(member, now + this.#init.config.memberRetentionMs)
    this.#seekAt = this.#nextSeekAt(now)
  }

  /** Our `now` has gone forward by a leap. No time has passed by that, so the retention begins again. */
  onLeap(now: Millis): void {
    for (const member of this.#init.census.dead()) this.add(member, now)
  }

  #nextSeekAt(now: Millis): Millis | undefined {
    const { census, config } = this.#init
    const present = census.presentCount
    const deadMembers = census.size - present
    if (deadMembers === 0) return undefined
    return turnToSeek(this.#mark, { present, deadMembers }, config.lostGreetingIntervalMs, now)
  }

  deadline(): Millis | undefined {
    return earlier(this.#seekAt, this.#forgetAt.next())
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    if (this.#seekAt !== undefined && this.#seekAt <= now) this.#seek(now, out)
  }

  /** Drops the members whose retention is over from the table, and returns them. */
  takeForgotten(now: Millis): MemberId[] {
    const { census, config, recorded } = this.#init
    const forgotten: MemberId[] = []
    for (const member of [...this.#forgetAt.due(now)]) {
      if (census.isAlive(member)) continue
      if (recorded.needsClaim(member)) this.#forgetAt.set(member, now + config.memberRetentionMs)
      else forgotten.push(member)
    }
    for (const member of forgotten) census.forget(member)
    return forgotten
  }

  /** One of those that did not leave of their own accord. */
  #seek(now: Millis, out: EffectSink): void {
    const { census, random, tables } = this.#init
    this.#seekAt = this.#nextSeekAt(now)
    const dead = census.dead().filter((member) => census.stateOf(member) === 'down')
    const to = random.pick(dead)
    if (to !== undefined) tables.greet(to, out)
  }
}

/** The next turn after `now` of the member with that hash; an interval of the clock is a turn, the same for all. */
export function turnToSeek(
  mark: number,
  { present, deadMembers }: { present: number; deadMembers: number },
  intervalMs: Millis,
  now: Millis,
): Millis {
  const every = Math.max(1, Math.floor(present / (2 * Math.min(deadMembers, soughtMax))))
  const next = Math.floor(now / intervalMs) + 1
  const late = (((mark - next) % every) + every) % every
  return (next + late) * intervalMs + (mark % intervalMs)
}
