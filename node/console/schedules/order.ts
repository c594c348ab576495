/** What runs by itself, worst first, and the sentence about all of it. */

import type { BriefJob } from '../../api/jobs.ts'
import { counted } from '../../client/units.ts'
import { fromNow } from '../data/amounts.ts'
import type { State } from '../parts/states.ts'

export type Scheduled = BriefJob & {
  readonly schedule: NonNullable<BriefJob['schedule']>
}

export function scheduledAmong(jobs: readonly BriefJob[]): Scheduled[] {
  return jobs
    .filter((job): job is Scheduled => job.schedule !== undefined)
    .sort((a, b) => Number(hasFailed(b)) - Number(hasFailed(a)) || (a.id < b.id ? -1 : 1))
}

/** A run that begins or ends must not move the row, in which somebody may be about to press a button. */
function hasFailed(job: Scheduled): boolean {
  return stateOf(job) === 'failing'
}

export function stateOf({ state, schedule: { active, last } }: Scheduled): State {
  if (last?.state === 'failed') return 'failing'
  if (state === 'paused') return 'waiting'
  return active > 0 ? 'working' : 'healthy'
}

function nextOf({ schedule }: Scheduled): number {
  return schedule.nextAt ?? Number.MAX_SAFE_INTEGER
}

/** When it runs, as its job says it. */
export function ruleOf({ schedule: { cron, every, timezone, after } }: Scheduled): string {
  if (after !== undefined) return `after ${after.join(', ')}`
  if (cron !== undefined) return `${[cron].flat().join(', ')}, ${timezone ?? 'UTC'}`
  return timezone === undefined ? `every ${every}` : `every ${every}, ${timezone}`
}

export function sentenceOn(all: readonly Scheduled[], now: number): string {
  const failed = all.filter(hasFailed)
  const [first, ...others] = failed
  if (first !== undefined) {
    const more = others.length === 0 ? '' : ` and ${counted(others.length, 'other job')}`
    return `The last run of ${first.id}${more} failed.`
  }
  const next = [...all].sort((a, b) => nextOf(a) - nextOf(b))[0]
  if (next?.schedule.nextAt === undefined) return 'No upcoming runs.'
  return `Next run: ${next.id}, ${fromNow(next.schedule.nextAt, now)}.`
}
