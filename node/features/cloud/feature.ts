/** Drains the node when its cloud announces the end of a spot machine. */

import { raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { conditions } from './conditions.ts'
import type { SpotWatch, SpotWatchInit } from './spot-watch.ts'

export function cloudFeature(context: Context, spot: SpotWatchInit['spot'] | undefined): Feature {
  if (spot === undefined) return {}
  const { backend: agent, dataDir: data, logger } = context
  let watch: SpotWatch | undefined
  return {
    async open() {
      const { SpotWatch } = await import('./spot-watch.ts')
      watch = new SpotWatch({ spot, agent, logger, data })
    },
    start: () => watch && context.controllers.run(watch.controller),
    conditions: () =>
      watch?.isReclaimed
        ? [raise(conditions.reclaimed, 'the cloud is reclaiming this spot machine')]
        : [],
    async beforeLeave(signal) {
      await watch?.finishDrain(signal)
      context.onChanged()
    },
  }
}
