/** How far the newest version is: its canaries, its promotion, and the instances that it replaces. */

import type { Job } from '../../api/jobs.ts'
import { counted } from '../../client/units.ts'
import { percent } from '../data/amounts.ts'
import type { State } from '../parts/states.ts'
import type { Facts } from './facts.ts'

interface Step {
  readonly name: string
  readonly text: string
  /** Percent. */
  readonly done: number
}

export function Rollout({ facts, state }: { facts: Facts; state: State }) {
  const { job, deployments } = facts
  const isUnderWay = ['running', 'paused', 'awaiting-promotion'].includes(
    job.deployment?.state ?? '',
  )
  if (!isUnderWay || deployments.length < 2) return null
  const steps = stepsOf(job)
  return (
    <ol class={`steps ${state}`} aria-label="Deployment">
      {steps.map(({ name, text, done }) => (
        <li key={name} style={{ '--done': String(done) }}>
          <b class={done === 100 ? 'quiet' : ''}>{name}</b>
          <small class="quiet">{text}</small>
        </li>
      ))}
    </ol>
  )
}

function stepsOf({ proven, count, deployment, spec }: Job): Step[] {
  const { canary = 0, autoPromote, parallel, minHealthy } = spec.update
  const canaries = Math.min(canary, count)
  const least = minHealthy === undefined ? '' : `, at least ${minHealthy} healthy`
  const replacement: Step = {
    name: 'Rolling update',
    text: `${proven} of ${counted(count, 'instance')}, ${parallel} at a time${least}`,
    done: percent(proven - canaries, count - canaries),
  }
  if (canaries === 0) return [replacement]
  const isPromoted = deployment?.state !== 'awaiting-promotion' && proven >= canaries
  return [
    {
      name: 'Canaries',
      text: `${Math.min(proven, canaries)} of ${canaries} healthy`,
      done: percent(Math.min(proven, canaries), canaries),
    },
    {
      name: 'Promotion',
      text: autoPromote ? 'automatic' : 'manual',
      done: isPromoted ? 100 : 0,
    },
    { ...replacement, done: isPromoted ? Math.max(0, replacement.done) : 0 },
  ]
}
