/**
 * Keeps folders within their limits. The jobs of a folder have different stewards, which decide at the same time. So a
 * steward gets a permit before it asks a node for a slot that would take more. One member gives all permits of a
 * folder: its keeper, which is the first on the placement ring after the hash of the outermost folder with a limit. It
 * counts what the records say, and each permit until the allocation is in them.
 *
 * A keeper keeps nothing on its disk. Its successor does not know the permits of the last seconds.
 */
import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import { slotResources } from '../../records/job/job.ts'
import { isWithin } from '../../records/job/job-id.ts'
import type { Job } from '../job/job.ts'
import type { PermitRequest } from '../state/message.ts'
import type { Sources } from './standing.ts'
import { excessOf, growthOf, isNone, type Measure, noUse, plus, type Use, useOf } from './use.ts'

export interface SlotUse {
  readonly job: JobId
  readonly slot: number
  /** Set for a system job. */
  readonly host?: MemberId | undefined
  readonly use: Use
}

interface Permit extends SlotUse {
  readonly allocation: AllocationId
  readonly until: Millis
}

/** A request for a slot is answered within 5 s, and its record takes 2 s to get here. The rest is a margin. */
const permitMs = 10_000

export function growthBy({ job, slot, host, use }: SlotUse, { ledger }: Sources): Use {
  return growthOf(use, host === undefined ? ledger.takenBy(job, slot) : ledger.heldOn(job, host))
}

/**
 * Says which limit the slot would break, or returns undefined. `coming` tells what a folder is about to take beyond its
 * records. The words have no counts that change, since each new reason is an event.
 */
export function beyondLimit(
  wanted: SlotUse,
  coming: (folder: string) => Use,
  sources: Sources,
): string | undefined {
  const { rules, ledger } = sources
  for (const { folder, quota } of rules.limitsOf(wanted.job)) {
    const { job, slot, host, use } = wanted
    const growth = growthBy(wanted, sources)
    const unreserved = host === undefined ? growthOf(use, ledger.heldBy(job, slot)) : growth
    const [{ held, taken }, asked] = [ledger.of(folder), coming(folder)]
    const excessWith = (more: Use): Measure | undefined =>
      excessOf(unreserved, quota.limit!, plus(held, more)) ??
      excessOf(growth, quota.limit!, plus(taken, more))
    if (excessWith(asked) === undefined) continue
    if (isNone(unreserved) && ledger.predatesLimit(folder, job, slot)) continue
    // A slot may use the places that others of its job have outgrown, unless one of those may just be starting.
    const outgrown = isNone(asked) ? ledger.outgrownBeside(wanted.job, wanted.slot) : noUse
    const excess = excessWith(plus(asked, outgrown, -1))
    if (excess !== undefined)
      return `quota: ${folder} would be over its limit of ${excess} ${quota.limit![excess]}`
  }
  return undefined
}

/** Whether the records alone show that the slot would break a limit with this version. */
export function isBeyondLimit({ id: job, spec }: Job, slot: number, sources: Sources): boolean {
  const wanted = { job, slot, use: useOf(slotResources(spec)) }
  return beyondLimit(wanted, () => noUse, sources) !== undefined
}

export class Permits {
  readonly #sources: Sources
  /** By job and slot. */
  readonly #given = new SparseMap<string, Permit>()

  constructor(sources: Sources) {
    this.#sources = sources
  }

  /** Returns why there is no permit, or null. A steward asks again for as long as a node makes room for the slot. */
  ask({ job, slot, host, allocation, use }: PermitRequest, now: Millis): string | null {
    const key = `${job} ${host ?? slot}`
    const isRenewed = this.#given.get(key)?.allocation === allocation
    this.#given.delete(key)
    for (const [other, permit] of [...this.#given])
      if (now >= permit.until || this.#sources.inventory.allocation(permit.allocation))
        this.#given.delete(other)
    if (this.#given.size >= limits.permits)
      return 'quota: too many instances are being placed just now'
    const coming = (folder: string) => this.#comingIn(folder)
    const refusal = isRenewed
      ? undefined
      : beyondLimit({ job, slot, host, use }, coming, this.#sources)
    if (refusal !== undefined) return refusal
    this.#given.set(key, { job, slot, host, use, allocation, until: now + permitMs })
    return null
  }

  #comingIn(folder: string): Use {
    let sum = noUse
    for (const permit of this.#given.values())
      if (isWithin(folder, permit.job)) sum = plus(sum, growthBy(permit, this.#sources))
    return sum
  }
}
