/**
 * A bystander is a node that failed at the same time as others, without an instance of the version that is judged. It
 * shows that the failures have another cause, such as a rack outage or a network partition.
 */
import { type MemberId, type Millis, millisOf } from '../../base/id.ts'
import { isPresent, type MemberState } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { MemberUpdate } from '../../membership/member.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Loss } from './losses.ts'

const rememberedMax = 64
/** The deaths of one outage are noticed within this time of each other. */
export const sameOutageMs = 10_000

export class Bystanders {
  readonly #context: PlacementContext
  /** The latest deaths and restarts that this member has seen, the oldest first. */
  readonly #deaths = new SparseMap<MemberId, Millis>()
  readonly #restarts = new SparseMap<MemberId, Millis>()
  readonly #lateLosses = new SparseMap<MemberId, Millis>()

  constructor(context: PlacementContext) {
    this.#context = context
  }

  onMemberChanged(member: MemberId, now: Millis): void {
    if (this.#context.stateOf(member) === 'down') remember(this.#deaths, member, now)
  }

  /** The return of a member that was known to be gone says nothing about when it failed. */
  onUpdate(update: MemberUpdate, previous: MemberState | null, now: Millis): void {
    const { member, state, incarnation } = update
    const wasHere = member === this.#context.self || isPresent(previous ?? undefined)
    if (state === 'alive' && incarnation > 1 && wasHere) remember(this.#restarts, member, now)
  }

  /** A member behind a network partition can start an instance after its death. That is lost once it becomes known. */
  onInstanceOfDead(member: MemberId, began: Millis, now: Millis): void {
    if (began >= (this.deathOf(member) ?? Number.POSITIVE_INFINITY))
      remember(this.#lateLosses, member, now)
  }

  /** When the member was last seen to go down, or to be down with a newer instance. */
  deathOf(member: MemberId): Millis | undefined {
    const death = this.#deaths.get(member)
    return death === undefined ? undefined : Math.max(death, this.#lateLosses.get(member) ?? death)
  }

  /** Returns a member that failed together with these. After a power cut of all, only their restarts were seen. */
  findFor(wave: readonly Loss[]): MemberId | undefined {
    const victims = new Set(wave.map(({ member }) => member))
    const from = this.#context.toNow(millisOf(Math.min(...wave.map(({ began }) => began))))
    // A restarted agent notices old losses again. The outage still ended with the recorded deaths.
    const to = Math.max(...wave.map(({ delayFrom }) => delayFrom)) + sameOutageMs
    const hasRebooted = wave.some(({ evidence }) => evidence === 'confirmed')
    const events = [...this.#deaths, ...(hasRebooted ? this.#restarts : [])]
    return events.find(([member, at]) => at > from && at < to && !victims.has(member))?.[0]
  }
}

function remember(events: SparseMap<MemberId, Millis>, member: MemberId, now: Millis): void {
  events.delete(member)
  events.set(member, now)
  const [oldest] = events.keys()
  if (events.size > rememberedMax) events.delete(oldest!)
}
