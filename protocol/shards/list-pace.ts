/**
 * Decides when a host writes its list. All nodes apply each list, so the whole cluster has one budget for them.
 *
 * A host first gathers changes. In a large cluster it then draws a back-off that would fit the budget if all hosts were
 * busy. It shortens that back-off by the part of the budget that it sees unused. So the delay follows the number of
 * hosts with changes, and not the size of the cluster.
 */
import { hashText } from '../base/hash.ts'
import type { MemberId, Millis } from '../base/id.ts'
import { clamp, mulDiv } from '../base/integer.ts'
import { limits } from '../base/limits.ts'
import { nextRound } from './rounds.ts'

const gatherMinMs = 2000
const gatherMaxMs = 20_000
/** Few lists are a poor sample, so one review divides the back-off by this at most. */
const speedUpMax = 8

export class ListPace {
  deadline: Millis | undefined
  readonly #self: MemberId
  readonly #nodes: () => number
  #backoffMs = 0
  /** The lists that have arrived since the last review, and when that was. */
  #seen = 0
  #reviewedAt: Millis | undefined

  constructor(self: MemberId, nodes: () => number) {
    this.#self = self
    this.#nodes = nodes
  }

  onChanged(now: Millis): void {
    if (this.deadline !== undefined) return
    const pacedMs = Math.floor((1000 * this.#nodes()) / limits.listsPerSecond)
    const gatherMs = clamp(pacedMs, gatherMinMs, gatherMaxMs)
    const at = now + Math.floor(gatherMs / 2) + (hashText(this.#self) % gatherMs)
    this.setDue(nextRound(at, this.#nodes()))
    if (pacedMs > gatherMs)
      this.#backoffMs = hashText(`${this.#self} ${now}`) % (2 * (pacedMs - gatherMs))
  }

  /** For a list that others wait for. */
  setDue(at: Millis): void {
    this.deadline = at
    this.#backoffMs = 0
    this.#reviewedAt = undefined
  }

  onListSeen(): void {
    this.#seen += 1
  }

  /** To be called at the deadline. Returns true if the list is to be written now. */
  take(now: Millis): boolean {
    if (this.#reviewedAt !== undefined) {
      const budget = mulDiv(now - this.#reviewedAt, limits.listsPerSecond, 1000)
      const used = clamp(this.#seen, Math.ceil(budget / speedUpMax), budget)
      this.#backoffMs = mulDiv(this.#backoffMs, used, budget)
    }
    const next = nextRound(now + gatherMinMs, this.#nodes())
    this.#backoffMs -= next - now
    this.#reviewedAt = now
    this.#seen = 0
    this.deadline = this.#backoffMs > 0 ? next : undefined
    return this.deadline === undefined
  }
}
