/**
 * Advice for people: what they could change so that the cluster holds more, or survives more, each with evidence. It is
 * computed anew from what the API tells, and nothing follows from it by itself.
 */
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { Use } from '../../api/usage.ts'

export interface Observed {
  readonly nodes: readonly Node[]
  readonly jobs: readonly Job[]
  readonly allocations: readonly Allocation[]
  readonly uses: readonly Use[]
  /** How often each node was lost or suspected in the last hour, by name. */
  readonly lapses: ReadonlyMap<string, number>
}

export interface Advice {
  readonly kind:
    | 'asks-too-much'
    | 'asks-too-little'
    | 'no-check'
    | 'one-instance'
    | 'uneven-spread'
    | 'limited-node'
    | 'hot-node'
    | 'clock-off'
    | 'flapping-node'
  /** What it is about. One of them is there. */
  readonly job?: string
  readonly node?: string
  /** One sentence. */
  readonly say: string
  /** The figures behind it. */
  readonly evidence: string
  /** What to do. */
  readonly todo: string
  /** What the job would have instead. CPU and memory are in millicores and MiB. A job with several tasks names one. */
  readonly change?: Partial<Record<'count' | 'cpu' | 'memory', number>> & { readonly task?: string }
  /** What would come free in the whole cluster, in millicores and MiB. */
  readonly frees?: { readonly cpu: number; readonly memory: number }
}
