/** The sentence that the page of a job opens with: whether it serves, and if it does not go on, why. */

import type { Job } from '../../api/jobs.ts'
import { counted, verb } from '../../client/units.ts'
import { runTimes } from '../data/run-times.ts'
import { conditionOf, versionNumber } from '../jobs/condition.ts'
import { sayRefusals } from '../jobs/refusals.ts'
import type { State } from '../parts/states.ts'
import type { Facts } from './facts.ts'
import { type Instance, nameInText } from './instances.ts'

export interface Headline {
  readonly state: State
  readonly say: string
  /** These sentences say who is served meanwhile, and what happens by itself. */
  readonly more: readonly string[]
}

export function headline(facts: Facts, instances: readonly Instance[]): Headline {
  const { job } = facts
  if (facts.why.cause?.code === 'volume-restoring')
    return {
      state: 'working',
      say: 'Restoring from a backup.',
      more: ['The instances start again when their volumes are replaced.'],
    }
  if (job.quarantine !== undefined) return ofQuarantine(job, job.quarantine)
  if (job.schedule !== undefined || job.state === 'ready') return ofSchedule(facts)
  if (job.type === 'batch') return ofBatch(facts, instances)
  const { deployment } = job
  const isUnderWay = ['running', 'paused', 'awaiting-promotion'].includes(deployment?.state ?? '')
  const hasFailed = deployment?.state === 'failed' || deployment?.state === 'reverted'
  if (hasFailed) return ofFailedVersion(job)
  if (job.count === 0) return withoutInstance(facts)
  // The first version replaces nothing.
  return isUnderWay && facts.deployments.length > 1
    ? ofRollout(facts, instances)
    : ofInstances(facts, instances)
}

function withoutInstance({ job, why }: Facts): Headline {
  if (job.autoscale)
    return { state: 'gone', say: 'Scaled to zero.', more: ['The job starts on demand.'] }
  const isSystem = job.type === 'system'
  const say = isSystem ? 'No eligible nodes.' : 'Scaled to zero.'
  const next = isSystem ? '' : 'Scale the job up to start it.'
  return { state: 'gone', say, more: [why.note === undefined ? next : sentence(why.note)] }
}

function ofQuarantine(job: Job, { reason, retryAt }: NonNullable<Job['quarantine']>): Headline {
  const retry = retryAt === undefined ? '' : 'One instance is retried after a delay.'
  const more = [`${reason}.`, 'Submit the job again to release it.', retry, serving(job)]
  return {
    state: 'failing',
    say: `Version ${versionNumber(job.version)} is quarantined.`,
    more: more.filter((part) => part !== ''),
  }
}

function ofFailedVersion(job: Job): Headline {
  const { version, state, reason, runs } = job.deployment!
  const again = runs && state === 'reverted' ? `Rolled back to version ${versionNumber(runs)}.` : ''
  return {
    state: 'failing',
    say: `Version ${versionNumber(version)} failed.`,
    more: [reason && sentence(reason), again, serving(job)].filter((part) => !!part) as string[],
  }
}

function ofRollout({ job, why }: Facts, instances: readonly Instance[]): Headline {
  const { state, version, reason } = job.deployment!
  const number = versionNumber(version)
  const more = [...(reason ? [sentence(reason)] : []), serving(job)]
  if (state === 'paused')
    return { state: 'waiting', say: `The deployment of version ${number} is paused.`, more }
  if (state === 'awaiting-promotion')
    return { state: 'waiting', say: `Version ${number} is awaiting promotion.`, more }
  const stuck = instances.find((each) => each.state === 'failing' && each.version === version)
  const next = job.spec.update.autoRevert === false ? '' : revertNote(job)
  if (stuck !== undefined)
    return {
      state: 'failing',
      say: `Version ${number} is stuck: ${nameInText(stuck)} is unhealthy.`,
      more: [sentence(stuck.text), ...more, next],
    }
  const isStarting = instances.some(
    ({ allocation, version: its }) => its === version && allocation?.comingUp,
  )
  if (why.note !== undefined && !isStarting)
    return {
      state: 'waiting',
      say: `Version ${number} is pending.`,
      more: [sentence(why.note), ...more],
    }
  const done = `${job.proven} of ${counted(job.count, 'instance')}`
  return { state: 'working', say: `Deploying version ${number}: ${done} updated.`, more }
}

function revertNote({ spec }: Job): string {
  const { progressDeadline = '10m' } = spec.update
  return `The deployment is rolled back if it fails, or makes no progress for ${progressDeadline}.`
}

function ofInstances({ job, why }: Facts, instances: readonly Instance[]): Headline {
  const { count, healthy, checked } = job
  const note = [why.note ?? [], job.mixedImages ?? []].flat().map(sentence)
  const [failing = [], waiting = []] = (['failing', 'waiting'] as const).map((state) =>
    instances.filter((each) => each.state === state),
  )
  const worst = failing[0] ?? waiting[0]
  if (worst !== undefined) {
    const parts = [
      failing.length > 0 && `${who(failing)} ${verb(failing.length, 'is', 'are')} failing`,
      waiting.length > 0 && `${who(waiting)} ${verb(waiting.length, 'is', 'are')} pending`,
    ]
    const reasons = [failing[0], waiting[0]].flatMap((each) => each ?? [])
    return {
      state: worst.state,
      say: `${capital(parts.filter(Boolean).join(', '))}.`,
      more: [...reasons.map((each) => sentence(reasonOf(each, instances))), serving(job)],
    }
  }
  if (healthy < count) {
    const say = `${counted(count - healthy, 'instance')} starting.`
    return { state: 'working', say, more: [...note, serving(job)] }
  }
  const all = `${count} of ${counted(count, 'instance')}`
  const how = checked ? 'healthy' : 'running'
  return { state: 'healthy', say: `${all} ${how}.`, more: note }
}

function who(alike: readonly Instance[]): string {
  return alike.length === 1 ? nameInText(alike[0]!) : counted(alike.length, 'instance')
}

/** Only the slot that is explained on the page has candidates. Mostly the others wait for the same. */
function reasonOf({ state, text }: Instance, instances: readonly Instance[]): string {
  const refusals = instances.map(({ slot }) => (slot === undefined ? '' : sayRefusals(slot)))
  return (state === 'waiting' && refusals.find((each) => each !== '')) || text
}

/** Whether anybody is cut off. */
function serving({ healthy, services, count }: Job): string {
  if (healthy === 0) return services.length > 0 ? 'No instance is available.' : ''
  const does = services.length > 0 ? 'available' : 'running'
  return `${healthy} of ${counted(count, 'instance')} ${does}.`
}

function ofBatch({ job, why }: Facts, instances: readonly Instance[]): Headline {
  const { count, complete, running } = job
  const { state, text } = conditionOf(job)
  const done = `${complete} of ${counted(count, 'instance')} complete`
  const [failed] = instances.filter((each) => each.state === 'failing')
  const waiting = instances.find((each) => each.state === 'waiting')
  const more = [
    failed && `${capital(nameInText(failed))}: ${sentence(failed.text)}`,
    waiting && sentence(reasonOf(waiting, instances)),
    why.note && sentence(why.note),
  ].filter((part) => part !== undefined)
  if (state === 'working') {
    const say = count === 1 ? 'Running.' : `${done}, ${running} running.`
    return { state, say, more }
  }
  if (state === 'healthy') return { state, say: 'Complete.', more }
  if (count === 1 && state === 'failing') return { state, say: 'Failed.', more }
  return { state, say: sentence(text), more: [`${done}.`, ...more] }
}

function ofSchedule({ job }: Facts): Headline {
  const { schedule, state } = job
  const last = schedule?.last
  const before = last && `Last run: ${last.state}.`
  const more = before === undefined ? [] : [before]
  if (state === 'paused') return { state: 'waiting', say: 'Schedule paused.', more }
  const bad = last?.state === 'failed' ? 'failing' : 'healthy'
  if (schedule?.nextAt !== undefined)
    return { state: bad, say: `Next run ${runTimes([schedule.nextAt], schedule)}.`, more }
  if (schedule?.after) return { state: bad, say: `Runs after ${schedule.after.join(', ')}.`, more }
  const say = schedule === undefined ? 'Runs on demand.' : 'No further run is scheduled.'
  return { state: bad, say, more }
}

/** What the agent says begins with a small letter, or with the name of a task, and has no stop at its end. */
function sentence(text: string): string {
  const [first = ''] = text.split('\n')
  const begun = /^\S+:/.test(first) ? first : capital(first)
  return `${begun}${/[.!?]$/.test(first) ? '' : '.'}`
}

function capital(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1)
}
