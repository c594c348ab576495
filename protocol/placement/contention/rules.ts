/** What people have said about scarce room: the quotas of folders, and whether preemption is on. */
import type { JobId } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { foldersOf } from '../../records/job/job-id.ts'
import { kinds } from '../../records/kinds.ts'
import { defaultQuota, mayBorrow, type Quota } from '../../records/quota.ts'
import type { PlacementContext } from '../state/context.ts'

export interface FolderQuota {
  readonly folder: string
  readonly quota: Quota
}

const none: readonly FolderQuota[] = []

export class Rules {
  isPreempting = false
  isLending = false
  readonly #quotas = new SparseMap<string, FolderQuota>()

  adopt(other: Rules): void {
    this.isPreempting = other.isPreempting
    this.isLending = other.isLending
    for (const [folder, quota] of other.#quotas) this.#quotas.set(folder, quota)
  }

  /** Returns true if one of the keys is about these rules. */
  refresh(keys: readonly string[], context: Pick<PlacementContext, 'read'>): boolean {
    const own = keys.filter((key) => kinds.quota.isKindOf(key) || kinds.preemption.isKindOf(key))
    if (own.length === 0) return false
    for (const key of own) {
      const body = context.read(key)?.body ?? null
      if (kinds.preemption.isKindOf(key)) {
        this.isPreempting = kinds.preemption.read(body)?.isOn ?? false
        continue
      }
      const [folder] = kinds.quota.idsOf(key)
      const quota = kinds.quota.read(body)
      if (quota === undefined) this.#quotas.delete(folder)
      else this.#quotas.set(folder, { folder, quota })
    }
    this.isLending = this.all().some(({ quota }) => mayBorrow(quota))
    return true
  }

  all(): FolderQuota[] {
    return [...this.#quotas.values()]
  }

  /** The quotas of the job's folder and of the folders around that, the outermost first. */
  quotasOf(job: JobId): readonly FolderQuota[] {
    if (this.#quotas.size === 0) return none
    const folders = foldersOf(job)
    const own = folders.flatMap((folder) => this.#quotas.get(folder) ?? [])
    const quota = this.#quotas.get(defaultQuota)?.quota
    const isCovered = own.length > 0 || folders.length === 0
    return isCovered || quota === undefined ? own : [{ folder: folders[0]!, quota }]
  }

  limitsOf(job: JobId): readonly FolderQuota[] {
    return this.quotasOf(job).filter(({ quota }) => quota.limit !== undefined)
  }

  priorityOf({ id, priority }: Pick<JobSpec, 'id' | 'priority'>): number {
    let least = priority
    for (const { quota } of this.quotasOf(id)) least = Math.min(least, quota.maxPriority ?? least)
    return least
  }

  /** Whether the job gets room before another one for which a node is making it. Shares have their own order. */
  overtakes(spec: JobSpec, other: JobSpec | undefined): boolean {
    const isHigher = other !== undefined && this.priorityOf(spec) > this.priorityOf(other)
    return isHigher && this.isPreempting && !this.isLending && this.mayStopOthers(spec)
  }

  /** Whether it is worth looking for instances that the job could stop. */
  mayStopOthers({ preempt = true }: Pick<JobSpec, 'preempt'>): boolean {
    return preempt && (this.isPreempting || this.isLending)
  }
}
