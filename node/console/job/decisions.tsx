/** What people can decide about a job now. The likely next step is the filled button. */

import type { Job } from '../../api/jobs.ts'
import { pathOf } from '../../client/requests.ts'
import { linkTo } from '../data/address.ts'
import { may } from '../data/caller.ts'
import { ask } from '../data/client.ts'
import { versionNumber } from '../jobs/condition.ts'
import { Action } from '../parts/action.tsx'
import type { State } from '../parts/states.ts'
import type { Facts } from './facts.ts'

interface DecisionsProps {
  readonly facts: Facts
  readonly state: State
  readonly refresh: () => void
}

interface Decision {
  readonly word: string
  /** The last part of the route. */
  readonly verb: 'pause' | 'resume' | 'promote' | 'rollback' | 'restart' | 'dispatch' | 'cancel'
  /** To which one goes back. */
  readonly version?: string
  readonly isLikely?: boolean
}

export function Decisions({ facts, state, refresh }: DecisionsProps) {
  const { job } = facts
  if (!may('submit')) return null
  const act = (verb: string, body: object) => async () => {
    await ask(pathOf('jobs', job.id, verb), { method: 'POST', body })
    refresh()
  }
  // A batch that has not done its work begins anew when somebody submits it as it is.
  const repeat = async () => {
    await ask(pathOf('jobs', job.id), { method: 'PUT', body: job.spec })
    refresh()
  }
  const stop = async () => {
    await ask(pathOf('jobs', job.id), { method: 'DELETE' })
    refresh()
  }
  return (
    <>
      {decisionsOn(facts, state).map(({ word, verb, version, isLikely }) => (
        <Action
          key={verb}
          look={isLikely ? 'btn main' : 'btn'}
          run={act(verb, version === undefined ? {} : { version })}
        >
          {word}
        </Action>
      ))}
      {mayRepeat(job) && (
        <Action look="btn main" run={repeat}>
          Run again
        </Action>
      )}
      {job.state === 'ready' && (
        <a class="btn main" href={linkTo('schedules', job.id)}>
          Run
        </a>
      )}
      {!job.id.includes('@') && (
        <a class="btn" href={linkTo('submit', job.id)}>
          Edit
        </a>
      )}
      {/* Others come and go, but this one never comes under a pointer that is about to press another. */}
      <Action run={stop} warning={job.running > 0 ? `Stop ${all(job)}?` : undefined}>
        Stop
      </Action>
    </>
  )
}

function all({ running }: Facts['job']): string {
  return running === 1 ? '1 instance' : `all ${running} instances`
}

/** A run of a schedule is not repeated: its schedule begins the next. */
function mayRepeat({ type, state, runOf, id }: Job): boolean {
  const isRun = runOf !== undefined || id.includes('@')
  return type === 'batch' && !isRun && ['failed', 'cancelled', 'skipped'].includes(state)
}

function decisionsOn({ job, deployments }: Facts, state: State): Decision[] {
  const { deployment, schedule } = job
  if (schedule !== undefined) {
    const isPaused = job.state === 'paused'
    const pause: Decision = isPaused
      ? { word: 'Resume', verb: 'resume', isLikely: true }
      : { word: 'Pause', verb: 'pause' }
    return [pause, { word: 'Run now', verb: 'dispatch' }]
  }
  if (job.type === 'batch') {
    const isOver = ['complete', 'failed', 'cancelled', 'skipped', 'ready'].includes(job.state)
    return isOver ? [] : [{ word: 'Cancel', verb: 'cancel' }]
  }
  if (job.count === 0) return []
  const good = deployments.slice(1).find((each) => each.state === 'successful')
  const goBack: Decision[] = good
    ? [
        {
          word: `Roll back to ${versionNumber(good.version)}`,
          verb: 'rollback',
          version: good.version,
          isLikely: state === 'failing',
        },
      ]
    : []
  if (deployment?.state === 'awaiting-promotion') {
    const word = `Promote ${versionNumber(deployment.version)}`
    return [...goBack, { word, verb: 'promote', isLikely: true }]
  }
  if (deployment?.state === 'paused')
    return deployment.cause
      ? goBack
      : [...goBack, { word: 'Resume', verb: 'resume', isLikely: true }]
  if (deployment?.state === 'running' && deployments.length > 1)
    return [{ word: 'Pause', verb: 'pause' }, ...goBack]
  return [{ word: 'Restart', verb: 'restart' }]
}
