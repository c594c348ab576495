/** What can be read of quotas and of preemption. */
import type { JobId } from '../base/id.ts'
import type { Use } from '../placement/contention/use.ts'
import type { Quota } from '../records/quota.ts'

export interface QuotaView extends Quota {
  folder: string
  /** What the folder and those within it take, as it counts against the limit. */
  used: Use
  /** It runs more than its share. */
  isBorrowing: boolean
}

export interface QuotasView {
  /** Whether jobs stop others that have a lower priority. */
  isPreempting: boolean
  /** They are sorted by folder. */
  quotas: QuotaView[]
}

export interface FirmBound {
  folder: string
  most: NonNullable<Quota['limit']>
  used: Use
}

export interface QuotaViews {
  quotas(): QuotasView
  /** Returns what bounds a job of this name whose instances are never stopped for others: limits, and shares. */
  firmBounds(job: JobId): FirmBound[]
}
