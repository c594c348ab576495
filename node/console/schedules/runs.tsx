/** The last runs of a job that runs by itself, and the next times. */

import { useMemo } from 'preact/hooks'
import type { Run } from '../../api/batches.ts'
import type { Job } from '../../api/jobs.ts'
import type { Plan } from '../../api/plan.ts'
import { pathOf } from '../../client/requests.ts'
import { duration } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask, list } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { runMoment, runTimes } from '../data/run-times.ts'
import { statesOfRuns } from '../job/runs.tsx'
import { StateShape } from '../parts/state.tsx'

export function Runs({ job }: { job: string }) {
  const runs = useLive(useMemo(() => runsOf(job), [job]))
  if (runs === undefined) return null
  return (
    <div class="runs">
      {runs.times.length > 0 && <p class="quiet">Next {runTimes(runs.times, runs.timetable)}</p>}
      {runs.past.length === 0 && <p class="quiet">No runs yet.</p>}
      <ul>
        {runs.past.map(({ id, state, begunAt, scheduledAt, startedAt, endedAt, node, reason }) => (
          <li key={id}>
            <StateShape state={statesOfRuns[state]} />
            <a href={linkTo('jobs', id)}>{runMoment(scheduledAt ?? begunAt, runs.timetable)}</a>
            <span>
              {state}
              {startedAt && endedAt ? ` in ${duration(endedAt - startedAt)}` : ''}
              {node && (
                <>
                  {' on '}
                  <a href={linkTo('nodes', node)}>{node}</a>
                </>
              )}
              {reason && <span class="quiet">: {harmless(reason.split('\n')[0]!, 200)}</span>}
            </span>
          </li>
        ))}
      </ul>
    </div>
  )
}

function runsOf(id: string) {
  const read = async () => {
    const past = await list<Run>(pathOf('jobs', id, 'runs'))
    // A plan of the job as it is changes nothing, and tells its next times.
    const { spec } = await ask<Job>(pathOf('jobs', id))
    const plan = await ask<Plan>(pathOf('jobs', id, 'plan'), { method: 'POST', body: spec })
    return { past, times: plan.nextTimes ?? [], timetable: spec.schedule ?? {} }
  }
  return live(read, { on: ['job-changed', 'allocation-changed'] })
}
