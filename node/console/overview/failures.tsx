/** How often tasks have failed, in each half hour of the last day. */

import type { Failures as Counts } from '../../api/cluster/failure-counts.ts'
import { counted, duration, whole } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { clockTime } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { JobName } from '../parts/job-name.tsx'
import { Section } from '../parts/section.tsx'

const dayMs = 24 * 60 * 60_000

const failures = live(() => ask<Counts>('/v1/failures'), {
  on: ['allocation-changed'],
  everyMs: 60_000,
})

export function Failures() {
  const counts = useLive(failures)
  if (counts === undefined) return <Section title="Task failures">{null}</Section>
  const { since, periods } = counts
  const total = periods.reduce((sum, period) => sum + period.failures, 0)
  const most = Math.max(0, ...periods.map((period) => period.failures))
  const known = Date.now() - since >= dayMs ? 'in 24 h' : `in ${duration(Date.now() - since)}`
  const worst = worstOf(counts)
  return (
    <Section title="Task failures" more={`${whole(total)} ${known}`}>
      {total === 0 ? (
        <p class="quiet">No task failures.</p>
      ) : (
        <>
          <div class="bars" role="img" aria-label={`${counted(total, 'failure')} ${known}`}>
            {periods.map((period) => (
              <i key={period.from} style={{ height: `${(100 * period.failures) / most}%` }} />
            ))}
          </div>
          <div class="axis small quiet">
            <span>{clockTime(periods[0]!.from)}</span>
            <span>now</span>
          </div>
          {worst && (
            <p class="quiet">
              Most failures: <JobName id={worst} />.{' '}
              <a href={linkTo('events', undefined, { trouble: '1' })} class="link">
                View events
              </a>
            </p>
          )}
        </>
      )}
    </Section>
  )
}

function worstOf({ periods }: Counts): string | undefined {
  const byJob = new Map<string, number>()
  for (const { jobs } of periods)
    for (const { job, failures } of jobs) byJob.set(job, (byJob.get(job) ?? 0) + failures)
  return (
    [...byJob].reduce((a, b) => (b[1] > a[1] ? b : a), ['', 0] as [string, number])[0] || undefined
  )
}
