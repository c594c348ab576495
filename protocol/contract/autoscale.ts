/** What can be read of jobs whose counts follow their load. */
import type { JobId, MemberId, Millis } from '../base/id.ts'
import type { Reading } from '../placement/autoscale/needs.ts'
import type { AutoscaleSpec } from '../records/job/autoscale.ts'

export interface AutoscaleViews {
  /** The jobs with `autoscale`. It looks at the ids of all jobs. */
  scaledJobs(): { readonly id: JobId; readonly policy: AutoscaleSpec }[]
  /** It is undefined for a job without `autoscale`. */
  autoscale(id: JobId): AutoscaleView | undefined
}

export interface AutoscaleView {
  count: number
  /** These hold now. */
  min: number
  max: number
  /** A schedule has set them. */
  scheduled: boolean
  /** When and why a steward last changed the count. It is undefined while the job has its first one. */
  last: { readonly at: Millis; readonly by: MemberId; readonly reason: string } | undefined
  /** Only the steward knows the load, and how many instances that asks for at this moment. */
  load: { readonly readings: readonly Reading[]; readonly wanted: number } | undefined
}

/** This label of a job names the HorizontalPodAutoscaler of Kubernetes that has written its `autoscale`. */
export const autoscalerLabel = 'kubernetes.autoscaler'
