/**
 * An instance that uses volumes has to stop before the next one can begin. It goes on until the next one has its files,
 * since its slot would serve nobody while a node downloads them. If they cannot be had, it stops all the same: the next
 * node then says what it lacks.
 */
import type { EffectId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Event } from '../../contract/event.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { stopCodeOf } from '../job/stop-reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { StopRequest } from '../state/message.ts'

export interface DeparturesInit {
  readonly context: Pick<PlacementContext, 'self' | 'nextEffectId' | 'canPersist'>
  readonly inventory: Pick<Inventory, 'allocation' | 'job' | 'volumes'>
  /** Where the volumes of the slot go that are here, if they go anywhere. */
  readonly destinationOf: (job: Job, slot: number, now: Millis) => MemberId | undefined
}

interface Departure {
  readonly request: StopRequest
  /** The version whose files the next node gets. */
  readonly version: string
}

export class Departures {
  readonly #init: DeparturesInit
  readonly #underWay = new SparseMap<EffectId, Departure>()

  constructor(init: DeparturesInit) {
    this.#init = init
  }

  /** Returns true if the allocation goes on for now. */
  isTooEarly(request: StopRequest, now: Millis, out: EffectSink): boolean {
    const { context, inventory } = this.#init
    const { allocation } = request
    const body = inventory.allocation(allocation)?.body
    const job = body && inventory.job(body.job)
    if (job === undefined || !body?.healthy || body.volumes === undefined) return false
    if (this.#cannotHandOver(request)) return true
    const isKnown = [...this.#underWay.values()].some(
      (each) => each.request.allocation === allocation,
    )
    if (isKnown) return true
    const to = hasFiles(job.spec) ? this.#nextNode(request, job, body, now) : undefined
    if (to === undefined) return false
    const id = context.nextEffectId()
    this.#underWay.set(id, { request, version: job.version })
    out.push({ type: 'fetch-files', id, job: job.id, to })
    return true
  }

  /** A handover needs a disk that works, and so does a new start here. The steward repeats its request. */
  #cannotHandOver(request: StopRequest): boolean {
    const { context, inventory } = this.#init
    if (context.canPersist()) return false
    const code = stopCodeOf(request)
    return (
      code === 'volumes-moved' || (code === 'drained' && inventory.volumes.areDrained(context.self))
    )
  }

  /** Whether the event says that a node has the files, or cannot get them. */
  isAwaited(event: Event): event is Event & { readonly id: EffectId } {
    const isAnswer = event.type === 'files-fetched' || event.type === 'effect-failed'
    return isAnswer && this.#underWay.has(event.id)
  }

  /** Returns the request to stop whose time has come, unless something else is wanted by now. */
  take(id: EffectId, now: Millis): StopRequest | undefined {
    const { request, version } = this.#underWay.get(id)!
    this.#underWay.delete(id)
    const body = this.#init.inventory.allocation(request.allocation)?.body
    const job = body && this.#init.inventory.job(body.job)
    if (job === undefined || job.version !== version || this.#cannotHandOver(request))
      return undefined
    return this.#nextNode(request, job, body!, now) === undefined ? undefined : request
  }

  /** Where the next instance of the slot begins. Undefined if the allocation does not have to make way for one. */
  #nextNode(
    request: StopRequest,
    job: Job,
    body: AllocationBody,
    now: Millis,
  ): MemberId | undefined {
    const { context, destinationOf } = this.#init
    const code = stopCodeOf(request)
    if (code === 'updated') return isCurrent(job, body) ? undefined : context.self
    const leaves = code === 'volumes-moved' || code === 'drained'
    return leaves ? destinationOf(job, body.slot, now) : undefined
  }
}

function hasFiles({ tasks }: JobSpec): boolean {
  return tasks.some(({ artifacts = [], docker }) => artifacts.length > 0 || docker?.archive)
}
