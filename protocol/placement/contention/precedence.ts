/**
 * The order in which waiting jobs get room, across stewards. All stewards hear at the same time that a node has room,
 * or that a folder is below its limit again. Each can tell from the records who else waits. If a more urgent job could
 * use that room, the steward leaves it alone for a second, which is enough for the other steward to take it.
 *
 * This takes no message, and a wrong guess costs a second. It keeps no room for a job that does not fit yet.
 */
import type { JobId, MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { remembered } from '../../base/remembered.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type JobSpec, slotResources } from '../../records/job/job.ts'
import { foldersOf, isWithin } from '../../records/job/job-id.ts'
import { requirementsOf, type SlotRequirements } from '../fit/feasibility.ts'
import type { Job } from '../job/job.ts'
import type { InventoryChange } from '../state/inventory.ts'
import { beyondLimit, isBeyondLimit } from './permits.ts'
import type { Sources, Standing } from './standing.ts'
import { noUse, useOf } from './use.ts'

export interface Rivalry {
  readonly standing: Standing
  /** The member that the job would ask. */
  readonly member: MemberId
  fits(requirements: SlotRequirements): boolean
  /** Returns a slot of the job that its steward would place now. */
  wantedSlot(job: Job): number | undefined
}

const yieldMs = 1000
/** A system job that has not begun by then waits for something else. */
const newNodeMs = 10_000
const newNodesMax = 4096
/** To find out whether a job would be placed now takes as long as to evaluate it. */
const jobsEvaluatedMax = 8

const requirements = remembered((spec: JobSpec) => requirementsOf(spec))

export class Precedence {
  readonly #sources: Sources
  /** By member, or by folder with a `/` behind it: until when its room is left to others. */
  readonly #leftUntil = new SparseMap<string, Millis>()
  /** By member: until when its room is left to its system jobs. */
  readonly #newUntil = new SparseMap<MemberId, Millis>()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /** Somebody has taken room or given it back, so the order is decided anew. */
  note({ recounted, placedJobs }: InventoryChange): void {
    if (this.#leftUntil.size === 0) return
    for (const member of recounted) this.#leftUntil.delete(member)
    for (const folder of placedJobs.flatMap(foldersOf)) this.#leftUntil.delete(`${folder}/`)
  }

  /** Returns the job that comes first, and until when this one waits for it. */
  yieldOf(rivalry: Rivalry, now: Millis): { to: JobId; until: Millis } | undefined {
    const toSystemJob = this.#yieldToSystemJob(rivalry, now)
    if (toSystemJob !== undefined) return toSystemJob
    let evaluated = 0
    for (const job of this.#moreUrgent(rivalry.standing)) {
      const room = this.#contested(job, rivalry)
      const until = room === undefined ? now : (this.#leftUntil.get(room) ?? now + yieldMs)
      if (room === undefined || now >= until) continue
      if (evaluated++ >= jobsEvaluatedMax) return undefined
      const slot = rivalry.wantedSlot(job)
      if (slot === undefined || isBeyondLimit(job, slot, this.#sources)) continue
      this.#leftUntil.set(room, until)
      return { to: job.id, until }
    }
    return undefined
  }

  /** A new node hears of the slots that wait before it has all records, and so before it knows its system jobs. */
  #yieldToSystemJob({ standing, member, fits }: Rivalry, now: Millis) {
    const { ledger, inventory } = this.#sources
    const until = this.#newUntil.get(member) ?? now + newNodeMs
    if (now >= until) return undefined
    const isMissing = ({ id, spec }: Job) =>
      spec.priority >= standing.spec.priority &&
      !inventory.allocationsOn(member).some(({ body }) => body.job === id) &&
      fits(requirements(spec))
    const job = ledger.systemJobs().find(isMissing)
    if (job === undefined) return undefined
    if (this.#newUntil.size >= newNodesMax) this.#newUntil.clear()
    this.#newUntil.set(member, until)
    return { to: job.id, until: Math.min(until, now + yieldMs) }
  }

  *#moreUrgent(standing: Standing): Iterable<Job> {
    let left: number = limits.rivalsCompared
    for (const group of this.#sources.ledger.unfilled()) {
      const [first] = group
      if (left-- <= 0) return
      if (standing.compareWith(first!.spec) <= 0) continue
      for (const job of group.slice(0, left)) yield job
      left -= group.length
    }
  }

  /** Returns the member, or the folder whose limit allows only one of the two, if both jobs want the same. */
  #contested(job: Job, { standing, member, fits }: Rivalry): string | undefined {
    if (fits(requirements(job.spec))) return member
    const { id } = standing.spec
    const shared = this.#sources.rules.limitsOf(id).find(({ folder }) => isWithin(folder, job.id))
    if (shared === undefined) return undefined
    const own = useOf(slotResources(standing.spec))
    const wanted = { job: job.id, slot: -1, use: useOf(slotResources(job.spec)) }
    const coming = (folder: string) => (isWithin(folder, id) ? own : noUse)
    return beyondLimit(wanted, coming, this.#sources) && `${shared.folder}/`
  }
}
