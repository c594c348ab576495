/** The workloads that keep pods running: Deployments, StatefulSets, DaemonSets and ReplicationControllers. */

import { millisOf } from '../../../../protocol/base/id.ts'
import { revisionAnnotation } from '../objects/generation.ts'
import { condition, type Fields, type KubeObject, timeOf, withMetadata } from '../objects/object.ts'
import { instancesOf } from '../store/instances.ts'
import { hashOf } from '../store/marks.ts'
import type { State } from '../store/state.ts'
import { unservedNodes } from '../store/system-nodes.ts'
import { revisionsOf, type Workload } from '../store/workloads.ts'
import { age, containers, labelsText, replicaColumns, selector } from './columns.ts'
import type { Column, Resource } from './resource.ts'
import { leaveReplicaSet } from './revisions.ts'
import {
  countPods,
  countUpdated,
  type HeldWorkload,
  observedBy,
  replicaStatus,
  workloadKind,
} from './workload-kind.ts'

const ready: Column = ['Ready', ({ spec, status }) => `${status.readyReplicas}/${spec.replicas}`]
const plainDeployments = workloadKind('apps/v1', 'Deployment', 'deployments', deploymentStatus)

export const deployments: Resource = {
  ...plainDeployments,
  shortNames: ['deploy'],
  columns: [
    ready,
    ['Up-to-date', ({ status }) => status.updatedReplicas],
    ['Available', ({ status }) => status.availableReplicas],
    ...[age, ...containers, selector],
  ],
  remove: (state, held, how) =>
    how.isOrphaning
      ? leaveReplicaSet(state, (held as HeldWorkload).workload)
      : plainDeployments.remove(state, held, how),
  asAnswered: (object, before) =>
    withRevision(object, before.metadata.annotations![revisionAnnotation]!),
  objectsAt: (state, stem) =>
    plainDeployments.objectsAt(state, stem).map((held) => {
      const number = String(revisionsOf(state, held.workload).at(-1)!.number)
      return { ...held, object: withRevision(held.object, number) }
    }),
}

function withRevision(object: KubeObject, number: string): KubeObject {
  return withMetadata(object, {
    annotations: { ...object.metadata.annotations, [revisionAnnotation]: number },
  })
}

function deploymentStatus(workload: Workload, state: State): Fields {
  const { job, object, written } = workload
  const counts = countPods(state, workload)
  const updatedReplicas = countUpdated(state, workload)
  const missing = job.count - counts.availableReplicas
  const isAvailable = missing <= mayBeMissing(object.spec)
  const isDone = missing <= 0 && updatedReplicas === counts.replicas
  const at = timeOf(written)
  const available = isAvailable
    ? { reason: 'MinimumReplicasAvailable', message: 'Deployment has minimum availability.' }
    : {
        reason: 'MinimumReplicasUnavailable',
        message: 'Deployment does not have minimum availability.',
      }
  const conditions = [
    condition('Available', isAvailable, at, available),
    condition('Progressing', true, at, progressOf(workload, isDone, isOverdue(state, workload))),
  ].map((each) => ({ ...each, lastUpdateTime: at }))
  const unavailable = missing > 0 && { unavailableReplicas: missing }
  return { ...observedBy(workload), ...counts, updatedReplicas, ...unavailable, conditions }
}

function mayBeMissing({ replicas, strategy }: Fields): number {
  const allowed = strategy?.rollingUpdate?.maxUnavailable ?? 0
  return typeof allowed === 'number'
    ? allowed
    : Math.floor((replicas * Number.parseInt(allowed, 10)) / 100)
}

/**
 * The core never gives up a job that has not been healthy yet. A client that waits for it has to be told all the same.
 */
function isOverdue(state: State, workload: Workload): boolean {
  const { job, object, written } = workload
  if (job.deployment?.state !== 'running') return false
  const progress = instancesOf(state, workload).filter(
    ({ allocation }) => allocation?.isCurrent && allocation.body.healthy,
  )
  const last = progress.reduce((latest, { changed }) => Math.max(latest, changed), written)
  return state.now > millisOf(last) + 1000 * object.spec.progressDeadlineSeconds
}

/** `kubectl rollout status` ends with an error only for the reason `ProgressDeadlineExceeded`. */
function progressOf({ job, object }: Workload, isDone: boolean, isLate: boolean): Fields {
  const { state, reason } = job.deployment ?? {}
  const set = `ReplicaSet "${object.metadata.name}-${hashOf(job.spec)}"`
  if (object.spec.paused)
    return { status: 'Unknown', reason: 'DeploymentPaused', message: 'Deployment is paused' }
  if (isDone)
    return { reason: 'NewReplicaSetAvailable', message: `${set} has successfully progressed.` }
  const message = reason ?? job.trouble ?? `${set} has timed out progressing.`
  if (isLate || state === 'failed' || state === 'reverted')
    return { status: 'False', reason: 'ProgressDeadlineExceeded', message }
  return { reason: 'ReplicaSetUpdated', message: `${set} is progressing.` }
}

export const statefulSets: Resource = {
  ...workloadKind('apps/v1', 'StatefulSet', 'statefulsets', (workload, state) => {
    const counts = countPods(state, workload)
    const updatedReplicas = countUpdated(state, workload)
    const names = revisionsOf(state, workload).map(
      ({ hash }) => `${workload.object.metadata.name}-${hash}`,
    )
    const isDone = updatedReplicas === counts.replicas
    return {
      ...{ ...observedBy(workload), ...counts, updatedReplicas },
      currentReplicas: isDone ? updatedReplicas : counts.replicas - updatedReplicas,
      currentRevision: isDone ? names.at(-1) : (names.at(-2) ?? ''),
      updateRevision: names.at(-1),
    }
  }),
  shortNames: ['sts'],
  columns: [ready, age, ...containers],
}

export const daemonSets: Resource = {
  ...workloadKind('apps/v1', 'DaemonSet', 'daemonsets', (workload, state) => {
    const { job } = workload
    const { replicas, readyReplicas, availableReplicas } = countPods(state, workload)
    const pending = instancesOf(state, workload).filter(({ allocation }) => !allocation).length
    const desired = Math.max(job.count, job.live + unservedNodes(state, job).length)
    return {
      ...observedBy(workload),
      desiredNumberScheduled: desired,
      currentNumberScheduled: replicas - pending,
      numberReady: readyReplicas,
      numberAvailable: availableReplicas,
      ...(desired > availableReplicas && { numberUnavailable: desired - availableReplicas }),
      numberMisscheduled: 0,
      updatedNumberScheduled: Math.max(0, countUpdated(state, workload) - pending),
    }
  }),
  shortNames: ['ds'],
  columns: [
    ['Desired', ({ status }) => status.desiredNumberScheduled],
    ['Current', ({ status }) => status.currentNumberScheduled],
    ['Ready', ({ status }) => status.numberReady],
    ['Up-to-date', ({ status }) => status.updatedNumberScheduled],
    ['Available', ({ status }) => status.numberAvailable],
    ['Node Selector', ({ spec }) => labelsText(spec.template.spec.nodeSelector)],
    ...[age, ...containers, selector],
  ],
}

export const replicationControllers: Resource = {
  ...workloadKind('v1', 'ReplicationController', 'replicationcontrollers', replicaStatus),
  shortNames: ['rc'],
  columns: [...replicaColumns, ['Selector', ({ spec }) => labelsText(spec.selector), 'wide']],
}
