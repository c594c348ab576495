/**
 * The way back: a job in the words of an app. It shows a native job, and what somebody has changed in the job of an app
 * from another side. It lacks what Marathon has no field for.
 */
import type { CheckSpec } from '../../../../protocol/records/job/check.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { roleOf } from '../../../../protocol/records/job/role.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { asJson } from '../../shared/json.ts'
import type { Secrets } from '../../shared/mesos/mounts.ts'
import { sandbox } from '../../shared/mesos/mounts.ts'
import type { Environment } from '../../shared/mesos/program.ts'
import { linker, sandboxLine, unlessEmpty } from '../../shared/mesos/program.ts'
import { type App, type AppUpdate, appDefaults, type HealthCheck } from '../schema/app.ts'
import { pictureOfConstraints } from './constraints.ts'
import { fromJson, markLabel } from './dialect.ts'
import { never, pictureOfLabels } from './service.ts'

export function mainTaskOf({ tasks }: JobSpec): TaskSpec {
  return tasks.find((task) => roleOf(task) === 'main')!
}

export function secondsOf(duration: string): number {
  return Math.ceil(durationMs(duration) / 1000)
}

export function appOfNative(job: JobSpec): App {
  return { ...appDefaults, id: `/${job.id}`, ...pictureOfApp(job) } as App
}

export function pictureOfApp(job: JobSpec): AppUpdate {
  const task = mainTaskOf(job)
  const isOnHost = (task.docker?.network ?? 'host') === 'host'
  const mode = isOnHost ? 'host' : job.slotAddresses ? 'container' : 'container/bridge'
  const requirePorts = isOnHost && task.ports.some(({ host }) => host !== undefined)
  const ports = task.ports.map(({ name, host = 0, container = 0, protocol = 'tcp' }) => {
    const about = { name, protocol, labels: {} }
    if (!isOnHost) return { ...about, containerPort: container, hostPort: host, servicePort: 0 }
    const { listen = 0 } = job.services.find(({ port }) => port === name) ?? {}
    return { ...about, port: requirePorts ? host : listen }
  })
  const { docker, ...program } = pictureOfTask(task, job)
  const volumes = volumesOf(job, task)
  const container = { type: docker ? 'DOCKER' : 'MESOS', docker, volumes }
  const picture = {
    ...program,
    instances: job.count,
    ...{ labels: pictureOfLabels(job), constraints: pictureOfConstraints(job.constraints) },
    ...{ networks: [{ mode }], requirePorts, portDefinitions: isOnHost ? ports : undefined },
    container:
      docker || volumes.length > 0
        ? { ...container, portMappings: isOnHost ? undefined : ports }
        : undefined,
    healthChecks: task.checks.flatMap((check) => healthCheckOf(check, task)),
    dependencies: (job.needs ?? []).map((id) => `/${id}`),
    backoffSeconds: secondsOf(job.restart.delay),
    maxLaunchDelaySeconds: secondsOf(job.restart.delayMax),
    ...policiesOf(job),
  }
  return fromJson(asJson(picture))
}

/** Returns the fields that all dialects have for a task, under the names of an app. */
export function pictureOfTask(task: TaskSpec, job: JobSpec) {
  const { docker, resources, artifacts = [] } = task
  const forcePullImage = docker?.pull === 'always'
  return {
    ...commandOf(task),
    ...environmentOf(task, job),
    ...{ cpus: resources.cpu / 1000, mem: resources.memory },
    ...{ disk: resources.disk, gpus: resources.gpu, user: (docker ?? task.process)?.user },
    docker: docker && { image: docker.image, forcePullImage, privileged: false, parameters: [] },
    fetch: artifacts.flatMap(({ source: uri, unpack: extract = true, destination: destPath }) =>
      uri === undefined ? [] : [{ uri, extract, executable: false, cache: true, destPath }],
    ),
    taskKillGracePeriodSeconds: secondsOf(task.stopGrace),
  }
}

function commandOf({ process: program, docker }: TaskSpec) {
  const all = program?.command ?? [...(docker!.entrypoint ?? []), ...(docker!.args ?? [])]
  const links = all[3] === linker ? all[2]!.split('shift;').length - 1 : undefined
  const line = links === undefined ? all : all.slice(4 + links)
  const isScript = line.length === 3 && /^(\/bin\/)?sh$/.test(line[0]!) && line[1] === '-c'
  if (isScript) return { cmd: line[2]!.replace(sandboxLine, ''), args: undefined }
  return { cmd: undefined, args: unlessEmpty(docker ? (docker.args ?? []) : line) }
}

/** The door has added these to the jobs that it has made. */
const told = /^(MARATHON_|METRONOME_|CHRONOS_|EP_(HOST|CONTAINER)_|MESOS_(TASK_ID|SANDBOX)$)/

function environmentOf({ env }: TaskSpec, { labels }: JobSpec) {
  const shown: { env: Environment; secrets: Secrets } = { env: {}, secrets: {} }
  for (const [name, value] of Object.entries(env)) {
    const isPort = /^(PORT|ENDPOINT_)/.test(name) && String(value).startsWith('{starling.')
    if (labels[markLabel] && (told.test(name) || isPort)) continue
    shown.env[name] = value
    if (typeof value !== 'string') shown.secrets[value.secret] = { source: value.secret }
  }
  return shown
}

function volumesOf(job: JobSpec, { docker }: TaskSpec) {
  const kept = (job.volumes ?? []).filter(({ keep = 'slot' }) => keep === 'slot')
  const persistent = kept.flatMap(({ name, size, path = `/volumes/${name}` }) => {
    const seen = docker?.volumes?.filter((each) => each.name === name) ?? [{ target: path }]
    const mounts = docker === undefined ? [] : seen
    return [
      { containerPath: name, mode: 'RW', persistent: { type: 'root', size } },
      ...mounts
        .filter(({ target }) => target !== `${sandbox}/${name}`)
        .map(({ target }) => ({ containerPath: target, hostPath: name, mode: 'RW' })),
    ]
  })
  return [...persistent, ...pictureOfMounts(job)]
}

export function pictureOfMounts(job: JobSpec) {
  return (mainTaskOf(job).docker?.mounts ?? []).map(({ source, target, readOnly }) => ({
    ...{ containerPath: target, hostPath: source },
    mode: readOnly ? 'RO' : 'RW',
  }))
}

function healthCheckOf(check: CheckSpec, task: TaskSpec): HealthCheck[] {
  const { type, command = [] } = check
  const portIndex = task.ports.findIndex(({ name }) => name === check.port)
  if (check.for === 'startup' || check.for === 'service' || check.for === 'alert') return []
  const times = {
    ...{ gracePeriodSeconds: secondsOf(check.grace), intervalSeconds: secondsOf(check.interval) },
    ...{ timeoutSeconds: secondsOf(check.timeout), delaySeconds: secondsOf(check.delay ?? '0s') },
    maxConsecutiveFailures: check.for === 'readiness' ? 0 : check.failures,
  }
  const isScript = command.length === 3 && command[1] === '-c'
  const value = isScript ? command[2]! : command.map(quoted).join(' ')
  if (type === 'command') return [{ protocol: 'COMMAND', command: { value }, ...times }]
  if (portIndex < 0 || (type !== 'http' && type !== 'tcp')) return []
  if (type === 'tcp') return [{ protocol: 'MESOS_TCP', portIndex, ...times }]
  const protocol = check.tls ? 'MESOS_HTTPS' : 'MESOS_HTTP'
  return [{ protocol, path: check.path, portIndex, ...times }]
}

function quoted(argument: string): string {
  return /^[\w./:=@,+-]+$/.test(argument) ? argument : `'${argument.replaceAll("'", "'\\''")}'`
}

function policiesOf({ update, lostAfter, onHeal }: JobSpec) {
  const { minHealthy, order } = update
  const isFirst = order === 'start-first'
  const least = typeof minHealthy === 'string' ? Number.parseInt(minHealthy, 10) / 100 : +isFirst
  const after = secondsOf(lostAfter)
  return {
    upgradeStrategy: { minimumHealthCapacity: least, maximumOverCapacity: +isFirst },
    unreachableStrategy:
      lostAfter === never
        ? 'disabled'
        : { inactiveAfterSeconds: after, expungeAfterSeconds: after },
    killSelection: onHeal === 'keep-replacement' ? 'OLDEST_FIRST' : 'YOUNGEST_FIRST',
  }
}
