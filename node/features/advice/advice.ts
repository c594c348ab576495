/**
 * Advice for people: what they could change so that the cluster holds more, or survives more, each with evidence. It is
 * computed anew from what the API tells, and nothing follows from it by itself.
 */

import type { Infer } from '../../../protocol/base/schema.ts'
import type { Allocation } from '../../api/allocations.ts'
import type { Job } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { Use } from '../../api/usage.ts'
import type { adviceSchema } from './routes.ts'

export interface Observed {
  readonly nodes: readonly Node[]
  readonly jobs: readonly Job[]
  readonly allocations: readonly Allocation[]
  readonly uses: readonly Use[]
  /** How often each node was lost or suspected in the last hour, by name. */
  readonly lapses: ReadonlyMap<string, number>
}

export type Advice = Readonly<Infer<typeof adviceSchema>>
