/**
 * Strict slots as a whole. While no job has any, nothing is done here: no list of voters is kept, and no answers are
 * counted.
 */
import type { Config } from '../../base/config.ts'
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { isEnded } from '../../records/allocation.ts'
import { hasStrictVersion } from '../job/strict.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import { Answers } from './answers.ts'
import { Leases } from './leases.ts'
import { Promises } from './promises.ts'
import { VoterKeeper } from './voter-keeper.ts'
import { Voters } from './voters.ts'

export interface StrictSlotsInit {
  readonly config: Config
  readonly context: PlacementContext
  readonly inventory: Inventory
  /** Returns the replica's record of a key, to send to another member. */
  readonly recordOf: (key: string) => unknown
}

export class StrictSlots {
  readonly promises: Promises
  readonly leases: Leases
  readonly voters: Voters
  readonly #init: StrictSlotsInit
  readonly #answers: Answers
  readonly #keeper: VoterKeeper
  readonly #jobs = new SparseSet<JobId>()
  /** They need their leases until they have ended, also if their job is deleted or is no longer strict. */
  readonly #allocations = new SparseSet<AllocationId>()

  constructor(init: StrictSlotsInit) {
    this.#init = init
    this.voters = new Voters(init.context)
    this.#answers = new Answers(init.config)
    this.promises = new Promises(init)
    const own = { ...init, voters: this.voters, answers: this.#answers, promises: this.promises }
    this.leases = new Leases(own)
    this.#keeper = new VoterKeeper(own)
  }

  /** Whether any job or allocation is strict. */
  get areThere(): boolean {
    return this.#jobs.size > 0 || this.#allocations.size > 0
  }

  adopt(other: StrictSlots): void {
    for (const job of other.#jobs) this.#jobs.add(job)
    for (const id of other.#allocations) this.#allocations.add(id)
  }

  start(now: Millis): void {
    this.promises.start(this.#init.context.steadyTime(now))
    if (this.areThere) this.#keeper.onChanged(now)
  }

  onInventoryChanged({ jobs, allocations }: InventoryChange, now: Millis): void {
    const { inventory } = this.#init
    const wereThere = this.areThere
    for (const id of jobs) {
      if (hasStrictVersion(inventory.job(id))) this.#jobs.add(id)
      else this.#jobs.delete(id)
    }
    for (const id of allocations) {
      const body = inventory.allocation(id)?.body
      if (body?.isStrict && !isEnded(body.state)) this.#allocations.add(id)
      else this.#allocations.delete(id)
    }
    if (this.areThere && !wereThere) this.#keeper.onChanged(now)
  }

  onMembersChanged(now: Millis): void {
    if (this.areThere) this.#keeper.onChanged(now)
  }

  /** Something has come from the member itself. */
  onHeard(member: MemberId, now: Millis): void {
    if (this.areThere) this.promises.onHeard(member, this.#init.context.steadyTime(now))
  }

  /** The member has answered what it was asked then. */
  onAnswered(member: MemberId, askedAt: Millis, now: Millis): void {
    const { steadyTime } = this.#init.context
    if (this.areThere) this.#answers.note(member, steadyTime(askedAt), steadyTime(now))
  }

  get deadline(): Millis | undefined {
    return this.areThere ? this.#keeper.deadline : undefined
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    if (this.areThere) this.#keeper.onDeadline(now, out)
  }
}
