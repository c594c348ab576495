/** A job that is not there: whoever has just stopped it can start it again as it ran. */

import { useMemo } from 'preact/hooks'
import type { StoppedJobWithSpec } from '../../api/past-jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { whenIs } from '../data/amounts.ts'
import { ask } from '../data/client.ts'
import { stoppedJobs } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Action } from '../parts/action.tsx'
import { Opening } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'

export function StoppedJob({ id, onStart }: { id: string; onStart: () => void }) {
  const reading = useMemo(
    () => live(() => ask<StoppedJobWithSpec>(pathOf('stopped-jobs', id))),
    [id],
  )
  const stopped = useLive(reading)
  if (stopped === undefined) {
    const toList = <a href={linkTo('jobs')}>All jobs</a>
    const isMissing = reading.error.value !== undefined
    return <Opening more={toList}>{isMissing ? 'Job not found.' : 'Loading…'}</Opening>
  }
  const { version, count, type, stoppedAt, node } = stopped
  const start = async () => {
    await stoppedJobs.write('POST', '/v1/jobs', stopped.spec)
    onStart()
  }
  const size = type === 'system' ? '' : ` with ${counted(count, 'instance')}`
  return (
    <Opening
      more={`Version ${versionNumber(version)}${size} can be started again for about an hour.`}
      actions={
        <Action look="btn main" run={start}>
          Start
        </Action>
      }
    >
      <StateShape state="gone" /> Stopped {whenIs(stoppedAt)} via {node}.
    </Opening>
  )
}
