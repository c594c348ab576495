/** A node places its own instances of system jobs. So under a limit it asks the keeper itself (permits.ts). */

import type { AllocationId, JobId, MemberId, Millis } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { slotResources } from '../../records/job/job.ts'
import type { Job } from '../job/job.ts'
import type { PermitRequest, PermitResponse } from '../state/message.ts'
import { beyondLimit, growthBy } from './permits.ts'
import type { Sources } from './standing.ts'
import { isNone, noUse, useOf } from './use.ts'

/** The allocation's record must reach the keeper before that forgets the permit. */
const validMs = 5000

interface Asked {
  readonly allocation: AllocationId
  readonly version: string
  readonly until: Millis
  isGiven: boolean
}

export interface SystemPermitsInit {
  readonly sources: Sources
  keeperOf(folder: string): MemberId
  send(to: MemberId, request: PermitRequest, out: EffectSink): void
}

export class SystemPermits {
  readonly #init: SystemPermitsInit
  readonly #asked = new SparseMap<JobId, Asked>()

  constructor(init: SystemPermitsInit) {
    this.#init = init
  }

  /** Returns the id with which the instance may start now. Otherwise it may ask for a permit for `allocation`. */
  take(job: Job, allocation: AllocationId, now: Millis, out: EffectSink): AllocationId | undefined {
    const { sources, keeperOf, send } = this.#init
    const [outermost] = sources.rules.limitsOf(job.id)
    if (outermost === undefined) return allocation
    const use = useOf(slotResources(job.spec))
    const wanted = { job: job.id, slot: 0, host: sources.context.self, use }
    if (isNone(growthBy(wanted, sources))) return allocation
    for (const [id, { until }] of [...this.#asked]) if (now >= until) this.#asked.delete(id)
    const asked = this.#asked.get(job.id)
    if (asked?.version === job.version) {
      if (!asked.isGiven) return undefined
      this.#asked.delete(job.id)
      return asked.allocation
    }
    if (beyondLimit(wanted, () => noUse, sources) !== undefined) return undefined
    this.#asked.set(job.id, {
      allocation,
      version: job.version,
      until: now + validMs,
      isGiven: false,
    })
    send(keeperOf(outermost.folder), { type: 'permit-request', ...wanted, allocation }, out)
    return undefined
  }

  /** Returns true if one of this node's instances may start now. */
  onResponse({ allocation, refusal }: PermitResponse): boolean {
    const asked = [...this.#asked.values()].find((each) => each.allocation === allocation)
    if (asked === undefined || refusal !== null) return false
    asked.isGiven = true
    return true
  }
}
