/** The usage of a job over time, across its deployments. */
import { taskGraphs } from '../../client/graphs.ts'
import { pathOf } from '../../client/requests.ts'
import type { JobUsage } from '../../features/ended/shapes.ts'
import { Section } from '../parts/section.tsx'
import { MissingNodes, RangeChoice, UsageCharts, useUsage } from '../parts/usage-charts.tsx'

export function JobUsageSection({ job }: { job: string }) {
  const [usage, instead] = useUsage<JobUsage>(pathOf('jobs', job, 'usage'))
  return (
    <Section title="Usage" note="all instances" more={<RangeChoice />}>
      {usage ? (
        <UsageCharts graphs={taskGraphs(usage.samples, usage.stepMs)} marks={usage.deployments} />
      ) : (
        <p class="quiet">{instead}</p>
      )}
      <MissingNodes missing={usage?.missing} />
    </Section>
  )
}
