/**
 * Decides who announces a member that is back. All its neighbours hear it at about the same time, and one broadcast is
 * enough. Its first observer announces it at once. The others wait for their turn, which a broadcast cancels.
 */
import { Deadlines } from '../base/deadline.ts'
import type { MemberId, Millis } from '../base/id.ts'
import type { MemberUpdate } from './member.ts'
import type { MembershipParts } from './parts.ts'

/** Time for the previous observer to get its link, and for its broadcast to arrive. */
const turnMs = 400
/** All but the first observers share this turn, so the news is never later than that. */
const lastTurn = 3

type ReturnsInit = Pick<MembershipParts, 'self' | 'around' | 'census' | 'urgent'>

export class Returns {
  readonly #init: ReturnsInit
  readonly #turns = new Deadlines()

  constructor(init: ReturnsInit) {
    this.#init = init
  }

  /** A message has come from a new incarnation of a member that was down or had left. */
  add(member: MemberId, now: Millis): void {
    const { self, around } = this.#init
    const rank = around.observers(member).slice(0, lastTurn).indexOf(self.id)
    this.#turns.set(member, now + turnMs * (rank < 0 ? lastTurn : rank))
    this.onDeadlines(now)
  }

  onBroadcast(updates: readonly MemberUpdate[]): void {
    if (this.deadline() === undefined) return
    for (const { member, incarnation } of updates)
      if (incarnation === this.#init.census.incarnationOf(member)) this.#turns.clear(member)
  }

  deadline(): Millis | undefined {
    return this.#turns.next()
  }

  onDeadlines(now: Millis): void {
    const { census, urgent } = this.#init
    for (const member of this.#turns.due(now))
      if (census.isAlive(member)) urgent.add(census.updateOf(member))
  }
}
