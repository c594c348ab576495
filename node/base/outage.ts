/** When a job lacks instances. `status`, `doctor`, the console and alerts all use this rule. */
import type { JobView } from '../../protocol/contract/view.ts'

type Counts = Pick<JobView, 'count' | 'healthy' | 'comingUp' | 'troubled'>

/** An instance that is still starting counts as present, unless another one has trouble. */
export function lacksInstances({ count, healthy, comingUp, troubled }: Counts): boolean {
  return healthy + (troubled > 0 ? 0 : comingUp) < count
}
