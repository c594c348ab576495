/** What has no place, and what it waits for. */

import { useComputed, useSignal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { BriefJob, Why } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { sayRefusals } from '../jobs/refusals.ts'
import { JobName } from '../parts/job-name.tsx'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'

/** Each costs a request, since only this job's steward knows the reasons. */
const shownMax = 8

export function Waiting({ jobs }: { jobs: readonly BriefJob[] }) {
  const waiting = jobs.filter((job) => job.waiting > 0).sort((a, b) => b.waiting - a.waiting)
  const instances = waiting.reduce((sum, job) => sum + job.waiting, 0)
  if (waiting.length === 0)
    return (
      <Section title="Pending instances">
        <p class="quiet">No pending instances.</p>
      </Section>
    )
  return (
    <Section
      title="Pending instances"
      note={`${counted(instances, 'instance')} of ${counted(waiting.length, 'job')}`}
      more={waiting.length > shownMax && <a href={linkTo('jobs')}>All jobs</a>}
    >
      <Rows>
        {waiting.slice(0, shownMax).map((job) => (
          <WaitingJob key={job.id} job={job} />
        ))}
      </Rows>
    </Section>
  )
}

function WaitingJob({ job: { id, waiting, count } }: { job: BriefJob }) {
  const why = useSignal<Why | undefined>(undefined)
  useEffect(() => {
    ask<Why>(pathOf('jobs', id, 'why')).then(
      (answer) => {
        why.value = answer
      },
      () => {},
    )
  }, [id, waiting])
  const reasons = useComputed(() => (why.value === undefined ? '' : reasonsOf(why.value)))
  return (
    <tr>
      <StateCell state="waiting" />
      <td class="wraps">
        <JobName id={id} />
        <small class="narrow quiet">{reasons}</small>
      </td>
      <td class="cut wide">{reasons}</td>
      <td class="r">
        {waiting}
        <span class="quiet"> of {count}</span>
      </td>
    </tr>
  )
}

function reasonsOf({ slots, note }: Why): string {
  const slot = slots.find(({ state }) => state === 'waiting')
  return (slot && (sayRefusals(slot) || slot.reason)) || (note ?? '')
}
