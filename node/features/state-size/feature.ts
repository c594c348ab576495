/** Reports how full the replicated state is, before writes are refused. */
import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { conditions } from './conditions.ts'

const warnFrom = 0.8

const shareFull = raise(
  conditions.shareFull,
  "the node's share of the replicated state is over 80% full",
)
const stateFull = raise(conditions.stateFull, 'the replicated state is over 80% full')

export function stateSizeFeature({ view, isReady }: Pick<Context, 'view' | 'isReady'>): Feature {
  return {
    metrics: [
      {
        name: 'state_used_ratio',
        help: 'How full the replicated state is. At 1, new jobs are refused',
        type: 'gauge',
        label: 'limit',
        read() {
          const { share, all } = view().stateUsed()
          return { node: share, cluster: all }
        },
      },
    ],
    conditions() {
      if (!isReady()) return []
      const { share, all } = view().stateUsed()
      return [...(share >= warnFrom ? [shareFull] : []), ...(all >= warnFrom ? [stateFull] : [])]
    },
  }
}
