/** The jobs, worst first: those that need somebody are on top. */

import type { BriefJob as Job } from '../../api/jobs.ts'
import { whole } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { calmWordOf, conditionOf, instancesOf } from '../jobs/condition.ts'
import { JobName } from '../parts/job-name.tsx'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Strip } from '../parts/strip.tsx'
import { Rows } from '../parts/table.tsx'
import { rankOfJob } from './urgency.ts'

const shownMax = 8

export function WorstJobs({ jobs }: { jobs: readonly Job[] }) {
  const worst = jobs
    .map((job) => ({ job, rank: rankOfJob(job), ...conditionOf(job) }))
    .sort((a, b) => a.rank - b.rank)
    .slice(0, shownMax)
  return (
    <Section
      title="Jobs"
      note="problems first"
      more={<a href={linkTo('jobs')}>All {whole(jobs.length)}</a>}
    >
      <Rows>
        {worst.map(({ job, state, text }) => (
          <tr key={job.id}>
            <StateCell state={state} />
            <td class="wraps">
              <JobName id={job.id} />
              <small class={`narrow ${wordClass(state)}`}>{text || calmWordOf(job)}</small>
            </td>
            <td class={`cut wide ${wordClass(state)}`}>{text || calmWordOf(job)}</td>
            <td class="wide">
              <Strip counts={instancesOf(job)} />
            </td>
            <td class="r">
              {job.count > 0 && (
                <>
                  {job.type === 'batch' ? job.complete : job.healthy}
                  <span class="quiet"> of {job.count}</span>
                </>
              )}
            </td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}

function wordClass(state: string): string {
  return state === 'healthy' ? 'quiet' : state
}
