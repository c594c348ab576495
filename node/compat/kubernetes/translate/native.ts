/**
 * The way back: shows a native job as a workload, for `kubectl get` and `describe`. It is a picture of the job, and
 * lacks what Kubernetes has no field for.
 */

import type { CheckSpec } from '../../../../protocol/records/job/check.ts'
import { durationMs } from '../../../../protocol/records/job/duration.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { isAhead } from '../../../../protocol/records/job/role.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import { limitsOf } from '../../../../protocol/records/job/task-limits.ts'
import type { JsonObject } from '../../shared/json.ts'
import { asJson } from '../../shared/json.ts'
import { unlessEmpty } from './draft.ts'
import { extendedResourcesOf } from './resources.ts'

export interface ShownWorkload {
  readonly apiVersion: string
  readonly kind: string
  readonly spec: JsonObject
}

/** A service is a Deployment, a system job a DaemonSet, and a batch a Job, or with a schedule a CronJob. */
export function workloadOf(job: JobSpec): ShownWorkload {
  const { type, count, update, schedule } = job
  const template = podTemplateOf(job)
  const selector = { matchLabels: labelsOfJob(job) }
  const shown = (apiVersion: string, kind: string, spec: object) => ({
    apiVersion,
    kind,
    spec: asJson(spec),
  })
  if (type === 'system') {
    const updateStrategy = {
      type: 'RollingUpdate',
      rollingUpdate: { maxSurge: 0, maxUnavailable: update.parallel },
    }
    return shown('apps/v1', 'DaemonSet', { selector, template, updateStrategy })
  }
  if (type === 'service') {
    const [maxSurge, maxUnavailable] =
      update.order === 'start-first' ? [update.parallel, 0] : [0, update.parallel]
    const strategy =
      update.order === 'stop-all-first'
        ? { type: 'Recreate' }
        : { type: 'RollingUpdate', rollingUpdate: { maxSurge, maxUnavailable } }
    return shown('apps/v1', 'Deployment', { replicas: count, selector, template, strategy })
  }
  const run = {
    completions: count,
    parallelism: job.batch?.parallelism ?? count,
    backoffLimit: job.restart.attempts,
    ...{ activeDeadlineSeconds: job.batch?.deadline && secondsOf(job.batch.deadline), template },
  }
  if (schedule === undefined) return shown('batch/v1', 'Job', { ...run, selector })
  const { cron, every, after, timezone, concurrency = 'allow' } = schedule
  return shown('batch/v1', 'CronJob', {
    ...{ schedule: cron ?? (every ? `@every ${every}` : `@after ${after}`), timeZone: timezone },
    concurrencyPolicy: { allow: 'Allow', forbid: 'Forbid', replace: 'Replace' }[concurrency],
    jobTemplate: { spec: run },
  })
}

export const jobLabel = 'starling/job'
export const labelLengthMax = 63

export function labelsOfJob({ id }: JobSpec): { readonly [key: string]: string } {
  return {
    [jobLabel]: id
      .slice(id.lastIndexOf('/') + 1)
      .replace('@', '-')
      .slice(0, labelLengthMax),
  }
}

/** Returns the names of the volumes that are shown as claims. */
export function claimsOfJob({ volumes = [] }: JobSpec): string[] {
  return volumes.flatMap(({ name, keep = 'slot' }) => (isClaim(keep) ? name : []))
}

function isClaim(keep: string): boolean {
  return keep === 'slot' || keep === 'node'
}

export function podTemplateOf(job: JobSpec): JsonObject {
  const { tasks, volumes = [], constraints, type } = job
  const isFirst = (task: TaskSpec) => isAhead(task) || task.startsFirst
  const wanted = constraints.filter(
    ({ attribute, operator }) => operator === '=' && attribute.startsWith('label.'),
  )
  const spec = {
    initContainers: unlessEmpty(tasks.filter(isFirst).map((task) => containerOf(task, job))),
    containers: tasks.filter((task) => !isFirst(task)).map((task) => containerOf(task, job)),
    volumes: unlessEmpty(
      volumes.map(({ name, keep = 'slot' }) =>
        isClaim(keep)
          ? { name, persistentVolumeClaim: { claimName: name } }
          : { name, emptyDir: { medium: keep === 'memory' ? 'Memory' : undefined } },
      ),
    ),
    nodeSelector: unlessEmpty(
      Object.fromEntries(
        wanted.map(({ attribute, value }) => [attribute.slice('label.'.length), value]),
      ),
    ),
    hostNetwork: tasks.every(({ docker }) => (docker?.network ?? 'host') === 'host') || undefined,
    restartPolicy: type === 'batch' ? 'OnFailure' : 'Always',
    terminationGracePeriodSeconds: Math.max(...tasks.map(({ stopGrace }) => secondsOf(stopGrace))),
  }
  return asJson({ metadata: { labels: labelsOfJob(job) }, spec })
}

/** A process has no image, and is shown with the word `process` in its place. */
function containerOf(task: TaskSpec, { volumes = [] }: JobSpec) {
  const { name, docker, process: program, env, ports, checks } = task
  const mounts =
    docker?.volumes ??
    volumes.map(({ name, path = `/volumes/${name}` }) => ({ name, target: path }))
  const probe = (purpose: string) => {
    const check = checks.find(
      (each) => (each.for ?? (purpose === 'startup' ? '' : purpose)) === purpose,
    )
    return check && probeOf(check, task)
  }
  return {
    ...{ name, image: docker?.image ?? 'process', command: docker?.entrypoint ?? program?.command },
    ...{ args: unlessEmpty(docker?.args ?? []), workingDir: (docker ?? program)?.directory },
    restartPolicy: task.startsFirst ? 'Always' : undefined,
    env: unlessEmpty(
      Object.entries(env).map(([name, value]) =>
        typeof value === 'string'
          ? { name, value }
          : { name, valueFrom: { secretKeyRef: { name: value.secret, key: 'value' } } },
      ),
    ),
    ports: unlessEmpty(
      ports.flatMap(({ name, host, container = host, protocol = 'tcp' }) =>
        container === undefined
          ? []
          : [{ name, containerPort: container, hostPort: host, protocol: protocol.toUpperCase() }],
      ),
    ),
    resources: resourcesOf(task),
    securityContext: docker?.privileged ? { privileged: true } : undefined,
    volumeMounts: unlessEmpty(
      mounts.map(({ target, ...mount }) => ({ ...mount, mountPath: target })),
    ),
    startupProbe: probe('startup'),
    livenessProbe: probe('liveness'),
    readinessProbe: probe('readiness'),
  }
}

function resourcesOf(task: TaskSpec) {
  const { cpu, memory } = task.resources
  const amounts = (cpu: number, memory: number) => ({
    cpu: cpu === 0 ? undefined : cpu % 1000 === 0 ? String(cpu / 1000) : `${cpu}m`,
    memory: memory === 0 ? undefined : `${memory}Mi`,
    ...extendedResourcesOf(task.resources),
  })
  const most = limitsOf(task)
  return { requests: amounts(cpu, memory), limits: amounts(most.cpu, most.memory) }
}

function probeOf(check: CheckSpec, { ports }: TaskSpec) {
  const { type, path, command, service } = check
  const known = ports.find(({ name }) => name === check.port)
  const number = known?.container ?? known?.host
  // A port that the node chooses has no number, and so no place in a manifest.
  if (known !== undefined && number === undefined) return undefined
  const port = number ?? check.port
  const actions = {
    http: { httpGet: { path, port, scheme: check.tls ? 'HTTPS' : 'HTTP' } },
    tcp: { tcpSocket: { port } },
    grpc: { grpc: { port: number ?? 0, service } },
    command: { exec: { command } },
    image: { exec: { command: ['HEALTHCHECK'] } },
  }
  return {
    ...actions[type],
    ...{ periodSeconds: secondsOf(check.interval), timeoutSeconds: secondsOf(check.timeout) },
    ...{ failureThreshold: check.failures, successThreshold: 1 },
  }
}

function secondsOf(duration: string): number {
  return Math.ceil(durationMs(duration) / 1000)
}
