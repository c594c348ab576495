/** The routes and metrics of quotas and preemption. The core enforces both. */
import { isPreemption } from '../../../protocol/placement/job/stop-reasons.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { quotaRatios } from '../metrics/job-figures.ts'
import { quotaRoutes } from './routes.ts'

export function quotasFeature({ backend, self, view }: Context): Feature {
  let preemptions = 0
  return {
    routes: quotaRoutes(backend),
    metrics: [
      {
        name: 'quota_used_ratio',
        help: 'The highest used fraction of any quota limit of a folder',
        type: 'gauge',
        label: 'folder',
        read: () => quotaRatios(view()),
      },
      {
        name: 'preemptions',
        help: 'Instances that this node has preempted',
        type: 'counter',
        read: () => preemptions,
      },
    ],
    onEvent({ notification }) {
      if (notification.type !== 'allocation-changed' || notification.member !== self) return
      if (isPreemption(notification)) preemptions++
    },
  }
}
