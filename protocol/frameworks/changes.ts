/** What has to be written together, and the commands that write it. */
import type { JobId } from '../base/id.ts'
import type { Command, DocumentChange, Step } from '../contract/request.ts'
import type { ClusterView } from '../contract/view.ts'
import { frameworkLimits } from './limits.ts'

export interface Change {
  readonly documents: readonly DocumentChange[]
  readonly steps: readonly Step[]
}

export function commandOf(changes: readonly Change[], copies: number | null = null): Command {
  const documents = changes.flatMap((each) => each.documents)
  const steps = changes.flatMap((each) => each.steps)
  return { type: 'write-together', documents, steps, copies }
}

/** Returns the changes in their order, in as few batches as the limits of one write allow. */
export function batchesOf<C extends Change>(changes: readonly C[]): C[][] {
  const { changesPerWrite, bytesPerWrite } = frameworkLimits
  const batches: C[][] = []
  let [bytes, count] = [0, 0]
  for (const change of changes) {
    const ownBytes = JSON.stringify([change.documents, change.steps]).length
    const ownCount = Math.max(1, change.steps.length, change.documents.length / 8)
    const isFull = bytes + ownBytes > bytesPerWrite || count + ownCount > changesPerWrite
    if (batches.length === 0 || isFull) {
      batches.push([])
      ;[bytes, count] = [0, 0]
    }
    bytes += ownBytes
    count += ownCount
    batches.at(-1)!.push(change)
  }
  return batches
}

/** Returns the step that ends the job and keeps its logs, or none if it has ended or is gone. */
export function cancelling(view: Pick<ClusterView, 'job'>, job: JobId): Step[] {
  const { state, reason } = view.job(job) ?? {}
  if (state === undefined || state === 'cancelled' || state === 'complete') return []
  // A job that has failed by its deadline has a reason, and could still be admitted.
  if (state === 'failed' && reason === undefined) return []
  return [{ type: 'cancel-job', job, ifMatch: null, copies: null }]
}

export function deleting(view: Pick<ClusterView, 'job'>, job: JobId): Step[] {
  return view.job(job) ? [{ type: 'delete-job', job, ifMatch: null, copies: null }] : []
}
