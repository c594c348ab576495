/**
 * Whose turn it is to send an event. All agents have the same order: the member that the event names as its first, and
 * then the members with the smallest ids, which are the keepers. An agent sends when nobody before it is there.
 */
import { compareText, type MemberId } from '../../../../protocol/base/id.ts'
import { lowerBound } from '../../../../protocol/base/list.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { type Identity, keepersOfDeaths, keepers as usualKeepers } from './event.ts'

type View = () => Pick<ClusterView, 'self' | 'memberState'>

export interface Part {
  readonly first: MemberId | null
  /** How long this agent leaves the event to those before it. */
  readonly waitMs: number
}

/** A sender that is well has delivered by then, and has told the keepers. */
const turnMs = 5000

export class Senders {
  readonly #view: View
  /** These are the members that are there, sorted. */
  readonly #members: MemberId[] = []

  constructor(view: View) {
    this.#view = view
  }

  /** Must be called for each member at the start, and whenever its state has changed. */
  note(member: MemberId): void {
    const at = lowerBound(this.#members, (each) => compareText(each, member) < 0)
    this.#members.splice(
      at,
      this.#members[at] === member ? 1 : 0,
      ...(this.isThere(member) ? [member] : []),
    )
  }

  /** Returns what this agent has to do about an event that it has noticed, or undefined if others see to it. */
  partIn({ origin, keepers }: Identity): Part | undefined {
    const { self } = this.#view()
    if (origin === self) return { first: self, waitMs: 0 }
    const others = this.#keepers().filter((each) => each !== (keepers === 0 ? self : origin))
    // Another agent gets it at once, so that two have it.
    if (keepers === 0) return { first: others[0] ?? null, waitMs: 0 }
    const place = others.slice(0, keepers).indexOf(self)
    if (place < 0) return undefined
    const before = place + (origin === undefined ? 0 : 1)
    return { first: origin ?? null, waitMs: Math.min(before, 3) * turnMs }
  }

  /** Returns the member whose turn it is, which may be this one. */
  senderOf(first: MemberId | null, isPassedOver: (member: MemberId) => boolean): MemberId {
    const view = this.#view()
    const isAble = (each: MemberId | null): each is MemberId =>
      each === view.self || (each !== null && this.isThere(each) && !isPassedOver(each))
    return isAble(first) ? first : (this.#keepers().find(isAble) ?? view.self)
  }

  isThere(member: MemberId): boolean {
    return isPresent(this.#view().memberState(member))
  }

  /** Returns the members that keep the events of this one. */
  ownKeepers(): MemberId[] {
    const { self } = this.#view()
    return this.#keepers()
      .filter((each) => each !== self)
      .slice(0, usualKeepers)
  }

  #keepers(): MemberId[] {
    return this.#members.slice(0, keepersOfDeaths)
  }
}
