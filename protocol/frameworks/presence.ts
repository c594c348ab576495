/** For how long members have been away, and whether this member can trust what it sees of that. */

import type { MemberId, Millis } from '../base/id.ts'
import { isMinority } from '../base/majority.ts'
import { isPresent } from '../base/member-state.ts'
import type { NodeView } from '../contract/view.ts'
import { frameworkTimes } from './limits.ts'

export class Presence {
  #nodes: ReadonlyMap<MemberId, NodeView> = new Map()
  readonly #awaySince = new Map<MemberId, Millis>()
  #now: Millis
  #doubtUntil: Millis

  /** An agent that has just read its journal may have old news. */
  constructor(now: Millis, hasOldNews: boolean) {
    this.#now = now
    this.#doubtUntil = hasOldNews ? now + frameworkTimes.doubtMs : 0
  }

  /** They are as of the last look. */
  get nodes(): ReadonlyMap<MemberId, NodeView> {
    return this.#nodes
  }

  /** Whether it has reached more than half of the members for long enough to know what they know. */
  get isSure(): boolean {
    return this.#now >= this.#doubtUntil
  }

  look(nodes: readonly NodeView[], now: Millis): void {
    const hasStalled = Math.abs(now - this.#now) > frameworkTimes.stallMs
    this.#now = now
    this.#nodes = new Map(nodes.map((node) => [node.id, node]))
    const counted = nodes.filter(({ state }) => state !== 'left')
    const reached = counted.filter(({ state }) => isPresent(state))
    if (hasStalled || isMinority(reached.length, counted.length))
      this.#doubtUntil = now + frameworkTimes.doubtMs
    for (const member of this.#awaySince.keys())
      if (hasStalled || this.#isHere(member)) this.#awaySince.delete(member)
  }

  /** It counts from the first question. An agent that has said when it will be back is not away before that. */
  awayMs(member: MemberId): Millis | undefined {
    if (this.#isHere(member)) return undefined
    if (!this.#awaySince.has(member)) this.#awaySince.set(member, this.#now)
    return this.#now - this.#awaySince.get(member)!
  }

  #isHere(member: MemberId): boolean {
    const node = this.#nodes.get(member)
    return isPresent(node?.state) || (node?.body?.awayUntil ?? 0) > this.#now
  }
}
