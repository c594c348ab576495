/** How many instances a job has, and the way to change that. It says at once how many of them would find no room. */

import { useEffect, useState } from 'preact/hooks'
import type { Job } from '../../api/jobs.ts'
import type { Plan } from '../../api/plan.ts'
import { pathOf } from '../../client/requests.ts'
import { counted, whole } from '../../client/units.ts'
import { ask } from '../data/client.ts'
import { Alert } from '../parts/controls.tsx'
import { countMax, readCount } from './instances.ts'

/** A plan for thousands of instances takes the agent a while, so it is asked for once somebody has stopped typing. */
const restMs = 300

export function Scale({ job, refresh }: { job: Job; refresh: () => void }) {
  const [wanted, setWanted] = useState(String(job.count))
  const [refusal, setRefusal] = useState('')
  const [isBusy, setBusy] = useState(false)
  useEffect(() => setWanted(String(job.count)), [job.count])
  const count = readCount(wanted)
  const isChange = count !== undefined && count !== job.count
  const waiting = useWaiting(job, isChange ? count : undefined)
  const scale = async (event: Event) => {
    event.preventDefault()
    if (!isChange || isBusy) return
    setBusy(true)
    setRefusal('')
    try {
      await ask(pathOf('jobs', job.id, 'scale'), { method: 'POST', body: { count } })
      refresh()
    } catch (error) {
      setRefusal((error as Error).message)
    }
    setBusy(false)
  }
  const mistake =
    count === undefined ? `Enter a whole number from 0 to ${whole(countMax)}.` : refusal
  return (
    <form class="scale" onSubmit={scale}>
      <input
        type="text"
        inputMode="numeric"
        autocomplete="off"
        aria-label="Instance count"
        aria-invalid={count === undefined}
        value={wanted}
        onInput={({ currentTarget }) => setWanted(currentTarget.value)}
      />
      {isChange && (
        <button type="submit" class="btn" disabled={isBusy}>
          Scale to {whole(count)}
        </button>
      )}
      <Alert>{mistake}</Alert>
      {isChange && waiting > 0 && mistake === '' && (
        <small class="waiting" role="status">
          {counted(waiting, 'instance')} would wait for capacity.
        </small>
      )}
    </form>
  )
}

/** How many instances would wait if the job had so many. 0 while that is not known. */
function useWaiting({ id, spec, version }: Job, count: number | undefined): number {
  const [waiting, setWaiting] = useState(0)
  useEffect(() => {
    setWaiting(0)
    if (count === undefined) return
    let isWanted = true
    const timer = setTimeout(async () => {
      const body = { ...spec, count }
      const plan = await ask<Plan>(pathOf('jobs', id, 'plan'), { method: 'POST', body }).catch(
        () => undefined,
      )
      if (isWanted) setWaiting(plan?.allocations.waiting ?? 0)
    }, restMs)
    return () => {
      isWanted = false
      clearTimeout(timer)
    }
  }, [id, version, count])
  return waiting
}
