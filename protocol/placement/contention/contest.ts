/**
 * What quotas and priorities mean for the slots of one job, while it is evaluated or its plan is thought through. The
 * steward acts on the answers, and `why` and the plan print them.
 */
import type { MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isEnded } from '../../records/allocation.ts'
import { slotResources } from '../../records/job/job.ts'
import { hasKeptVolumes } from '../../records/job/volume.ts'
import type { Reason } from '../../records/reasons.ts'
import type { Job } from '../job/job.ts'
import type { SlotSearch } from '../search/slot-search.ts'
import { keyOfSlot, type PlacementRing } from '../state/placement-ring.ts'
import { beyondLimit, growthBy, type SlotUse } from './permits.ts'
import { findPreemption, type Preemption } from './preemption.ts'
import { firmSlotsOf } from './promise.ts'
import { type Asked, type Sources, Standing } from './standing.ts'
import { excessOf, noUse, plus, type Use, useOf } from './use.ts'

export interface ContestInit {
  readonly job: Job
  readonly ring: PlacementRing
  readonly slotSearch: SlotSearch
  /** What this steward has asked for, of all jobs. */
  readonly asked: () => Iterable<Asked>
  readonly now: Millis
}

export class Contest {
  /** How many members and instances the searches have looked at that found no victims. */
  seenInVain = 0
  readonly #init: ContestInit
  readonly #sources: Sources
  /** These are made when they are first needed, which is never while there is room and no quota. */
  #standing: Standing | undefined
  #coming: Use | undefined
  #victims: Map<number, Reason> | undefined
  #isHopeless = false

  constructor(init: ContestInit, sources: Sources) {
    this.#init = init
    this.#sources = sources
  }

  get standing(): Standing {
    const { job, asked, now } = this.#init
    const { rules, inventory } = this.#sources
    const counts = (each: Asked) =>
      each.victims === undefined || !rules.overtakes(job.spec, inventory.job(each.job)?.spec)
    this.#standing ??= new Standing(job.spec, [...asked()].filter(counts), this.#sources, now)
    return this.#standing
  }

  get mayStopOthers(): boolean {
    return this.#sources.rules.mayStopOthers(this.#init.job.spec)
  }

  /** `asked` of the init has this as well from now on. */
  note(asked: Asked): void {
    this.#standing?.note(asked)
    if (this.#coming !== undefined) this.#coming = plus(this.#coming, this.#growthBy(asked.slot))
  }

  /** A dry run would ask for this. */
  noteThought(asked: Asked): void {
    this.standing.note(asked)
    if (this.#coming !== undefined) this.#coming = plus(this.#coming, this.#growthBy(asked.slot))
  }

  /** Says which limit or share the slot would break, or returns undefined. */
  beyondLimit(slot: number): Reason | undefined {
    const { job, asked } = this.#init
    if (this.#sources.rules.quotasOf(job.id).length === 0) return undefined
    this.#coming ??= [...asked()]
      .filter((each) => each.job === job.id)
      .reduce((sum, each) => plus(sum, this.#growthBy(each.slot)), noUse)
    const limit = beyondLimit(this.#useBy(slot), () => this.#coming!, this.#sources)
    const message = limit ?? this.#beyondShare(slot, this.#coming)
    return message === undefined ? undefined : { code: 'quota-exceeded', message }
  }

  /** A folder borrows only what it can give back. Otherwise a promise of its jobs would void the shares of others. */
  #beyondShare(slot: number, coming: Use): string | undefined {
    const { job } = this.#init
    const { rules, ledger } = this.#sources
    const growth = this.#growthBy(slot)
    const before = ledger.ofJob(job.id).held.instances + coming.instances
    if (growth.instances === 0 || before >= firmSlotsOf(job)) return undefined
    for (const { folder, quota } of rules.quotasOf(job.id)) {
      const excess = excessOf(growth, quota.share ?? {}, plus(ledger.of(folder).firm, coming))
      if (excess === undefined) continue
      const cure = job.spec.type === 'batch' ? 'allow `restart.attempts`, or lower' : 'lower'
      return `quota: ${folder} would borrow ${excess} that it could not give back: ${cure} \`update.minHealthy\``
    }
    return undefined
  }

  /** Says which limit the instance of a system job on this node would break. */
  refusalOn(host: MemberId): string | undefined {
    return beyondLimit({ ...this.#useBy(0), host }, () => noUse, this.#sources)
  }

  /** Returns the folder whose keeper has to permit the slot, and what the slot takes. */
  permitFor(slot: number): { readonly folder: string; readonly use: Use } | undefined {
    const [outermost] = this.#sources.rules.limitsOf(this.#init.job.id)
    if (outermost === undefined) return undefined
    const grows = Object.values(this.#growthBy(slot)).some((amount) => amount > 0)
    return grows ? { folder: outermost.folder, use: this.#useBy(slot).use } : undefined
  }

  /** Finds the node on which others can make room for the slot. */
  preemption(
    slot: number,
    skips: (member: MemberId) => boolean = () => false,
  ): { readonly best: Preemption | undefined; readonly seen: number } {
    if (!this.mayStopOthers || this.#isHopeless) return { best: undefined, seen: 0 }
    const { job, ring, slotSearch } = this.#init
    let hasSkipped = false
    const found = findPreemption(
      ring.walk(keyOfSlot(job.id, slot)),
      {
        slot,
        standing: this.standing,
        candidate: (member) => {
          if (!skips(member)) return slotSearch.candidate(member)
          hasSkipped = true
          return undefined
        },
        fits: (candidate) => slotSearch.refusal(candidate, slot) === undefined,
      },
      this.#sources,
    )
    if (found.best !== undefined) return found
    this.seenInVain += found.seen
    const isLikeOthers = !hasSkipped && !hasKeptVolumes(job.spec)
    this.#isHopeless = isLikeOthers || this.seenInVain >= limits.candidatesPerStep
    return found
  }

  /** Says what the slot waits for, if that is a quota, or instances that are stopping for it. */
  explain(slot: number): Reason | undefined {
    return this.awaited(slot) ?? this.beyondLimit(slot)
  }

  /** Says why nothing is stopped for a slot that fits nowhere, if people would expect that. */
  hindrance(slot: number): Reason | undefined {
    const { slotSearch } = this.#init
    if (!this.mayStopOthers || !slotSearch.search(slot).isEmpty) return undefined
    if (this.preemption(slot).best) return undefined
    const message = this.standing.hasMetNeeded
      ? 'the instances that could be preempted are needed for their `update.minHealthy`, or may not be repeated'
      : this.#cappedPriority()
    if (message === undefined) return undefined
    return { code: 'no-node-fits', preemptionFailed: true, message }
  }

  /** Says so if a quota keeps the job's priority from counting in full. */
  #cappedPriority(): string | undefined {
    const { spec } = this.#init.job
    const counted = this.#sources.rules.priorityOf(spec)
    if (counted === spec.priority) return undefined
    return `the priority is capped at ${counted} by the folder's quota`
  }

  awaited(slot: number): Reason | undefined {
    this.#victims ??= this.#findVictims()
    return this.#victims.get(slot)
  }

  #findVictims(): Map<number, Reason> {
    const { job, ring } = this.#init
    const { inventory } = this.#sources
    const found = new Map<number, Reason>()
    for (const member of this.mayStopOthers ? ring.members : [])
      for (const { body } of inventory.allocationsOn(member)) {
        if (body.preemptedFor?.job !== job.id || isEnded(body.state)) continue
        const node = inventory.node(member)?.name ?? member
        const message = `other instances are being stopped on ${node} to free capacity`
        found.set(body.preemptedFor.slot, { code: 'waiting-for-preemption', node, message })
      }
    return found
  }

  #useBy(slot: number): SlotUse {
    const { id, spec } = this.#init.job
    return { job: id, slot, use: useOf(slotResources(spec)) }
  }

  #growthBy(slot: number): Use {
    return growthBy(this.#useBy(slot), this.#sources)
  }
}
