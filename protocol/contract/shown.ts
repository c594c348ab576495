/**
 * What clients are shown of nodes, jobs, allocations and events: names beside ids, and no field that is null. The API
 * of an agent answers with it, and the simulator writes the same into the timeline of a run.
 */

import { millisOf } from '../base/id.ts'
import {
  failingCheckOf,
  isProven,
  stageOf,
  type TaskStatus,
  troubleOf,
} from '../records/allocation.ts'
import { readReason } from '../records/cause.ts'
import { awaitedBy } from '../records/job/dependencies.ts'
import { isKind, wholeGpu } from '../records/job/device-amounts.ts'
import { slotResources } from '../records/job/job.ts'
import { gpuMilliOf, noResources, type Resources, withDevices } from '../records/job/resources.ts'
import { shownStopReason } from '../records/shown-reason.ts'
import { isAboutNode } from './conflict.ts'
import type { Notification } from './effect.ts'
import type {
  AllocationView,
  ClusterView,
  DeploymentView,
  JobView,
  NodeView,
  QuarantineView,
  RunView,
} from './view.ts'

type NameOf = (member: string) => string

/** Shares count as fractions of a GPU, and `devices` has only the kinds that people know. */
export function shownResources(resources: Resources): Resources {
  if (resources.devices === undefined) return resources
  const kinds = Object.entries(resources.devices).filter(([key]) => isKind(key))
  const amounts = { ...resources, gpu: gpuMilliOf(resources) / wholeGpu }
  return withDevices(amounts, kinds.length > 0 ? Object.fromEntries(kinds) : undefined)
}

/** The record of a node arrives a moment after the node. Until then, what it would tell is empty or zero. */
export function shownNode({
  id,
  state,
  incarnation,
  draining,
  cordoned,
  drainUntil,
  instances,
  body,
  committed,
  used,
  clockAheadMs,
  votes,
  isRevoked,
}: NodeView) {
  return {
    id,
    name: body?.name ?? id,
    state,
    incarnation,
    draining,
    cordoned,
    ...(drainUntil !== undefined && { drainUntil }),
    instances,
    address: body?.host ?? '',
    addresses: body?.addresses ?? [],
    ...(body?.relays && { relays: body.relays }),
    labels: body?.labels ?? {},
    runtimes: body?.runtimes ?? [],
    troubles: body?.troubles ?? [],
    ...(body?.conditions && { conditions: body.conditions }),
    ...(body?.bindHost !== undefined && { bindAddress: body.bindHost }),
    ...(body?.policy && { policy: body.policy }),
    ...(clockAheadMs !== 0 && { clockAheadMs }),
    ...(votes && { votes }),
    ...(isRevoked && { revoked: true }),
    keys: body?.keys ?? [],
    capacity: withDevices(body?.capacity ?? noResources, body?.devices),
    ...(body?.realCpu !== undefined && { realCpu: body.realCpu }),
    committed: shownResources(committed),
    used,
    version: body?.version ?? '',
    ...(body?.commit !== undefined && { commit: body.commit }),
    ...(body?.platform !== undefined && { platform: body.platform }),
    ...(body && body.awayUntil !== null && { awayUntil: body.awayUntil }),
  }
}

/** All that a list of jobs shows. The specs of 1,000 jobs are megabytes. */
export function shownJob(job: JobView, nameOf: NameOf) {
  const { id, version, count, state, live, running, healthy, comingUp, proven, waiting } = job
  const { complete, failed, reason, trouble, troubled, spec } = job
  const counts = { live, running, healthy, comingUp, proven, waiting, complete, failed, troubled }
  const deployment = job.deployment && shownDeployment(job.deployment, nameOf)
  const schedule = shownSchedule(job, nameOf)
  const explained = {
    ...(reason && { reason }),
    ...(job.cause && { cause: job.cause }),
    ...(trouble && { trouble }),
    ...(job.handoff && { handoff: job.handoff }),
    ...(job.alert && { alert: job.alert }),
    ...(job.images && { images: job.images }),
    ...(job.mixedImages && { mixedImages: job.mixedImages }),
    ...(deployment && { deployment }),
    ...(job.quarantine && { quarantine: shownQuarantine(job.quarantine, nameOf) }),
  }
  const awaits = awaitedBy(spec)
  return {
    id,
    type: spec.type,
    count,
    version,
    state,
    ...counts,
    ...explained,
    ...(schedule && { schedule }),
    ...(spec.autoscale && { autoscale: { min: spec.autoscale.min, max: spec.autoscale.max } }),
    ...(spec.run && { runOf: spec.run.job }),
    ...(awaits.length > 0 && { awaits }),
    priority: spec.priority,
    labels: spec.labels,
    services: spec.services.map(({ name }) => name),
    checked: spec.tasks.some(({ checks }) => checks.length > 0),
    resources: shownResources(slotResources(spec)),
  }
}

function shownQuarantine({ reason, members, retryAt }: QuarantineView, nameOf: NameOf) {
  return { reason, nodes: members.map(nameOf), ...(retryAt !== undefined && { retryAt }) }
}

export function shownDeployment(deployment: DeploymentView, nameOf: NameOf) {
  const { job, version, state, reason, cause, runs, submittedBy, submittedAt } = deployment
  const more = {
    ...(reason !== undefined && { reason }),
    ...(cause && { cause }),
    ...(runs !== undefined && { runs }),
  }
  const taken = { node: nameOf(submittedBy), nodeId: submittedBy, at: submittedAt }
  return { job, version, state, ...more, ...taken }
}

export function shownSchedule(
  { spec, schedule }: Pick<JobView, 'spec' | 'schedule'>,
  nameOf: NameOf,
) {
  if (schedule === undefined) return undefined
  const { nextAt, active, last, lastSuccessAt } = schedule
  const { cron, every, timezone, after } = spec.schedule ?? {}
  return {
    ...(nextAt !== undefined && { nextAt }),
    ...(cron && { cron }),
    ...(every && { every }),
    ...(timezone && { timezone }),
    ...(after && { after }),
    active,
    ...(last !== undefined && { last: shownRun(last, nameOf) }),
    ...(lastSuccessAt !== undefined && { lastSuccessAt }),
  }
}

export function shownRun(run: RunView, nameOf: NameOf) {
  const { id, begunAt, scheduledAt, state, startedAt, endedAt, member, reason, isDoubled } = run
  return {
    id,
    begunAt,
    ...(scheduledAt !== undefined && { scheduledAt }),
    state,
    ...(startedAt !== undefined && { startedAt }),
    ...(endedAt !== undefined && { endedAt }),
    ...(member !== undefined && { node: nameOf(member), nodeId: member }),
    ...(reason !== undefined && { reason }),
    ...(run.cause && { cause: run.cause }),
    doubled: isDoubled,
  }
}

export function shownAllocation(
  { member, isCurrent, isComingUp, state, body }: AllocationView,
  view: ClusterView,
  nameOf: NameOf,
  address?: string,
) {
  const [trouble, stage] = state === 'lost' ? [] : [troubleOf(body), stageOf(body)]
  const cause = shownStopReason(body)
  return {
    id: body.id,
    job: body.job,
    slot: body.slot,
    node: nameOf(member),
    nodeId: member,
    host: view.hostOf({ member, body }) ?? null,
    ...(body.address !== undefined && { meshAddress: body.address }),
    ...(address !== undefined && { address }),
    version: body.version,
    current: isCurrent,
    state,
    healthy: body.healthy && state !== 'lost',
    ...(body.isStandby && { standby: true }),
    comingUp: isComingUp && state !== 'lost',
    proven: isProven(body) && state !== 'lost',
    resources: shownResources(body.resources),
    ports: body.ports,
    tasks: body.tasks.map(shownTask),
    createdAt: millisOf(body.createdStamp),
    ...(body.runningSince !== null && { runningSince: body.runningSince }),
    failures: body.failures,
    ...(body.preemptedFor && { preemptedFor: body.preemptedFor.job }),
    ...(cause && { reason: body.reason!, cause }),
    ...(trouble !== undefined && { trouble }),
    ...(stage !== undefined && { stage }),
    ...(body.handoff && { handoff: body.handoff }),
  }
}

/** Fields that are null are left out. */
function shownTask(task: TaskStatus) {
  const { name, state, restarts, startedAt, pid, containerId, exitCode, role } = task
  const cause = readReason('task', task)
  const failingCheckCause = failingCheckOf(task)
  return {
    name,
    ...(role !== undefined && { role }),
    state,
    ...(pid !== null && { pid }),
    ...(containerId !== null && { containerId }),
    ...(task.image !== undefined && { image: task.image }),
    ...(exitCode !== null && { exitCode }),
    restarts,
    ...(startedAt !== null && { startedAt }),
    ...(cause && { reason: cause.message, cause }),
    ...(failingCheckCause && { failingCheck: failingCheckCause.message, failingCheckCause }),
    ...(task.conditions && { conditions: task.conditions }),
    ...(task.result !== undefined && { result: task.result }),
  }
}

/** The event with the name and the id of a node in place of its member, as everywhere in the API. */
export function shownEvent(
  notification: Notification,
  nameOf: NameOf,
): { type: string; [field: string]: unknown } {
  const { type } = notification
  if (type === 'member-changed') {
    const { update, previous } = notification
    const { member, incarnation, state } = update
    return { type, node: nameOf(member), nodeId: member, state, previous, incarnation }
  }
  if (type === 'write-lost') {
    const { member, winner, ...rest } = notification
    const nodes = { node: nameOf(member), nodeId: member }
    const name = isAboutNode(rest) ? nameOf(rest.name) : rest.name
    return { ...rest, name, ...nodes, winnerNode: nameOf(winner), winnerNodeId: winner }
  }
  if ('member' in notification) {
    const { member, ...rest } = notification
    return { ...rest, node: nameOf(member), nodeId: member }
  }
  if (type === 'message-rejected') {
    const { from, reason, detail } = notification.rejection
    return { type, node: nameOf(from), nodeId: from, reason, detail }
  }
  return { ...notification }
}
