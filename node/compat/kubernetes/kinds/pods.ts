/** Pods: the allocations of all jobs, and the jobs that were written as a Pod. */

import type { Millis } from '../../../../protocol/base/id.ts'
import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { isEqual } from '../../shared/json.ts'
import { uidOf } from '../../shared/uid.ts'
import {
  type Fields,
  type KubeObject,
  keyOf,
  type Labels,
  type Named,
  ownedBy,
  timeAt,
  timeOf,
  withMetadata,
  without,
} from '../objects/object.ts'
import { invalid } from '../objects/refusals.ts'
import { selects } from '../objects/selectors.ts'
import { documentOf } from '../store/documents.ts'
import {
  allocationsOf,
  displacedNoteOf,
  type Instance,
  instanceOf,
  instancesAt,
  isOver,
  podStems,
  waitingPlace,
} from '../store/instances.ts'
import { hashOf } from '../store/marks.ts'
import { initialLabels, templateOfPod } from '../store/pod-labels.ts'
import { routeDeletedPod, routePod } from '../store/pod-routing.ts'
import { readinessStamp } from '../store/readiness.ts'
import type { State } from '../store/state.ts'
import { possibleStems } from '../store/stems.ts'
import { type Plan, planWorkload } from '../store/submit.ts'
import { workloadsAt } from '../store/workloads.ts'
import { age, since } from './columns.ts'
import { podStatus } from './pod-status.ts'
import { podsGone } from './pods-gone.ts'
import type { Deletion, Held, Resource } from './resource.ts'

export interface HeldPod extends Held {
  readonly instance: Instance
}

export const pods: Resource = {
  ...{ apiVersion: 'v1', kind: 'Pod', plural: 'pods', shortNames: ['po'], isInAll: true },
  fields: [
    ...['spec.nodeName', 'spec.restartPolicy', 'spec.schedulerName', 'spec.serviceAccountName'],
    ...['spec.hostNetwork', 'status.phase', 'status.podIP', 'status.nominatedNodeName'],
  ],
  columns: [
    ['Ready', readinessOf],
    ['Status', summaryOf],
    ['Restarts', restartsOf],
    age,
    ['IP', ({ status }) => status.podIP ?? '<none>', 'wide'],
    ['Node', ({ spec }) => spec.nodeName ?? '<none>', 'wide'],
    ['Nominated Node', () => '<none>', 'wide'],
    ['Readiness Gates', () => '<none>', 'wide'],
  ],
  source: 'jobs',
  stems: podStems,
  objectsAt: podsAt,
  write: (state, object, held) => write(state, object, held as HeldPod | undefined),
  remove: (state, held, how) => remove(state, held as HeldPod, how),
  gone: podsGone,
  asGone,
}

function asGone(pod: KubeObject): KubeObject {
  const conditions = pod.status.conditions.map((each: Fields) =>
    ['Ready', 'ContainersReady'].includes(each.type) ? { ...each, status: 'False' } : each,
  )
  return { ...pod, status: { ...pod.status, conditions } }
}

export function podsAt(state: State, stem: Named): HeldPod[] {
  return state.once(`pods ${keyOf(stem)}`, () =>
    instancesAt(state, stem).map((each) => heldPod(state, each)),
  )
}

const afterEndMs = 5000

/** `kubectl logs -l` lists pods and then asks for their logs. During a roll-out one of them may go in between. */
export function justEnded(state: State, namespace: string, name: string): HeldPod | undefined {
  const owners = possibleStems({ namespace, name }).flatMap((stem) => workloadsAt(state, stem))
  const ended = owners.flatMap((owner) =>
    allocationsOf(state, owner.job.id).flatMap((each) => instanceOf(state, owner, each) ?? []),
  )
  const found = ended.findLast(
    (each) => each.name === name && each.changed > stampAt(state.now - afterEndMs),
  )
  return found && heldPod(state, found)
}

function heldPod(state: State, instance: Instance): HeldPod {
  const changed = stampOfPod(state, instance)
  const { allocation } = instance
  const isRecorded =
    allocation &&
    changed === state.stampOf(kinds.allocation.key(allocation.member, allocation.body.id))
  return {
    instance,
    object: podOf(state, instance),
    written: instance.written,
    changed,
    isRecorded,
  }
}

export function stampOfPod(state: State, { allocation, changed }: Instance): Stamp {
  return Math.max(changed, allocation ? readinessStamp(state, allocation.member) : 0)
}

export function nodeNameOf(state: State, member: string): string {
  return state.node(member)?.name ?? member
}

export function isTerminating({ allocation, owner, note, isGivenUp }: Instance): boolean {
  if (owner?.object.kind === 'Pod') return false
  const isDeleted = note?.object.metadata.deletionTimestamp !== undefined
  return (
    owner === undefined ||
    isDeleted ||
    isGivenUp === true ||
    (allocation?.state === 'stopping' && !endsByItself(allocation.body))
  )
}

/** When the main tasks of a batch have ended, it stops its other ones. */
function endsByItself({ tasks }: { tasks: readonly Fields[] }): boolean {
  return tasks.every(({ role = 'main', state }) => role !== 'main' || state === 'exited')
}

function podOf(state: State, instance: Instance): KubeObject {
  const { allocation, owner, changed, uid } = instance
  const base =
    owner?.object.kind === 'Pod'
      ? withMetadata(owner.object, { uid })
      : fromTemplate(state, instance)
  const spec = {
    ...base.spec,
    ...(allocation && { nodeName: nodeNameOf(state, allocation.member) }),
  }
  const grace = spec.terminationGracePeriodSeconds
  const deletion = {
    deletionTimestamp: timeOf(changed + stampAt(1000 * grace)),
    deletionGracePeriodSeconds: grace,
  }
  const pod = { ...base, spec, status: podStatus(state, instance, spec) }
  return isTerminating(instance) ? withMetadata(pod, deletion) : pod
}

function fromTemplate(state: State, instance: Instance): KubeObject {
  const { name, namespace, uid, owner, job, note } = instance
  const template = templateOfPod(state, instance)
  const { labels, annotations } = note?.object.metadata.labels
    ? note.object.metadata
    : { ...template.metadata, labels: initialLabels(state, instance) }
  const controller =
    owner?.object.kind === 'Deployment' ? replicaSetOf(owner.object, hashOf(job)) : owner?.object
  const metadata = {
    ...{ name, namespace, uid, creationTimestamp: timeOf(instance.created), labels },
    ...(annotations && { annotations }),
    ...(controller && { ownerReferences: ownedBy(controller) }),
  }
  return { apiVersion: 'v1', kind: 'Pod', metadata, spec: template.spec }
}

/** Returns the ReplicaSet that stands for one revision of a Deployment, with nothing in it but its names. */
export function replicaSetOf(
  { metadata: { name, namespace, uid } }: KubeObject,
  hash: string,
): KubeObject {
  const metadata = { name: `${name}-${hash}`, namespace: namespace!, uid: uidOf(`${uid} ${hash}`) }
  return { apiVersion: 'apps/v1', kind: 'ReplicaSet', metadata }
}

function write(state: State, object: KubeObject, held: HeldPod | undefined): Plan {
  if (held === undefined) return planWorkload(state, object, undefined)
  const { owner } = held.instance
  if (owner?.object.kind === 'Pod') {
    // The node is a part of the wish only if the client has named it at first.
    const spec = owner.object.spec.nodeName ? object.spec : without(object.spec, 'nodeName')
    // A moved pod may return to its first node and uid. But the dependents of a deleted one know it by its present uid.
    const { uid } = (object.metadata.deletionTimestamp ? object : owner.object).metadata
    const plan = planWorkload(state, withMetadata({ ...object, spec }, { uid }), owner)
    if (owner.job.spec.tasks[0]!.docker?.inPlace || isEqual(spec, owner.object.spec)) return plan
    const warning = 'a change of spec restarts all containers of the pod, possibly on another node'
    return { ...plan, warnings: [...(plan.warnings ?? []), warning] }
  }
  const message = 'Forbidden: this pod is an instance of a job. Change its workload instead'
  if (
    ['containers', 'tolerations'].some(
      (field) => !isEqual(object.spec[field] ?? [], held.object.spec[field] ?? []),
    )
  )
    throw invalid(pods, object.metadata.name, [{ path: 'spec', message }])
  // A pod that was given up goes on if its node returns, so only a client's deletion is stored.
  const deletionTimestamp = held.instance.note?.object.metadata.deletionTimestamp
  const note = noteOn(state, held, { ...object.metadata, deletionTimestamp })
  const { labels = {} } = object.metadata
  if (isEqual(labels, held.object.metadata.labels)) return { documents: note }
  const { documents, warnings } = routePod(state, held.instance, labels)
  return {
    documents: [...note, ...documents],
    warnings: [...warnings, ...ownerWarning(held.instance, labels)],
  }
}

/** Kubernetes would release the pod, and start another one in its place. */
function ownerWarning({ owner }: Instance, labels: Labels): string[] {
  const { kind, spec }: Fields = owner?.object ?? {}
  const selector =
    kind === 'ReplicationController' ? { matchLabels: spec.selector } : spec?.selector
  if (selector === undefined || selects(selector, labels)) return []
  return [
    `the pod still belongs to its ${kind}, although the selector no longer matches its labels`,
  ]
}

function noteOn(state: State, { instance, object }: HeldPod, changed: Fields, isHidden = false) {
  const { name, uid, labels = {}, annotations, deletionTimestamp } = changed
  // The note of a slot that waits keeps the uid by which it is found.
  const found =
    instance.allocation || instance.owner?.object.kind === 'Pod'
      ? uid
      : uidOf(waitingPlace(instance.owner!.job.id, instance.slot).id)
  const metadata = { name, uid: found, labels, annotations, deletionTimestamp }
  const note = { object: { apiVersion: 'v1', kind: object.kind, metadata }, isHidden }
  return [
    ...keepEarlierNote(state, instance, found),
    ...state.put(documentOf('pods', instance), note),
  ]
}

/** An earlier pod of this name may return with its node. It must then still be deleted, or have its labels. */
function keepEarlierNote(state: State, instance: Instance, uid: string): DocumentChange[] {
  const note = state.documents.get(documentOf('pods', instance))?.content()
  const earlier = note?.object.metadata.uid
  if (note === undefined || earlier === uid) return []
  const isKnown = allocationsOf(state, instance.job.id).some(
    ({ body }) => uidOf(body.id) === earlier,
  )
  return isKnown ? state.put(displacedNoteOf(instance, earlier), note) : []
}

/** The note makes the pod `Terminating` at once, so the next eviction counts it as gone. */
function remove(state: State, held: HeldPod, { isForced }: Deletion): Plan {
  const { owner, allocation } = held.instance
  const hidden = isForced ? noteOn(state, held, held.object.metadata, true) : []
  const stops = allocation === undefined || isOver(held.instance) ? [] : [allocation.body.id]
  const after = stops.map(
    (id) => ({ type: 'stop-allocation', allocation: id, isKill: isForced }) as const,
  )
  const killing = isForced ? { documents: hidden, after } : { documents: hidden }
  if (owner === undefined) return killing
  if (owner.object.kind === 'Pod')
    return {
      ...killing,
      steps: [{ type: 'delete-job', job: owner.job.id, ifMatch: null, copies: null }],
    }
  const isHidden =
    allocation !== undefined &&
    (isForced || isOver(held.instance) || owner.job.spec.type === 'batch')
  const metadata = { ...held.object.metadata, deletionTimestamp: timeAt(state.now) }
  // It runs until its node has returned and is told to stop it (controllers/returned-pods.ts).
  const unrouted =
    allocation?.state === 'lost' ? routeDeletedPod(state, held.instance).documents : []
  return { documents: [...noteOn(state, held, metadata, isHidden), ...unrouted], after }
}

function statusesIn({ containerStatuses = [] }: Fields): Fields[] {
  return containerStatuses
}

function readinessOf({ spec, status }: KubeObject): string {
  const initial: Fields[] = spec.initContainers ?? []
  const isSidecar = (_: Fields, i: number): boolean => initial[i]?.restartPolicy === 'Always'
  const statuses = [
    ...statusesIn(status),
    ...(status.initContainerStatuses ?? []).filter(isSidecar),
  ]
  const total = spec.containers.length + initial.filter(isSidecar).length
  return `${statuses.filter(({ ready }) => ready).length}/${total}`
}

/** What `kubectl get pods` prints as the status. */
function summaryOf({ metadata, status }: KubeObject): string {
  if (metadata.deletionTimestamp !== undefined) return 'Terminating'
  const reasonOf = ({ state }: Fields) => state.waiting?.reason ?? state.terminated?.reason
  const initial: Fields[] = status.initContainerStatuses ?? []
  const at = status.phase === 'Running' ? -1 : initial.findIndex(({ ready }) => !ready)
  const hindrance = at < 0 ? undefined : reasonOf(initial[at]!)
  if (at >= 0 && status.phase !== 'Succeeded')
    return `Init:${/^(Pod|Container)/.test(hindrance ?? 'Pod') ? `${at}/${initial.length}` : hindrance}`
  const reasons = statusesIn(status).flatMap((each) => reasonOf(each) ?? [])
  return (
    reasons.find((each) => each !== 'Completed' || status.phase === 'Succeeded') ?? status.phase
  )
}

function restartsOf({ status }: KubeObject, now: Millis): string {
  const counted: Fields[] =
    (status.phase === 'Pending' && status.initContainerStatuses) || statusesIn(status)
  const restarted = counted.filter(({ restartCount }) => restartCount > 0)
  const count = restarted.reduce((sum, { restartCount }) => sum + restartCount, 0)
  const last = restarted
    .flatMap(({ state }) => state.running?.startedAt ?? [])
    .sort()
    .at(-1)
  return last === undefined ? String(count) : `${count} (${since(last, now)} ago)`
}
