/** What the tasks of a node have used in the last day. Only the node itself knows. */

import { useMemo } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import type { Course as Noted } from '../../tasks/usage/history.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { UsageCharts } from '../parts/usage-charts.tsx'

export function Course({ node }: { node: string }) {
  const source = useMemo(
    () => live(() => ask<Noted>(pathOf('nodes', node, 'usage')), { everyMs: 30_000 }),
    [node],
  )
  const noted = useLive(source)
  const error = source.error.value
  return (
    <Section title="Used by its tasks" note="in the last 24 hours">
      {noted && noted.samples.length > 1 ? (
        <UsageCharts {...noted} />
      ) : (
        <p class="quiet empty">
          {error
            ? `Cannot load the usage: ${error.message}.`
            : noted
              ? 'There is no data yet. The node samples the usage of its tasks twice a minute.'
              : 'Asking the node.'}
        </p>
      )}
    </Section>
  )
}
