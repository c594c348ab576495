/**
 * A record can be lost together with its host and all holders of its shard. Then only the host's list tells of the
 * instance. Its slot is neither new nor free.
 */
import type { Millis, Stamp } from '../../base/id.ts'
import type { ListedInstance } from '../state/context.ts'
import { awayUntilOf } from '../state/member-status.ts'
import type { ReconcileInput } from './job-plan.ts'

/** No record tells the steward that such a host was forgotten, or has returned with an empty disk. */
const reviewMs = 5000

export class UnseenInstances {
  readonly #input: ReconcileInput
  readonly #bySlot: ReadonlyMap<number, readonly ListedInstance[]>

  constructor(input: ReconcileInput) {
    this.#input = input
    this.#bySlot = Map.groupBy(input.unseen ?? [], ({ slot }) => slot)
  }

  /** Until when the slot waits for a host that is away. Undefined if it does not. */
  awayUntil(slot: number): Millis | undefined {
    return awayUntilOf(this.#bySlot.get(slot) ?? [], this.#input.statusOf)
  }

  /** The last stamp of a live instance that the slot has lost. 0 if there is none. */
  lostStamp(slot: number): Stamp {
    const lost = this.#bySlot
      .get(slot)
      ?.filter(({ member, isLive }) => isLive && this.#input.statusOf(member).type === 'lost')
    return Math.max(0, ...(lost ?? []).map(({ stamp }) => stamp))
  }

  get reviewAt(): Millis | undefined {
    const { unseen = [], statusOf, now } = this.#input
    return awayUntilOf(unseen, statusOf) === undefined ? undefined : now + reviewMs
  }
}
