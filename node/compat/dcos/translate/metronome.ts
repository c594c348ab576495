/** A job of Metronome as a job. Its schedule is a part of its definition here, though clients write it by itself. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Notes } from '../../shared/conversion.ts'
import { asJson } from '../../shared/json.ts'
import { durationOfSeconds, unlessEmpty } from '../../shared/mesos/program.ts'
import type { MetronomeJob, Schedule } from '../schema/cron.ts'
import { constraintsOf, pictureOfConstraints } from './constraints.ts'
import { type Dialect, fromJson, type Surroundings } from './dialect.ts'
import { mainTaskOf, pictureOfMounts, pictureOfTask, secondsOf } from './picture.ts'
import { mountsOfRun, nameOfId, runsOf } from './runs.ts'
import { jobLabelsOf, modeOf, pictureOfLabels } from './service.ts'
import { plainCron, plainZone } from './times.ts'

export const metronomeDialect: Dialect<MetronomeJob> = {
  kind: 'metronome',
  translate,
  picture,
  ofNative: (job) => ({ ...picture(job), id: nameOfId(job.id) }) as MetronomeJob,
  urisOf: ({ run }) => run.artifacts.map(({ uri }) => uri),
}

/** Metronome tries again until the deadline, and a job so often at most. */
const attemptsMax = 1000
/** A native schedule with an interval is shown with this before it. */
const every = '@every '

function translate(job: MetronomeJob, around: Surroundings, notes: Notes): object {
  const { run, schedules = [] } = job
  const { docker, ucr, restart } = run
  if (docker && ucr) notes.refuse('run.ucr', 'Give either docker or ucr.')
  const image =
    docker ?? (ucr && { ...ucr, image: ucr.image.id, forcePullImage: ucr.image.forcePull })
  const mode = modeOf(run.networks ?? [], image !== undefined, notes, 'run.networks')
  const paths = {
    ...{ command: 'run.cmd', image: docker ? 'run.docker' : 'run.ucr', own: 'run.' },
    ...{ env: 'run.env', fetch: 'run.artifacts' },
  }
  const program = {
    ...{ paths, image, cmd: run.cmd, args: run.args, user: run.user, env: run.env },
    isOfMesos: ucr !== undefined,
    ...{ resources: run, secrets: run.secrets ?? {}, fetch: run.artifacts },
    network: mode === 'host' ? ('host' as const) : ('bridge' as const),
    mounts: mountsOfRun(run.volumes, 'run.volumes', notes),
    graceSeconds: run.taskKillGracePeriodSeconds,
  }
  const rows = run.placement.constraints.map((each) => [each.attribute, each.operator, each.value])
  return {
    ...runsOf(program, { METRONOME_JOB_ID: job.id }, around, notes),
    labels: jobLabelsOf(job.labels, 'metronome', notes),
    constraints: constraintsOf(rows, 'run.placement.constraints', around, notes),
    restart: {
      attempts: restart.policy === 'NEVER' ? 0 : attemptsOf(run, notes),
      delay: '1s',
      delayMax: durationOfSeconds(run.maxLaunchDelay),
    },
    schedule: scheduleOf(schedules, around.needs, notes),
  }
}

/** The deadline of Metronome ends no run. It says for how long one that fails is started again. */
function attemptsOf({ restart, maxLaunchDelay }: MetronomeJob['run'], notes: Notes): number {
  const deadline = restart.activeDeadlineSeconds
  if (!deadline) return attemptsMax
  let attempts = 0
  for (let waited = 0; waited < deadline && attempts < attemptsMax; attempts++)
    waited += Math.min(2 ** attempts, maxLaunchDelay)
  const text = `A run that fails is retried ${attempts} times, however long each attempt takes.`
  notes.warn('run.restart.activeDeadlineSeconds', text)
  return attempts
}

function scheduleOf(all: readonly Schedule[], after: readonly string[], notes: Notes) {
  const [first] = all
  if (all.length + Math.min(1, after.length) > 1)
    notes.refuse(
      'schedules',
      'A job has one schedule, or dependencies. Make a second job for the other.',
    )
  if (first === undefined) return after.length > 0 ? { after } : undefined
  const { cron, timezone, concurrencyPolicy, startingDeadlineSeconds } = first
  return {
    ...(cron.startsWith(every) ? { every: cron.slice(every.length) } : { cron: plainCron(cron) }),
    ...{ timezone: plainZone(timezone), concurrency: concurrencyPolicy.toLowerCase() },
    startDeadline: durationOfSeconds(startingDeadlineSeconds),
  }
}

function picture(job: JobSpec): Partial<MetronomeJob> {
  const { schedule, restart } = job
  const task = mainTaskOf(job)
  const { docker, fetch, secrets, gpus, cmd, args, user, env, cpus, mem, disk } = pictureOfTask(
    task,
    job,
  )
  const constraints = pictureOfConstraints(job.constraints).map(([attribute, operator, value]) => ({
    ...{ attribute, value },
    operator: operator === 'IS' ? 'EQ' : operator,
  }))
  const run = {
    ...{ cmd, args, user, env, cpus, mem, disk, gpus: gpus || undefined, artifacts: fetch },
    secrets: Object.keys(secrets).length > 0 ? secrets : undefined,
    ...{ docker: docker && { image: docker.image }, volumes: pictureOfMounts(job) },
    ...{ placement: { constraints }, maxLaunchDelay: secondsOf(restart.delayMax) },
    restart: { policy: restart.attempts === 0 ? 'NEVER' : 'ON_FAILURE' },
  }
  const cron = schedule?.cron ?? (schedule?.every && every + schedule.every)
  const { timezone = 'UTC', concurrency = 'allow', startDeadline = '15m' } = schedule ?? {}
  const times = {
    ...{ id: 'default', cron, timezone, enabled: true },
    concurrencyPolicy: concurrency.toUpperCase(),
    startingDeadlineSeconds: secondsOf(startDeadline),
  }
  const dependencies = unlessEmpty((schedule?.after ?? []).map((id) => ({ id: nameOfId(id) })))
  const schedules = cron ? [times] : []
  return fromJson(asJson({ labels: pictureOfLabels(job), run, schedules, dependencies }))
}
