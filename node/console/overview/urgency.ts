/** The order of jobs on the overview. */
import type { BriefJob } from '../../api/jobs.ts'
import { conditionOf } from '../jobs/condition.ts'
import { type State, states } from '../parts/states.ts'

/** The lowest comes first. */
export function rankOfState(state: State): number {
  return 2 * states.indexOf(state)
}

/** An outage comes before all else, and a batch job after the services and nodes of the same state. */
export function rankOfJob(job: BriefJob): number {
  const { state } = conditionOf(job)
  if (job.type === 'batch') return rankOfState(state) + 1
  const isDown = job.healthy === 0 && (state === 'failing' || state === 'waiting')
  if (!isDown) return rankOfState(state)
  return state === 'failing' ? -1 : rankOfState('failing') + 0.5
}
