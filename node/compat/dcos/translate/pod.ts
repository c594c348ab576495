/** A pod as a job, which is a service with a task for each container. */

import { check } from '../../../../protocol/base/schema.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../../protocol/records/job/task.ts'
import type { Notes } from '../../shared/conversion.ts'
import { asJson } from '../../shared/json.ts'
import { ephemeralVolume, type Mount } from '../../shared/mesos/mounts.ts'
import { type Program, taskOf, unlessEmpty } from '../../shared/mesos/program.ts'
import { toName } from '../../shared/values.ts'
import { type Pod, type PodContainer, podSchema } from '../schema/pod.ts'
import { keptVolume } from './app-volumes.ts'
import { constraintsOf, constraintsOfRoles } from './constraints.ts'
import { type Dialect, fetchingIn, fromJson, type Surroundings } from './dialect.ts'
import { pictureOfTask } from './picture.ts'
import { checkOf, inShell, jobPortsOf, type Port, servicesOf } from './ports.ts'
import { jobLabelsOf, modeOf, pictureOfLabels, policiesOf, warnOfRole } from './service.ts'

export const podDialect: Dialect<Pod> = {
  kind: 'pod',
  translate,
  picture,
  ofNative(job) {
    const read = check(podSchema, { ...picture(job), id: `/${job.id}` })
    return read.ok ? read.value : fromJson(asJson(picture(job)))
  },
  scaled: (pod, instances) => ({ ...pod, scaling: { ...pod.scaling, instances } }),
  urisOf: ({ containers }) =>
    containers.flatMap(({ artifacts }) => artifacts.map(({ uri }) => uri)),
}

function translate(pod: Pod, around: Surroundings, notes: Notes): object {
  const { backoff, upgrade, placement, ...scheduling } = pod.scheduling
  warnOfRole(pod.role, around.id, notes)
  const hasImages = pod.containers.every(({ image }) => image !== undefined)
  const mode = modeOf(pod.networks, hasImages, notes)
  const ports = pod.containers.map((each, i) => portsOf(each, i, mode === 'host'))
  const volumes = pod.volumes.flatMap(({ name, host, secret, persistent }, i) => {
    if (persistent) return keptVolume(toName(name), persistent, `volumes[${i}]`, notes)
    return (host ?? secret) ? [] : ephemeralVolume(toName(name))
  })
  const policies = {
    ...{ ...scheduling, instances: pod.scaling.instances, upgradeStrategy: upgrade },
    ...{ backoffSeconds: backoff.backoff, backoffFactor: backoff.backoffFactor },
    maxLaunchDelaySeconds: backoff.maxLaunchDelay,
  }
  const pathOf = (field: string) => `scheduling.${field.replace(/^backoff/, 'backoff.backoff')}`
  const rows = placement.constraints.map((each) => [each.fieldName, each.operator, each.value])
  const roles = 'scheduling.placement.acceptedResourceRoles'
  const constraints = [
    ...constraintsOf(rows, 'scheduling.placement.constraints', around, notes),
    ...constraintsOfRoles(placement.acceptedResourceRoles, roles, notes),
  ]
  const hasVolumes = pod.volumes.some((each) => each.persistent)
  return {
    ...{ id: around.id, type: 'service', labels: jobLabelsOf(pod.labels, 'pod', notes) },
    ...policiesOf(policies, { hasVolumes, constraints }, pathOf, notes),
    tasks: pod.containers.map((container, i) => {
      const task = taskOf(programOf(pod, i, mode === 'host', notes), fetchingIn(around), notes)
      const env = { ...variablesOf(pod, container, ports.flat()), ...task.env }
      const checks = checksOf(container, `containers[${i}].healthCheck`, notes)
      const mayFinish = pod.containers.length > 1 || undefined
      return { ...task, env, checks, mayFinish, ports: jobPortsOf(ports[i]!, notes) }
    }),
    services: servicesOf(around.id, ports.flat(), notes),
    ...{ volumes: unlessEmpty(volumes), slotAddresses: mode === 'container' || undefined },
  }
}

function programOf(pod: Pod, i: number, isOnHost: boolean, notes: Notes): Program {
  const container = pod.containers[i]!
  const { exec, image } = container
  const own = `containers[${i}].`
  const mounts = container.volumeMounts.flatMap(({ name, mountPath, readOnly }, k): Mount[] => {
    const at = { path: `${own}volumeMounts[${k}]`, target: mountPath, readOnly }
    const volume = pod.volumes.find((each) => each.name === name)
    if (volume === undefined) return notes.refuse(at.path, `The pod has no volume ${name}.`) ?? []
    const { host: hostPath, secret } = volume
    return [(hostPath ?? secret) ? { ...at, hostPath, secret } : { ...at, volume: toName(name) }]
  })
  const paths = {
    ...{ command: `${own}exec`, image: `${own}image`, own },
    ...{ env: `${own}environment`, fetch: `${own}artifacts` },
  }
  return {
    ...{ name: toName(container.name), paths, mounts, network: isOnHost ? 'host' : 'group' },
    ...{ cmd: exec?.command.shell, args: exec?.command.argv, fetch: container.artifacts },
    overridesEntrypoint: exec?.overrideEntrypoint,
    image: image && { ...image, image: image.id, forcePullImage: image.forcePull },
    isOfMesos: true,
    ...{ resources: container.resources, limits: container.resourceLimits },
    ...{ env: { ...pod.environment, ...container.environment }, secrets: pod.secrets },
    ...{ user: container.user ?? pod.user, tty: container.tty, linuxInfo: container.linuxInfo },
    graceSeconds: container.lifecycle?.killGracePeriodSeconds,
  }
}

function portsOf({ endpoints }: PodContainer, i: number, isOnHost: boolean): Port[] {
  return endpoints.map(({ name, hostPort = 0, containerPort = 0, protocol, labels }, k) => ({
    ...{ path: `containers[${i}].endpoints[${k}]`, name: toName(name), labels, service: 0 },
    host: hostPort,
    container: isOnHost ? 0 : containerPort,
    protocols: transportsOf(protocol),
  }))
}

/** An endpoint may name a protocol such as `http`. */
function transportsOf(protocols: readonly string[]): string[] {
  return [...new Set(protocols.map((each) => (each.toLowerCase() === 'udp' ? 'udp' : 'tcp')))]
}

function checksOf({ healthCheck, endpoints }: PodContainer, path: string, notes: Notes): object[] {
  if (healthCheck === undefined) return []
  const { http, tcp, exec, ...times } = healthCheck
  if ([http, tcp, exec].filter(Boolean).length !== 1)
    return notes.refuse(path, 'Give one of http, tcp and exec.') ?? []
  if (exec)
    return [
      checkOf('COMMAND', { command: inShell(exec.command.shell) ?? exec.command.argv }, times),
    ]
  const { endpoint } = (http ?? tcp)!
  if (!endpoints.some(({ name }) => name === endpoint))
    notes.refuse(path, `The container has no endpoint ${endpoint}.`)
  const asked = { ...times, ...(http?.path && { path: http.path }) }
  return [checkOf(http ? `MESOS_${http.scheme}` : 'MESOS_TCP', { port: toName(endpoint) }, asked)]
}

function variablesOf({ id }: Pod, { name }: PodContainer, ports: readonly Port[]) {
  const endpoints = ports.flatMap((port) => {
    const [key, number] = [
      port.name.toUpperCase().replace(/\W/g, '_'),
      `{starling.port.${port.name}}`,
    ]
    const inside = port.container > 0 ? [[`EP_CONTAINER_${key}`, `${port.container}`]] : []
    return [[`ENDPOINT_${key}`, number], [`EP_HOST_${key}`, number], ...inside]
  })
  return {
    ...{ MARATHON_APP_ID: id, MARATHON_CONTAINER_ID: name },
    MESOS_TASK_ID: '{starling.allocation}',
    ...Object.fromEntries(endpoints),
  }
}

function picture(job: JobSpec): Partial<Pod> {
  const secrets = Object.assign({}, ...job.tasks.map((task) => pictureOfTask(task, job).secrets))
  const containers = job.tasks.map((task) => containerOf(task, job))
  const scaling = { kind: 'fixed', instances: job.count }
  return fromJson(asJson({ labels: pictureOfLabels(job), secrets, containers, scaling }))
}

/** The lists are empty, so that a task that was added from another side is a whole container. */
function containerOf(task: TaskSpec, job: JobSpec) {
  const { cmd, args, docker, env, user, cpus, mem, disk, gpus } = pictureOfTask(task, job)
  return {
    ...{ name: task.name, resources: { cpus, mem, disk, gpus }, environment: env, user },
    exec: (cmd ?? args) && { command: { shell: cmd, argv: args } },
    image: docker && { kind: 'DOCKER', id: docker.image, forcePull: docker.forcePullImage },
    ...{ endpoints: [], volumeMounts: [], artifacts: [], labels: {} },
  }
}
