/** Tells how the counts of jobs follow their load. */

import { type Millis, millisOf } from '../base/id.ts'
import type { AutoscaleViews } from '../contract/autoscale.ts'
import { boundsAt } from '../placement/autoscale/bounds.ts'
import type { Placement } from '../placement/placement.ts'
import { byTerms } from '../placement/state/job-index.ts'

const scaledJobs = byTerms(({ scaling }) => (scaling === undefined ? [] : ['']))

/** `time` is that by which schedules go. */
export function viewAutoscale(
  { inventory, steward }: Placement,
  time: () => Millis,
): AutoscaleViews {
  return {
    scaledJobs: () =>
      inventory
        .index(scaledJobs)
        .idsWith('')
        .map((id) => ({ id, policy: inventory.job(id)!.scaling!.policy })),
    autoscale(id) {
      const job = inventory.job(id)
      if (job?.scaling === undefined) return undefined
      const { policy, finding } = job.scaling
      const { min, max, isScheduled } = boundsAt(policy, time())
      const verdict = steward.evaluator.autoscaler.verdictOn(id)
      return {
        ...{ count: job.count, min, max, scheduled: isScheduled },
        last: finding && {
          at: millisOf(finding.stamp),
          by: finding.author,
          reason: finding.body.reason,
        },
        load: verdict && {
          readings: verdict.needs.map(({ least: _, most: __, ...reading }) => reading),
          wanted: verdict.wanted,
        },
      }
    },
  }
}
