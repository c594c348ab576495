/** A job of Chronos as a job. It has a repeating interval of ISO 8601, or follows its parents. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Notes } from '../../shared/conversion.ts'
import { asJson } from '../../shared/json.ts'
import { durationOfSeconds, unlessEmpty } from '../../shared/mesos/program.ts'
import type { ChronosJob } from '../schema/cron.ts'
import { constraintsOf, pictureOfConstraints } from './constraints.ts'
import { type Dialect, fromJson, markLabel, type Surroundings } from './dialect.ts'
import { mainTaskOf, pictureOfMounts, pictureOfTask, secondsOf } from './picture.ts'
import { mountsOfRun, nameOfId, runsOf } from './runs.ts'
import { plainZone } from './times.ts'

const unsaid = {
  ...{ description: '', owner: '', ownerName: '', executor: '', uris: [], disabled: false },
  ...{ async: false, softError: false, highPriority: false },
}

export const chronosDialect: Dialect<ChronosJob> = {
  kind: 'chronos',
  translate,
  picture,
  ofNative: (job) => ({ ...unsaid, ...picture(job), name: nameOfId(job.id) }) as ChronosJob,
  urisOf: ({ uris, fetch }) => [...uris, ...fetch.map(({ uri }) => uri)],
}

const paths = {
  command: 'command',
  image: 'container',
  env: 'environmentVariables',
  fetch: 'fetch',
  own: '',
}

function translate(job: ChronosJob, around: Surroundings, notes: Notes): object {
  const { command, container, maxCompletionTime: deadline } = job
  remarkOn(job, notes)
  const isScript = job.shell && command !== ''
  const ofUris = job.uris.map((uri) => ({ uri, extract: true, executable: false, cache: false }))
  const program = {
    ...(isScript ? { cmd: command } : { args: [...(command ? [command] : []), ...job.arguments] }),
    ...{ paths, image: container, overridesEntrypoint: command !== '', user: job.runAsUser },
    isOfMesos: container?.type.toUpperCase() === 'MESOS',
    env: Object.fromEntries(job.environmentVariables.map(({ name, value }) => [name, value])),
    ...{ resources: job, secrets: {}, fetch: [...job.fetch, ...ofUris] },
    network: container?.network === 'HOST' ? ('host' as const) : ('bridge' as const),
    mounts: mountsOfRun(container?.volumes ?? [], 'container.volumes', notes),
  }
  const told = {
    ...{ CHRONOS_JOB_NAME: job.name, CHRONOS_JOB_OWNER: job.owner },
    ...{ CHRONOS_RESOURCE_CPU: `${job.cpus}`, CHRONOS_RESOURCE_MEM: `${job.mem}` },
    CHRONOS_RESOURCE_DISK: `${job.disk}`,
  }
  return {
    ...runsOf(program, told, around, notes),
    labels: { [markLabel]: 'chronos' },
    constraints: constraintsOf(job.constraints, 'constraints', around, notes),
    ...(job.highPriority && { priority: 60 }),
    restart: { attempts: job.retries },
    batch: { deadline: deadline ? durationOfSeconds(deadline) : undefined },
    schedule: scheduleOf(job, around.needs, notes),
  }
}

function remarkOn(job: ChronosJob, notes: Notes): void {
  if (job.executor !== '')
    notes.refuse('executor', 'Starling starts the command by itself. Leave the executor out.')
  if (job.async)
    notes.refuse('async', 'A run ends when its command does. Let that wait for the work.')
  if (job.owner !== '')
    notes.warn('owner', 'Starling sends no mail. Its webhooks can report failed runs.')
  if (job.softError)
    notes.warn('softError', 'The jobs that follow this one run only after a success.')
  if (job.shell && job.command !== '' && job.arguments.length > 0)
    notes.warn('arguments', 'These apply only with shell: false.')
}

function scheduleOf(job: ChronosJob, after: readonly string[], notes: Notes) {
  const { schedule, scheduleTimeZone: zone, epsilon } = job
  const concurrency = job.concurrent ? 'allow' : 'forbid'
  if (Boolean(schedule) === after.length > 0)
    notes.refuse('schedule', 'Give either a schedule or parents.')
  if (!schedule) return after.length > 0 ? { after, concurrency } : undefined
  const late = epsilon ? secondsIn(epsilon) : undefined
  if (epsilon && !late) notes.refuse('epsilon', 'This must be a duration such as PT30M.')
  // The time zone wins over the offset of the beginning, as it does in Chronos.
  const every = schedule
    .replace(/([+-]\d\d)(\d\d)(?=\/P)/, '$1:$2')
    .replace(/(?:\.\d+)?(Z|[+-]\d\d:\d\d)?(?=\/P)/, zone ? '' : '$1')
    // What runs once at most needs no period.
    .replace(/^(R[01]\/.*\/)P(T0S)?$/, '$1P1D')
  return {
    // A native job may have a line of cron, which is shown in place of an interval.
    ...(schedule.includes(' ') ? { cron: schedule } : { every }),
    ...{ concurrency, timezone: zone ? plainZone(zone) : undefined },
    startDeadline: late ? durationOfSeconds(late) : undefined,
  }
}

function secondsIn(duration: string): number | undefined {
  const found = /^P(?:(\d{1,4})D)?(?:T(?:(\d{1,5})H)?(?:(\d{1,6})M)?(?:(\d{1,8})S)?)?$/.exec(
    duration,
  )
  return found?.slice(1).reduce((sum, n = '0', i) => sum + Number(n) * [86_400, 3600, 60, 1][i]!, 0)
}

function picture(job: JobSpec): Partial<ChronosJob> {
  const { every, cron, after = [], timezone, startDeadline, concurrency } = job.schedule ?? {}
  const task = mainTaskOf(job)
  const { cmd, args = [], docker, env, user, fetch, cpus, mem, disk } = pictureOfTask(task, job)
  const [program = '', ...rest] = docker ? ['', ...args] : args
  const variables = Object.entries(env).filter(([, value]) => typeof value === 'string')
  const network = task.docker?.network === 'host' ? 'HOST' : 'BRIDGE'
  const shown = {
    ...{ command: cmd ?? program, arguments: rest, shell: cmd !== undefined, runAsUser: user },
    schedule: every ?? cron,
    scheduleTimeZone: timezone,
    parents: unlessEmpty(after.map(nameOfId)),
    epsilon: startDeadline && `PT${secondsOf(startDeadline)}S`,
    concurrent: concurrency !== 'forbid',
    retries: job.restart.attempts,
    cpus,
    mem,
    disk,
    fetch,
    maxCompletionTime: job.batch?.deadline && secondsOf(job.batch.deadline),
    environmentVariables: variables.map(([name, value]) => ({ name, value })),
    constraints: pictureOfConstraints(job.constraints).map((each) =>
      each[1] === 'IS' ? each.with(1, 'EQUALS') : each,
    ),
    container: docker && {
      ...{ type: 'DOCKER', image: docker.image, network, forcePullImage: docker.forcePullImage },
      ...{ volumes: pictureOfMounts(job), parameters: [] },
    },
  }
  return fromJson(asJson(shown))
}
