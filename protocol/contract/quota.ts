/** What can be read of quotas and of preemption. */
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

export interface QuotaViews {
  quotas(): QuotasView
}
