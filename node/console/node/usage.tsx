/** The usage of a node over time: that of the whole machine, and that of its instances. */

import type { Host, HostUsage } from '../../api/host-usage.ts'
import { hostGraphs, loadText, taskGraphs } from '../../client/graphs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import type { Course } from '../../tasks/usage/history.ts'
import { share } from '../data/amounts.ts'
import { Section } from '../parts/section.tsx'
import { MissingNodes, RangeChoice, UsageCharts, useUsage } from '../parts/usage-charts.tsx'

export function NodeUsage({ node }: { node: string }) {
  const [hosts, noHosts] = useUsage<HostUsage>('/v1/host-usage', { node })
  const [tasks, noTasks] = useUsage<Course>(pathOf('nodes', node, 'usage'))
  const host = hosts?.items[0]
  const marks = host?.deployments.filter(({ at }) => at >= (tasks?.samples[0]?.at ?? 0)) ?? []
  return (
    <div class="stack node-usage">
      <Section title="Host usage" more={<RangeChoice hasWeek />}>
        {host && <Current {...host} />}
        {host && <UsageCharts graphs={hostGraphs(host)} marks={host.deployments} />}
        {hosts ? <MissingNodes missing={hosts.missing} /> : <p class="quiet">{noHosts}</p>}
      </Section>
      <Section title="Instance usage" note="total, kept for 24 hours">
        {tasks ? (
          <UsageCharts graphs={taskGraphs(tasks.samples, tasks.stepMs)} marks={marks} />
        ) : (
          <p class="quiet">{noTasks}</p>
        )}
      </Section>
    </div>
  )
}

function Current({ now, total }: Host) {
  const isOverloaded = now.load > 2 * total.cores
  return (
    <p class="host-now">
      <span class={isOverloaded ? 'waiting' : undefined}>
        {isOverloaded ? 'High load' : 'Load'} {loadText(now.load)} on {counted(total.cores, 'core')}
      </span>
      , memory {share('memory', now.memory, total.memory)}, disk{' '}
      {share('disk', now.disk, total.disk)}
    </p>
  )
}
