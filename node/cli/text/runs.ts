/** Shows the runs of a batch that has a schedule or parameters. */

import type { Run } from '../../api/batches.ts'
import type { BriefJob } from '../../api/jobs.ts'
import { compactDuration } from '../../client/units.ts'
import { stateCell } from './colour.ts'
import { type Cell, table, zonedTime } from './table.ts'

const heads = ['RUN', 'STARTED', 'STATE', 'DURATION', 'NODE']

export function showRuns(runs: readonly Run[], now: number): string {
  const rows = runs.map((run): Cell[] => {
    const { id, begunAt, state, startedAt, endedAt, node } = run
    const took = startedAt === undefined ? '-' : compactDuration((endedAt ?? now) - startedAt)
    return [id, zonedTime(begunAt), stateCell(state), took, node ?? '-', noteOn(run)]
  })
  return table(rows.some((row) => row.at(-1) !== '') ? [...heads, 'REASON'] : heads, rows)
}

/** After which jobs the next run begins, if it has no time. */
export function followed({
  schedule,
  state,
}: Pick<BriefJob, 'schedule' | 'state'>): string | undefined {
  const jobs = state === 'paused' ? undefined : schedule?.after
  return jobs && `after ${jobs.join(', ')}`
}

function noteOn({ reason = '', doubled }: Run): string {
  const [first = ''] = reason.split('\n')
  return doubled
    ? [first, 'ran on two nodes during a network partition'].filter(Boolean).join('; ')
    : first
}
