/** The status of a pod, from the record of its allocation. */
import { millisOf } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { secretNotSet, variableNotSet } from '../../../../protocol/placement/job/documents.ts'
import {
  hasDoneItsWork,
  isEnded,
  type TaskStatus,
} from '../../../../protocol/records/allocation.ts'
import { readReason } from '../../../../protocol/records/cause.ts'
import type { Reason, ReasonCode, ReasonWith } from '../../../../protocol/records/reasons.ts'
import { condition, type Fields, timeAt, timeOf } from '../objects/object.ts'
import { storedClaim } from '../store/claims.ts'
import { type Instance, patienceMs } from '../store/instances.ts'
import type { State } from '../store/state.ts'

const nodeNotReady = { reason: 'NodeNotReady', message: 'the node of the pod is unreachable' }

export function podStatus(state: State, instance: Instance, spec: Fields): Fields {
  const { allocation, job, slot } = instance
  const [created, qosClass] = [timeOf(instance.created), qosOf(spec)]
  if (allocation === undefined) {
    const why = { reason: 'Unschedulable', message: whyItWaits(state, instance) }
    return {
      phase: 'Pending',
      qosClass,
      conditions: [condition('PodScheduled', false, created, why)],
    }
  }
  const { body, member } = allocation
  const hostIP = body.host ?? state.node(member)?.host ?? ''
  const podIP = body.address ?? state.view.slotAddress(job.id, slot) ?? hostIP
  const isNew = body.runningSince === null && state.now < millisOf(instance.created) + patienceMs
  const statusesOf = (containers: Fields[] = []) =>
    containers.map((container) => containerStatus(instance, container, isNew))
  const [initial, main] = [statusesOf(spec.initContainers), statusesOf(spec.containers)]
  const since = body.runningSince === null ? created : timeAt(body.runningSince)
  const isReady = body.healthy && allocation.state === 'running'
  const whyNot = allocation.state === 'lost' ? nodeNotReady : {}
  return {
    ...{ phase: phaseOf(instance, allocation), qosClass, startTime: created },
    ...{ hostIP, hostIPs: [{ ip: hostIP }], podIP, podIPs: [{ ip: podIP }] },
    ...(allocation.state === 'failed' && body.reason !== null && { message: body.reason }),
    conditions: [
      condition(
        'Initialized',
        initial.every(({ ready, started }) => ready || started),
        created,
      ),
      ...['Ready', 'ContainersReady'].map((type) => condition(type, isReady, since, whyNot)),
      condition('PodScheduled', true, created),
    ],
    ...(initial.length > 0 && { initContainerStatuses: initial }),
    containerStatuses: main,
  }
}

function phaseOf({ job }: Instance, { state, body }: AllocationView): string {
  if (job.type === 'batch' && state === 'complete' && body.tasks.every(isNoFailure))
    return 'Succeeded'
  if (job.type === 'batch' && state !== 'lost' && isEnded(state)) return 'Failed'
  const hasRun = body.tasks.some(
    ({ role = 'main', startedAt }) => role === 'main' && startedAt !== null,
  )
  return hasRun ? 'Running' : 'Pending'
}

function isNoFailure(task: TaskStatus): boolean {
  return (task.role ?? 'main') !== 'main' || hasDoneItsWork(task)
}

function qosOf({ containers }: Fields): string {
  const all = (containers as Fields[]).map(({ resources = {} }) => resources)
  if (all.every(({ requests, limits }) => !requests && !limits)) return 'BestEffort'
  const isFixed = ({ requests, limits }: Fields) =>
    ['cpu', 'memory'].every(
      (name) => limits?.[name] && (requests?.[name] ?? limits[name]) === limits[name],
    )
  return all.every(isFixed) ? 'Guaranteed' : 'Burstable'
}

/** That takes a search, and mostly all slots of a job wait for the same. So only the first is asked about. */
export function whyItWaits(state: State, { owner, slot, namespace, reason }: Instance): string {
  if (reason !== undefined) return reason
  return state.once(`why ${owner!.job.id}`, () => {
    const why = state.view.why(owner!.job.id, slot)
    const { cause, candidates = [] } = why?.slots.find((each) => each.slot === slot) ?? {}
    const refusals = [...new Set(candidates.flatMap(({ refusal }) => refusal ?? []))]
    const fitsNowhere =
      refusals.length > 0 ? `it fits on no node (${refusals.slice(0, 3).join('; ')})` : undefined
    const describe = (reason: Reason | undefined) =>
      reason?.code === 'config-missing' ? describeMissing(state, namespace, reason) : undefined
    if (cause !== undefined) return describe(cause) ?? cause.message
    const known = [fitsNowhere, describe(why?.cause) ?? why?.note].filter(Boolean).join(', and ')
    return known || 'it is being placed'
  })
}

/** The core advises to set a variable or a secret, where a user of Kubernetes has to create an object. */
function describeMissing(
  state: State,
  namespace: string,
  { secrets = [], variables = [], more }: ReasonWith<'config-missing'>,
): string {
  // A job waits for a claim by naming a variable that nobody sets.
  const claim = variables.map(objectOf).find((each) => each?.kind === 'persistentvolumeclaim')?.name
  if (claim !== undefined)
    return storedClaim(state, namespace, claim) === undefined
      ? `persistentvolumeclaim "${claim}" not found`
      : `persistentvolumeclaim "${claim}" is used by another workload: ` +
          'after that has ended, use `kubectl rollout restart`'
  const notFound = (name: string) => {
    const object = objectOf(name)
    return object && `${object.kind} "${object.name}" not found`
  }
  const parts = [
    ...secrets.map((name) => notFound(name) ?? secretNotSet(name)),
    ...variables.map((name) => notFound(name) ?? variableNotSet(name)),
  ]
  if (more !== undefined) parts.push(`and ${more} more`)
  return parts.join('; ')
}

/** Returns the object that a secret or variable such as `shop/db.configmap` stands for. */
function objectOf(document: string): { readonly name: string; readonly kind: string } | undefined {
  const match = /(?<![^/])([^/]+)\.(secret|configmap|persistentvolumeclaim)$/.exec(document)
  return match === null ? undefined : { name: match[1]!, kind: match[2]! }
}

function containerStatus(instance: Instance, { name, image = '' }: Fields, isNew: boolean): Fields {
  const { state, body } = instance.allocation!
  const task = body.tasks.find((each) => each.name === name)
  // A start that has failed, as for lack of the image, is no restart in Kubernetes.
  const restartCount = task?.startedAt == null ? 0 : task.restarts
  const about = { name, image: task?.imageName ?? image, imageID: '', restartCount }
  if (task === undefined) return { ...about, ready: false, started: false, state: { waiting: {} } }
  const started = task.state === 'running' && state !== 'lost'
  const isAnotherWrong = body.tasks.some(
    (each) => each !== task && (each.failingCheck || each.state === 'backing-off'),
  )
  const isWell = started && (body.healthy || (isAnotherWrong && task.failingCheck === undefined))
  const now = stateOf(instance, task, isNew)
  return {
    ...{ ...about, started, state: now },
    ready: task.role === 'init' ? hasDoneItsWork(task) : isWell,
    lastState: now.terminated ? {} : lastStateOf(instance, task),
    ...(task.containerId !== null && { containerID: `docker://${task.containerId}` }),
  }
}

function lastStateOf(instance: Instance, task: TaskStatus): Fields {
  if (task.exitCode !== null) return { terminated: endOf(instance, task) }
  if (task.lastExitCode === undefined) return {}
  const end = endOf(instance, { ...task, exitCode: task.lastExitCode, startedAt: null })
  return { terminated: { ...end, message: task.result, finishedAt: timeAt(task.startedAt ?? 0) } }
}

function stateOf(instance: Instance, task: TaskStatus, isNew: boolean): Fields {
  const { state, startedAt, reason: message, exitCode } = task
  if (state === 'running') return { running: { startedAt: timeAt(startedAt ?? 0) } }
  const isTriedAgain =
    instance.job.type !== 'batch' && instance.allocation!.state === 'failed' && message !== null
  if (state === 'exited' && exitCode !== null && !isTriedAgain)
    return { terminated: endOf(instance, task) }
  if (message !== null) return { waiting: { reason: waitingReason(task), message } }
  const isAfterInit = instance.allocation!.body.tasks.some(({ role }) => role === 'init')
  return { waiting: isNew ? {} : { reason: isAfterInit ? 'PodInitializing' : 'ContainerCreating' } }
}

const waitingReasons: { readonly [Code in ReasonCode]?: string } = {
  'image-changed': 'ContainerCreating',
  'image-missing': 'ImagePullBackOff',
  'image-unsigned': 'ImagePullBackOff',
  'registry-unavailable': 'ImagePullBackOff',
  'config-missing': 'CreateContainerConfigError',
  'secret-sealed': 'CreateContainerConfigError',
  'bundle-refused': 'CreateContainerConfigError',
  'memory-missing': 'CreateContainerConfigError',
  'memory-taken': 'CreateContainerConfigError',
}

export function waitingReason(task: TaskStatus): string {
  const code = readReason('task', task)?.code ?? 'unknown'
  if (Object.hasOwn(waitingReasons, code)) return waitingReasons[code]!
  return task.exitCode === null ? 'RunContainerError' : 'CrashLoopBackOff'
}

/** The record does not say when a task has ended, so this is the time of the record. */
function endOf({ changed }: Instance, task: TaskStatus): Fields {
  const { exitCode, startedAt } = task
  const message = task.result ?? task.reason
  const failure = readReason('task', task)?.code === 'out-of-memory' ? 'OOMKilled' : 'Error'
  const reason = exitCode === 0 ? 'Completed' : failure
  const started = startedAt !== null && { startedAt: timeAt(startedAt) }
  return { exitCode, reason, ...(message && { message }), ...started, finishedAt: timeOf(changed) }
}
