/** The state of a job in the console's terms: the worst of its instances, its deployment and its schedule. */

import type { BriefJob as Job } from '../../api/jobs.ts'
import { runTime } from '../data/run-times.ts'
import type { Condition } from '../nodes/condition.ts'
import type { InstanceCounts } from '../parts/strip.tsx'

export function conditionOf(job: Job): Condition {
  if (job.quarantine !== undefined) {
    const text = `version ${versionNumber(job.version)} is quarantined: ${job.quarantine.reason}`
    return { state: 'failing', text }
  }
  if (job.state === 'paused') return { state: 'waiting', text: 'paused' }
  if (job.schedule !== undefined || job.state === 'ready') return ofSchedule(job)
  return job.type === 'batch' ? ofBatch(job) : ofService(job)
}

/** `1-a4a47ecd` is version 1. */
export function versionNumber(version: string): string {
  return version.split('-')[0]!
}

function ofService(job: Job): Condition {
  const { count, healthy, waiting, running, comingUp, proven, deployment } = job
  const version = `version ${versionNumber(deployment?.version ?? job.version)}`
  if (deployment?.state === 'failed' || deployment?.state === 'reverted') {
    const outcome = deployment.state === 'reverted' ? 'was rolled back' : 'failed'
    const text = `${version} ${outcome}${deployment.reason === undefined ? '' : `: ${deployment.reason}`}`
    return { state: 'failing', text }
  }
  if (count === 0) return { state: 'gone', text: 'scaled to zero' }
  const unwell = count - healthy
  if (job.trouble !== undefined) return ofTrouble(job, version, job.trouble)
  if (waiting > 0) return { state: 'waiting', text: waits(waiting, count) }
  const lapsed = unwell - comingUp
  if ((job.state === 'failed' || job.state === 'degraded') && lapsed > 0)
    return {
      state: 'failing',
      text: `${lapsed} of ${count} unhealthy`,
    }
  if (deployment?.state === 'awaiting-promotion')
    return { state: 'waiting', text: `${version} is awaiting promotion` }
  if (deployment?.state === 'paused') return { state: 'waiting', text: `${version} is paused` }
  if (deployment?.state === 'running')
    return { state: 'working', text: `deploying ${version}: ${proven} of ${count} updated` }
  if (healthy < count) {
    const isStarting = running < count
    const what = isStarting ? 'starting' : 'not healthy yet'
    return { state: 'working', text: `${unwell} of ${count} ${what}` }
  }
  if (job.alert) return { state: 'failing', text: job.alert }
  return { state: 'healthy', text: '' }
}

/** An instance that has failed waits for its next start. Others may wait for room beside it. */
function ofTrouble(job: Job, version: string, trouble: string): Condition {
  const { count, healthy } = job
  const { failing = 0, waiting = 0 } = instancesOf(job)
  const who = healthy >= count ? version : `${failing} of ${count}`
  const others = waiting === 0 ? '' : `; ${waits(waiting, count)}`
  const text = `${who} failing: ${trouble}${others}`
  return { state: 'failing', text }
}

function waits(waiting: number, count: number): string {
  return `${waiting} of ${count} pending`
}

function ofBatch({ state, count, complete, failed, waiting, reason }: Job): Condition {
  if (state === 'failed')
    return { state: 'failing', text: reason ?? `${failed} of ${count} failed` }
  if (state === 'cancelled' || state === 'skipped') return { state: 'gone', text: reason ?? state }
  if (state === 'complete') return { state: 'healthy', text: 'complete' }
  if (failed > 0) return { state: 'failing', text: `${failed} of ${count} failed` }
  if (waiting > 0) return { state: 'waiting', text: waits(waiting, count) }
  return { state: 'working', text: `${complete} of ${count} complete` }
}

function ofSchedule({ schedule }: Job): Condition {
  const last = schedule?.last
  if (last?.state === 'failed') return { state: 'failing', text: 'last run failed' }
  if (last?.state === 'running') return { state: 'working', text: 'running' }
  return { state: 'healthy', text: '' }
}

/** How many instances are in which state, for the strip of ticks. */
export function instancesOf(job: Job): InstanceCounts {
  const { count, healthy, comingUp, running, waiting, complete, failed, type } = job
  if (type === 'batch') {
    const working = Math.min(running, count - complete - failed)
    const rest = Math.max(0, count - complete - failed - working)
    return { healthy: complete, working, waiting: rest, failing: failed }
  }
  const unwell = Math.max(0, count - healthy)
  const troubled = Math.min(job.troubled, unwell)
  const starting = Math.min(comingUp, unwell - troubled)
  const waits = Math.min(waiting, unwell - troubled - starting)
  const others = unwell - troubled - starting - waits
  const isFailing = job.state === 'failed' || job.state === 'degraded'
  return {
    healthy,
    waiting: waits,
    failing: troubled + (isFailing ? others : 0),
    working: starting + (isFailing ? 0 : others),
  }
}

/** What is said of a job while all is well. Nobody checks a job without checks, so it only runs. */
export function calmWordOf({ schedule, checked, type }: Job): string {
  if (schedule?.after) return `runs after ${schedule.after.join(', ')}`
  if (schedule?.nextAt !== undefined) return `next run ${runTime(schedule.nextAt, schedule)}`
  if (schedule) return 'no next run'
  if (type === 'batch') return 'runs on demand'
  return checked ? 'healthy' : 'running'
}
