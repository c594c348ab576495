/** Lets features declare state of the kernel, and reports its repairs. */
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { HostClient } from './client.ts'
import { conditions } from './conditions.ts'
import type { Report } from './item.ts'
import { taskLimits } from './task-limits.ts'

export interface HostStateFeature extends Feature {
  readonly host: HostClient
}

const shownMs = 600_000
const shownMax = 8

export function hostStateFeature(context: Context): HostStateFeature {
  const { logger } = context
  const counts: { [kind: string]: number } = {}
  let latest: readonly { readonly what: string; readonly at: number }[] = []
  let failures: readonly string[] = []
  const onReport = (report: Report): void => {
    if (report.type === 'failures') failures = report.failures
    else {
      const { kind, what } = report
      counts[kind] = (counts[kind] ?? 0) + 1
      const others = latest.filter((each) => each.what !== what)
      latest = [{ what, at: performance.now() }, ...others].slice(0, shownMax)
      logger.warn({ code: conditions.repaired.code, kind }, `host state was repaired: ${what}`)
    }
  }
  const host = new HostClient(onReport)
  return {
    host,
    controllers: [taskLimits(context, onReport)],
    close: () => host.close(),
    metrics: [
      {
        name: 'host_repairs',
        type: 'counter',
        help: 'Repairs of kernel state that another program changed',
        label: 'kind',
        read: () => counts,
      },
    ],
    conditions() {
      const recent = latest.flatMap(({ what, at }) =>
        performance.now() - at < shownMs ? what : [],
      )
      const found: Condition[] = []
      if (failures.length > 0)
        found.push(
          raise(conditions.failed, `host state cannot be repaired: ${failures.join('; ')}`),
        )
      if (recent.length > 0)
        found.push(raise(conditions.repaired, `host state was repaired: ${recent.join('; ')}`))
      return found
    },
  }
}
