/** What a member knows about scarce room, and what its steward asks of that. */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import { isWithin } from '../../records/job/job-id.ts'
import { type Candidate, refusalOf, type SlotRequirements } from '../fit/feasibility.ts'
import { Occupancy } from '../fit/occupancy.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import { keyOfJob, type PlacementRing } from '../state/placement-ring.ts'
import { BoundSlots } from './bound-slots.ts'
import { Ledger } from './ledger.ts'
import { Precedence } from './precedence.ts'
import { victimsOn } from './preemption.ts'
import { Rules } from './rules.ts'
import { type Sources, Standing } from './standing.ts'

/** The permits that were in the way are in the records by then, or the keeper has heard of what has ended. */
const refusedMs = 1000

export class Scarcity implements Sources {
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly rules = new Rules()
  readonly ledger: Ledger
  readonly bound: BoundSlots
  readonly precedence: Precedence
  readonly #refusals = new SparseMap<JobId, { because: string; retryAt: Millis }>()

  constructor({ context, inventory }: Pick<Sources, 'context' | 'inventory'>) {
    this.context = context
    this.inventory = inventory
    this.ledger = new Ledger(context, inventory)
    this.bound = new BoundSlots(context, inventory)
    this.precedence = new Precedence(this)
  }

  note(change: InventoryChange): void {
    this.ledger.note(change)
    this.bound.note(change)
    this.precedence.note(change)
  }

  keeperOf(folder: string, ring: PlacementRing): MemberId {
    for (const member of ring.walk(keyOfJob(`${folder}/`)))
      if (this.inventory.node(member)?.hasQuotas) return member
    return this.context.self
  }

  noteRefusal(job: JobId, because: string, now: Millis): void {
    for (const [id, { retryAt }] of [...this.#refusals])
      if (now >= retryAt) this.#refusals.delete(id)
    this.#refusals.set(job, { because, retryAt: now + refusedMs })
  }

  /** Tells why the keeper has just refused a slot of the job. */
  refusalOf(job: JobId, now: Millis): { because: string; retryAt: Millis } | undefined {
    const refusal = this.#refusals.get(job)
    return refusal !== undefined && now < refusal.retryAt ? refusal : undefined
  }

  /**
   * Whether a slot that does not fit on the member is worth another try all the same: its folder may have given back
   * some of its quota there, or others could make room.
   */
  mayHelp(requirements: SlotRequirements, candidate: Candidate, now: Millis): boolean {
    const { spec } = requirements
    const [limited] = this.rules.limitsOf(spec.id)
    const allocations = this.inventory.allocationsOn(candidate.member)
    if (limited && allocations.some(({ body }) => isWithin(limited.folder, body.job))) return true
    if (!this.rules.mayStopOthers(spec)) return false
    const nowhere = new Occupancy(spec, () => undefined)
    const wanted = {
      slot: undefined,
      standing: new Standing(spec, [], this, now),
      candidate: () => candidate,
      fits: (each: Candidate) => refusalOf(requirements, each, nowhere, now) === undefined,
    }
    return victimsOn(candidate.member, wanted, this) !== undefined
  }
}
