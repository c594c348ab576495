/** Answers the stewards that ask this member to take a slot, or to stop what runs there. */
import type { AllocationId, Millis } from '../../base/id.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { type AllocationBody, isLive } from '../../records/allocation.ts'
import type { Reason } from '../../records/reasons.ts'
import { isCurrent } from '../job/job.ts'
import { versionOf } from '../job/proven-version.ts'
import type { Inventory } from '../state/inventory.ts'
import type { PlaceRequest, StopRequest } from '../state/message.ts'
import { givenUpRank } from '../state/volumes.ts'
import { type OwnState, refusalToHost } from './admission.ts'
import type { OwnAllocations } from './own-allocations.ts'
import type { EndedAllocations } from './retention.ts'

export interface PlaceRequestsInit {
  readonly inventory: Pick<Inventory, 'job' | 'volumes'>
  readonly allocations: OwnAllocations
  readonly ended: EndedAllocations
  readonly ownState: () => OwnState
}

export class PlaceRequests {
  readonly #init: PlaceRequestsInit

  constructor(init: PlaceRequestsInit) {
    this.#init = init
  }

  /** Takes the slot, or names the allocation that this member has of it already, or says why it declines. */
  answer(
    request: PlaceRequest,
    now: Millis,
    out: EffectSink,
  ): { readonly allocation: AllocationId | null; readonly reason: Reason | null } {
    const held = this.#heldFor(request)
    if (held !== undefined) return { allocation: held, reason: null }
    const refusal = this.#refusalOf(request, now)
    if (refusal !== undefined) return { allocation: null, reason: refusal }
    this.#init.allocations.admit(request, now, out)
    return { allocation: request.allocation, reason: null }
  }

  /**
   * Returns the allocation that already does what the request asks for. A batch that has completed here counts, since
   * its work is done.
   */
  #heldFor(request: PlaceRequest): AllocationId | undefined {
    const { inventory, allocations, ended } = this.#init
    const job = versionOf(inventory.job(request.job), request.specHash)
    const isSame = (body: AllocationBody): boolean =>
      (body.version === request.version && body.specHash === request.specHash) ||
      (job !== undefined && isCurrent(job, body))
    for (const { body, isStopping } of allocations.roster.ofSlot(request.job, request.slot)) {
      if (isStopping || body.id === request.replaces) continue
      if (body.id === request.allocation || isSame(body)) return body.id
    }
    if (job?.spec.type !== 'batch') return undefined
    const done = ended.latest(request.job, request.slot, 'complete')
    return done !== undefined && isSame(done.body) ? done.body.id : undefined
  }

  #refusalOf(request: PlaceRequest, now: Millis): Reason | undefined {
    const { inventory, allocations, ownState } = this.#init
    // A late copy of a request that was answered before must not run the slot a second time.
    if (allocations.records.has(request.allocation))
      return { code: 'request-outdated', message: 'that allocation has ended' }
    // It would begin with an empty volume, although there is a copy of the one that it has lost.
    const { job, follows } = request
    if (
      follows !== undefined &&
      ![...inventory.volumes.ofJob(job)].some(({ id }) => id === follows)
    )
      return {
        code: 'volume-unknown',
        message: 'volume: the previous volume of the instance is not known here yet',
      }
    return refusalToHost(request, inventory.job(request.job), ownState(), now)
  }
}

/** Whether the steward would not ask for that if it knew what is known here. */
export function isOutdated(
  { unlessHealthy = false, winner }: StopRequest,
  body: AllocationBody | undefined,
  inventory: Pick<Inventory, 'allocation' | 'volumes'>,
): boolean {
  if (unlessHealthy && body?.healthy) return true
  const kept = winner === undefined ? undefined : inventory.allocation(winner)
  if (kept === undefined) return false
  return !isLive(kept.body.state) || inventory.volumes.rankOf(kept) === givenUpRank
}
