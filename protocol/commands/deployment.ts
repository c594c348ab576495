/** Commands about the roll-out of a job's newest version: pausing it, promoting it, and going back. */

import { isSameContent, type Value } from '../base/value.ts'
import { hasCanaries, newestVersionOf } from '../placement/job/deployment.ts'
import { areSameImages } from '../placement/job/images.ts'
import { type Job, jobVersion } from '../placement/job/job.ts'
import { type JobVersion, releaseOf } from '../placement/job/proven-version.ts'
import { changedSettings, givenValues, newValuesOf } from '../placement/job/settings.ts'
import { kinds } from '../records/kinds.ts'
import { type CommandOf, type Facts, type Outcome, type Rules, refusal } from './command.ts'
import { keysOf, mismatch, noSuchJob, unchanged, writeSpec } from './job.ts'

type DeploymentCommand = 'pause-job' | 'promote-job' | 'roll-back-job' | 'restart-job'

export const deploymentRules: Rules<DeploymentCommand> = {
  'pause-job': { decide: pause, keysOf: ({ job }) => [kinds.pause.key(job), ...keysOf(job)] },
  'promote-job': {
    decide: promote,
    keysOf: ({ job }) => [kinds.promotion.key(job), ...keysOf(job)],
  },
  'restart-job': { decide: restart, keysOf: ({ job }) => keysOf(job) },
  'roll-back-job': { decide: rollBack, keysOf: ({ job }) => keysOf(job) },
}

function pause({ job: id, paused, ifMatch }: CommandOf<'pause-job'>, facts: Facts): Outcome {
  const job = facts.job(id)
  const problem = job ? mismatch(id, ifMatch, job, facts) : noSuchJob(id)
  if (job === undefined || problem !== undefined) return { problem: problem! }
  if (job.spec.type !== 'service' && job.schedule === undefined)
    return {
      problem: refusal(
        'invalid',
        `${id} is a ${job.spec.type} job: it has neither a rollout nor a schedule`,
      ),
    }
  const isPaused = job.schedule?.isPaused ?? job.deployment?.isPaused ?? false
  if (isPaused === paused) return { accepted: unchanged(job), confirm: [kinds.spec.key(id)] }
  const body = { version: releaseOf(newestVersionOf(job)), paused }
  return { writes: [{ key: kinds.pause.key(id), body }], accepted: () => unchanged(job) }
}

function promote({ job: id, ifMatch }: CommandOf<'promote-job'>, facts: Facts): Outcome {
  const job = facts.job(id)
  const problem = job ? mismatch(id, ifMatch, job, facts) : noSuchJob(id)
  if (job === undefined || problem !== undefined) return { problem: problem! }
  const { version } = newestVersionOf(job)
  if (job.deployment?.isPromoted) return { accepted: unchanged(job), confirm: keysOf(id) }
  if (!hasCanaries(job))
    return { problem: refusal('invalid', `version ${version} of ${id} has no canaries`) }
  const body = { version: releaseOf(newestVersionOf(job)) }
  return { writes: [{ key: kinds.promotion.key(id), body }], accepted: () => unchanged(job) }
}

/** Submits the version that runs again, with the wish that no instance from before is kept. */
function restart({ job: id, ifMatch }: CommandOf<'restart-job'>, facts: Facts): Outcome {
  const job = facts.job(id)
  const problem = job ? mismatch(id, ifMatch, job, facts) : noSuchJob(id)
  if (job === undefined || problem !== undefined) return { problem: problem! }
  if (job.spec.type === 'batch')
    return { problem: refusal('invalid', `${id} is a batch job: a restart would repeat its work`) }
  const said = { restarted: facts.stamp(), images: job.images }
  return writeSpec({ ...job.spec, count: job.count }, job, facts, said)
}

function rollBack(command: CommandOf<'roll-back-job'>, facts: Facts): Outcome {
  const { job: id, version, ifMatch } = command
  const job = facts.job(id)
  const problem = job ? mismatch(id, ifMatch, job, facts) : noSuchJob(id)
  if (job === undefined || problem !== undefined) return { problem: problem! }
  const newest = newestVersionOf(job)
  if (version === null && job.proven?.version === newest.version) {
    const way = wayBackToSettings(job.proven, newest, facts)
    if (way !== undefined)
      return { problem: refusal('invalid', `job ${id} is the same as before, but ${way}`) }
  }
  const earlier = version === null ? lastProven(job, facts) : versionNamed(version, job, facts)
  if (earlier === undefined)
    return { problem: refusal('not-found', missing(id, version, versionsOf(job, facts))) }
  if (undoesProgramUpgrade(job, earlier, facts)) {
    const advice = 'use `starling install --upgrade --set version=VERSION`, which checks the step'
    return {
      problem: refusal('invalid', `${id} cannot roll back to another program version: ${advice}`),
    }
  }
  const spec = { ...earlier.spec, count: job.count }
  // A restart is a new version with the same content. Instances that it has not replaced yet stay as they are.
  const endsRestart =
    job.restarted !== undefined && earlier.version !== newest.version && !isThrough(job, facts)
  if (isSame(newest, earlier, job) && !endsRestart)
    return { accepted: unchanged(job), confirm: keysOf(id) }
  const wasHealthy = provenVersions(job, facts).some((each) => each.version === earlier.version)
  const returnsTo = wasHealthy && { returnsTo: earlier.version }
  return writeSpec(spec, job, facts, { restarted: null, images: earlier.images, ...returnsTo })
}

/** The new program may have changed the data. Only packages that list their safe steps write `package.previous`. */
function undoesProgramUpgrade(job: Job, earlier: Known, facts: Facts): boolean {
  const programOf = ({ spec }: Known): string | undefined =>
    spec.labels['package.version']?.replace(/-\d+$/, '')
  if (programOf(earlier) === programOf(newestVersionOf(job))) return false
  const known = versionsOf(job, facts)
  if (known.every(({ spec }) => spec.labels['package.previous'] === undefined)) return false
  const hasWorked = ({ version }: Known): boolean =>
    facts.allocationsOf(job.id).some(({ body }) => body.proven && body.version === version)
  const running = job.deployment?.failure === undefined ? known.find(hasWorked) : undefined
  return [running, provenVersions(job, facts)[0]].some(
    (each) => each && programOf(each) !== programOf(earlier),
  )
}

function isSame(a: Known, b: Known, { count }: Job): boolean {
  if (!areSameImages(a.images, b.images)) return false
  return isSameContent({ ...a.spec, count } as Value, { ...b.spec, count } as Value)
}

/** Whether the newest version has proved itself. */
function isThrough(job: Job, facts: Facts): boolean {
  const { version } = newestVersionOf(job)
  return provenVersions(job, facts).some((each) => each.version === version)
}

/** Other jobs may have the same variables, so a person has to set them back. Undefined if none has changed. */
function wayBackToSettings(
  before: JobVersion,
  newest: JobVersion,
  facts: Facts,
): string | undefined {
  const changed = changedSettings(before, newest)
  if (changed.length === 0) return undefined
  const given = givenValues(before, { read: facts.record, versions: facts.versions })
  const commands = changed.map(({ kind, name }) => {
    const value = given[`${kind}.${name}`]
    if (kind === 'secret') return `\`starling secret set ${name}\``
    const isShort =
      value !== undefined && 'value' in value && /^[\w./:@%+,-]{1,64}$/.test(value.value)
    return `\`starling vars set ${name}=${isShort ? value.value : 'VALUE'}\``
  })
  return `it has ${newValuesOf(changed)}: ${commands.join(' and ')} with the earlier value restores that`
}

type Known = Pick<JobVersion, 'version' | 'spec' | 'images'>

function missing(id: string, version: string | null, known: readonly Known[]): string {
  if (version === null) return `${id} has no previous healthy version`
  const names = [...new Set(known.map((each) => each.version))]
  return `${id} has no version ${version}; available versions: ${names.join(', ')}`
}

/**
 * The last version that has proved itself, other than the newest one and those before its restarts. If the newest one
 * has itself gone back, the way leads further back, and never to the version that was left behind.
 */
function lastProven(job: Job, facts: Facts): Known | undefined {
  const newest = newestVersionOf(job)
  const proven = provenVersions(job, facts)
  const returnsTo = kinds.spec.read(
    facts.versions(kinds.spec.key(job.id))[0]?.body ?? null,
  )?.returnsTo
  const target = proven.findIndex(({ version }) => version === returnsTo)
  const isDone = isThrough(job, facts)
  if (target < 0)
    return proven.find(
      (each) => each.version !== newest.version && !(isDone && isSame(each, newest, job)),
    )
  const further = proven.slice(target).find(({ version }) => version !== returnsTo)
  return isDone ? further : proven[target]
}

/** `wanted` is a version, or the number in front of it. */
function versionNamed(wanted: string, job: Job, facts: Facts): Known | undefined {
  const isWanted = ({ version }: Known) =>
    version === wanted || version.slice(0, version.indexOf('-')) === wanted
  return versionsOf(job, facts).find(isWanted)
}

/** The newest first. What has proved itself is known for longer than the rest. */
function versionsOf(job: Job, facts: Facts): Known[] {
  const submitted = facts.versions(kinds.spec.key(job.id)).flatMap((record): Known[] => {
    const body = kinds.spec.read(record.body)
    if (body === undefined) return []
    const version = jobVersion(body.generation, record.author, record.counter)
    return [{ version, spec: body.spec, images: body.images }]
  })
  return [...submitted, ...provenVersions(job, facts)]
}

function provenVersions({ id, born }: Job, facts: Facts): Known[] {
  return facts.versions(kinds.proven.key(id)).flatMap(({ body }): Known[] => {
    const proven = kinds.proven.read(body)
    return proven === undefined || proven.born !== born ? [] : [proven]
  })
}
