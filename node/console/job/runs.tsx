/** The runs of a job with a schedule, or that somebody dispatches: each is a job of its own. */

import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Run } from '../../api/batches.ts'
import type { Job } from '../../api/jobs.ts'
import type { Plan } from '../../api/plan.ts'
import { pathOf } from '../../client/requests.ts'
import { duration } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask, list } from '../data/client.ts'
import { jobEvents } from '../data/cluster.ts'
import { second } from '../data/link.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { runMoment, runTimes } from '../data/run-times.ts'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import type { State } from '../parts/states.ts'
import { Rows } from '../parts/table.tsx'

/** The states of runs in the terms of the console. */
export const statesOfRuns: { readonly [state in Run['state']]: State } = {
  pending: 'waiting',
  running: 'working',
  complete: 'healthy',
  failed: 'failing',
  cancelled: 'gone',
  skipped: 'gone',
}

export function Runs({ job }: { job: Job }) {
  const runs = useMemo(
    () => live(() => list<Run>(pathOf('jobs', job.id, 'runs')), { on: jobEvents, job: job.id }),
    [job.id],
  )
  const all = useLive(runs)
  const timetable = job.spec.schedule ?? {}
  const { cron, timezone = 'UTC' } = timetable
  const next = useNextTimes(job)
  const times = cron === undefined ? '' : `at ${[cron].flat().join(', ')}, ${timezone}`
  return (
    <Section title="Runs" note={times}>
      {next.length > 0 && <p class="next-times quiet">Next {runTimes(next, timetable)}</p>}
      {all?.length === 0 && <p class="quiet">No runs yet.</p>}
      <Rows class="dense">
        {all?.map((run) => (
          <tr key={run.id}>
            <StateCell state={statesOfRuns[run.state]} />
            <td>
              <a href={linkTo('jobs', run.id)}>
                <b>{runMoment(run.scheduledAt ?? run.begunAt, timetable)}</b>
              </a>{' '}
              {run.scheduledAt === undefined && <span class="quiet small">dispatched</span>}
            </td>
            <td class={`cut ${run.state === 'complete' ? 'quiet' : statesOfRuns[run.state]}`}>
              {run.reason === undefined ? run.state : harmless(run.reason, 200)}
            </td>
            <td class="wide quiet">{run.node}</td>
            <td class="r quiet">{tookOf(run)}</td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}

/** The plan of a job has its next times, even if nothing is changed. */
function useNextTimes({ id, version, state, spec, schedule }: Job): readonly number[] {
  const [times, setTimes] = useState<readonly number[]>([])
  const nextAt = schedule?.nextAt
  useEffect(() => {
    setTimes([])
    if (nextAt === undefined || state === 'paused') return
    ask<Plan>(pathOf('jobs', id, 'plan'), { method: 'POST', body: spec }).then(
      ({ nextTimes = [] }) => setTimes(nextTimes),
      () => setTimes([nextAt]),
    )
  }, [id, version, state, nextAt])
  return times
}

function tookOf({ startedAt, endedAt }: Run): string {
  return startedAt === undefined ? '' : duration((endedAt ?? second.value) - startedAt)
}
