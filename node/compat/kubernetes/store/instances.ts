/**
 * Which pods there are. A pod is an allocation, or a slot that waits for one. What clients write to such a pod, such as
 * a label, is a note beside it: a document that is deleted when the allocation is forgotten.
 */

import { hex32 } from '../../../../protocol/base/hash.ts'
import {
  type AllocationId,
  type JobId,
  type MemberId,
  type Stamp,
  stampAt,
} from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { isEnded, isProven } from '../../../../protocol/records/allocation.ts'
import { hasOnlyRuns, type JobSpec } from '../../../../protocol/records/job/job.ts'
import { allocationIdOf, jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { uidOf } from '../../shared/uid.ts'
import { keyOf, type Named } from '../objects/object.ts'
import { jobIdOf, podNameOf, workloadKinds } from '../translate/names.ts'
import { type Content, documentOf } from './documents.ts'
import { originOf } from './marks.ts'
import { runsAt } from './runs.ts'
import { lastPartOf, namespaceOf, type Scope, type State } from './state.ts'
import { jobStems, type Stems, sortedStems, stemOfJob } from './stems.ts'
import { unservedNodes } from './system-nodes.ts'
import { bornOf, type Workload, workloadsAt } from './workloads.ts'

export interface Instance extends Named {
  readonly uid: string
  /** It is undefined if the job has been stopped. */
  readonly owner: Workload | undefined
  /** The version of the job that it runs. */
  readonly job: JobSpec
  readonly slot: number
  /** It is undefined while the slot waits. */
  readonly allocation: AllocationView | undefined
  /** Why the pod of a DaemonSet waits for its node. */
  readonly reason?: string
  /** Its node is unreachable, and the job no longer counts on it. */
  readonly isGivenUp?: boolean
  readonly note: Content | undefined
  readonly created: Stamp
  /** When a client last wrote it, and when anything about it last changed. */
  readonly written: Stamp
  readonly changed: Stamp
}

/** A slot is placed within milliseconds as a rule. It gets a pod of its own only if it has waited this long. */
export const patienceMs = 2000
/** A job shows at most this many waiting slots: 1,000 × 2 KiB of JSON. */
const waitingShown = 1000

/** Stopped jobs have pods while those end. */
export function podStems(state: State, scope: Scope): Stems[] {
  return [jobStems(state, scope), sortedStems(state.view.stoppedJobIds().map(stemOfJob), scope)]
}

export function instancesAt(state: State, stem: Named): Instance[] {
  const runs = runsAt(state, stem).filter(({ isHidden }) => !isHidden)
  const owners = [...workloadsAt(state, stem, (spec) => mayHavePods(state, spec)), ...runs]
  return [...owners.flatMap((owner) => podsOf(state, owner)), ...orphansAt(state, stem)]
}

/** Returns undefined if the allocation is not shown as a pod. */
export function podOfAllocation(state: State, id: AllocationId): Instance | undefined {
  const job = state.view.allocation(id)?.body.job
  if (job === undefined) return undefined
  const pods = state.once(`pods by allocation ${job}`, () =>
    Map.groupBy(instancesAt(state, stemOfJob(job)), (each) => each.allocation?.body.id),
  )
  return pods.get(id)?.[0]
}

function mayHavePods(state: State, { id }: JobSpec): boolean {
  const isWanted = state.view.specs(id)!.count > 0 || state.documents.has(id)
  return isWanted || allocationsOf(state, id).length > 0
}

/**
 * Adds the pods on unreachable nodes. They may still run, so clients must be able to relabel or delete them. Such a pod
 * keeps its name from a slot that waits, but not from its replacement.
 */
function podsOf(state: State, owner: Workload): Instance[] {
  const counted = instancesOf(state, owner)
  const unreachable = unreachableOf(state, owner)
  if (unreachable.length === 0) return counted
  const placed = counted.filter(({ allocation }) => allocation !== undefined)
  return distinct([...placed, ...unreachable, ...counted])
}

function unreachableOf(state: State, owner: Workload): Instance[] {
  const { id, spec, count } = owner.job
  const all = allocationsOf(state, id)
  const lost = all.filter((each) => each.state === 'lost' && mayReturn(state, each.member))
  if (lost.length === 0) return []
  const born = bornOf(state, id)
  const bySlot = Map.groupBy(all, ({ body }) => body.slot)
  return lost.flatMap((allocation) => {
    const { slot, createdStamp, state: lastState } = allocation.body
    const pod = createdStamp > born ? instanceOf(state, owner, allocation) : undefined
    if (pod === undefined || pod.note?.isHidden) return []
    const next = bySlot.get(slot)!.find(({ body }) => body.createdStamp > createdStamp)
    if (next !== undefined && nameOf(pod.job, next.body).name === pod.name) return []
    const isSurplus = spec.type !== 'system' && slot >= count
    const scaled = isSurplus ? state.stampOfJob(id) : 0
    const changed = Math.max(pod.changed, next?.body.createdStamp ?? 0, scaled)
    return [
      { ...pod, changed, isGivenUp: next !== undefined || isSurplus || lastState === 'stopping' },
    ]
  })
}

function mayReturn(state: State, member: MemberId): boolean {
  return state.once(`may return ${member}`, () => {
    const node = state.view.node(member)
    return node?.state === 'down' && !node.isRevoked
  })
}

/** Returns the pods that count for the status of the workload. Those on unreachable nodes do not. */
export function instancesOf(state: State, owner: Workload): Instance[] {
  return state.once(`instances of ${owner.job.id}`, () => {
    if (hasOnlyRuns(owner.job.spec)) return []
    const born = bornOf(state, owner.job.id)
    const placed = allocationsOf(state, owner.job.id).flatMap((each) => {
      const isOfThis = each.body.createdStamp > born
      if (!isOfThis && owner.object.kind === 'Pod') return []
      return instanceOf(state, isOfThis ? owner : undefined, each) ?? []
    })
    const shown = placed.filter(({ note }) => !note?.isHidden)
    const present = shown.filter((each) => !isOver(each))
    const all = [...present, ...endedOf(owner, shown, present)]
    return distinct([...all, ...waitingOf(state, owner, all, placed)])
  })
}

/** The pods of a StatefulSet have the names of their slots. The first of a name keeps it. */
function distinct(instances: readonly Instance[]): Instance[] {
  return [...Map.groupBy(instances, keyOf).values()].map((alike) => alike[0]!)
}

/** Returns the allocations of the job itself, without those of its runs. */
export function allocationsOf(state: State, job: JobId): readonly AllocationView[] {
  return state.once(`allocations ${job}`, () =>
    state.view.allocations({ job }).filter(({ body }) => body.job === job),
  )
}

export function isOver({ allocation }: Pick<Instance, 'allocation'>): boolean {
  return allocation !== undefined && (allocation.state === 'lost' || isEnded(allocation.state))
}

/** A batch keeps the pods that have ended. A service shows the last failure of a slot until it is tried again. */
function endedOf(
  { job }: Workload,
  all: readonly Instance[],
  present: readonly Instance[],
): Instance[] {
  const ended = all.filter((each) => isOver(each) && each.allocation!.isCurrent).toReversed()
  if (job.spec.type === 'batch')
    return ended.filter(({ allocation }) => allocation!.state !== 'lost')
  const taken = new Set(present.map(({ slot }) => slot))
  const last = [...Map.groupBy(ended, ({ slot }) => slot).values()].map((ofSlot) => ofSlot[0]!)
  return last.filter(
    ({ slot, allocation }) =>
      slot < job.count && !taken.has(slot) && allocation!.state === 'failed',
  )
}

/** The allocations of stopped jobs, while they end. The stop is a change of each, so no version goes back. */
function orphansAt(state: State, { namespace, name }: Named): Instance[] {
  const plain = jobIdOf('Deployment', namespace, name)
  const stopped = [plain, ...workloadKinds.map((kind) => `${plain}.${kind.toLowerCase()}`)]
    .filter((id) => state.view.record(kinds.spec.key(id))?.body === null)
    .filter((id) => stemOfJob(id).name === name)
  const ending = stopped
    .flatMap((job) => state.view.allocations({ job }))
    .filter((allocation) => !isOver({ allocation }))
  return ending
    .flatMap((each) => instanceOf(state, undefined, each) ?? [])
    .filter(({ note }) => !note?.isHidden)
    .map((each) => ({
      ...each,
      changed: Math.max(each.changed, state.stampOf(kinds.spec.key(each.job.id))),
    }))
}

/** Returns undefined if nobody knows any more what it ran. */
export function instanceOf(
  state: State,
  owner: Workload | undefined,
  allocation: AllocationView,
): Instance | undefined {
  const { id, slot, hasMoved, createdStamp: created } = allocation.body
  const job = versionOf(state, owner, allocation)
  if (job === undefined) return undefined
  const stamp = state.stampOf(kinds.allocation.key(allocation.member, id))
  const found = withNote(state, owner, job, { id, slot }, hasMoved ? allocation.member : undefined)
  return { ...found, allocation, created, changed: Math.max(stamp, found.written) }
}

function versionOf(state: State, owner: Workload | undefined, { isCurrent, body }: AllocationView) {
  if (owner !== undefined && isCurrent) return owner.job.activeSpec
  const id = jobOfRun(body.job)
  const written = state.once(`history ${id}`, () => state.view.history(id))
  const kept = written.find(({ field, version }) => field === 'spec' && version === body.version)
  const proven = kinds.proven.read(state.view.record(kinds.proven.key(id))?.body ?? null)
  const job = (kept?.value as JobSpec | undefined) ?? proven?.spec
  return job ?? owner?.job.activeSpec ?? state.view.stoppedJob(id)?.spec
}

type Place = Pick<AllocationView['body'], 'id' | 'slot'>

function withNote(
  state: State,
  owner: Workload | undefined,
  job: JobSpec,
  place: Place,
  movedTo?: MemberId,
) {
  const named = nameOf(job, place)
  const origin = originOf(job)
  const uid = origin?.kind === 'Pod' ? uidOn(movedTo, origin.uid) : uidOf(place.id)
  if (owner?.object.kind === 'Pod')
    return { ...named, owner, job, slot: place.slot, uid, note: undefined, written: owner.written }
  const byName = state.documents.get(documentOf('pods', named))
  const isOwn = byName?.content().object.metadata.uid === uid
  const stored = isOwn ? byName : state.documents.get(displacedNoteOf(named, uid))
  const note = stored?.content()
  return { ...named, owner, job, slot: place.slot, uid, note, written: stored?.stamp ?? 0 }
}

/** The document to which a note moves when another pod with the same name gets one. */
export function displacedNoteOf({ namespace, name }: Named, uid: string): string {
  return documentOf('pods', { namespace, name: `${name}.${uid}` })
}

/** A uid never changes its node, so a bare Pod that has moved is another Pod. Applying this twice changes nothing. */
function uidOn(member: MemberId | undefined, uid: string): string {
  return member === undefined ? uid : uid.slice(0, -12) + uidOf(member).slice(-12)
}

export function nameOf(job: JobSpec, place: Place): Named {
  const ofNative = `${lastPartOf(jobOfRun(job.id))}-${place.slot}-${place.id.slice(-8)}`
  return { namespace: namespaceOf(job.id), name: podNameOf(job, place) ?? ofNative }
}

/** Stands for the allocation that the slot does not have yet. */
export function waitingPlace(job: JobId, slot: number): Place {
  return { id: allocationIdOf(job, slot, hex32(slot)), slot }
}

function waitingOf(
  state: State,
  owner: Workload,
  shown: readonly Instance[],
  all: readonly Instance[],
): Instance[] {
  const { job, object } = owner
  if (object.kind === 'Pod') return shown.length > 0 ? [] : waitingIn(state, owner, 0, [])
  if (job.spec.type === 'system')
    return unservedNodes(state, job)
      .slice(0, waitingShown)
      .flatMap(({ slot, reason }) =>
        waitingIn(state, owner, slot, []).map((pod) => ({ ...pod, reason })),
      )
  if (job.waiting === 0) return successorOf(state, owner, shown)
  const isBatch = job.spec.type === 'batch'
  const holding = shown.filter(
    ({ allocation }) => allocation!.state !== (isBatch ? 'failed' : 'stopping'),
  )
  const taken = new Set(holding.map(({ slot }) => slot))
  const free = [...Array(job.count).keys()].filter((slot) => !taken.has(slot))
  const room = Math.min(
    waitingShown,
    (job.spec.batch?.parallelism ?? job.count) - job.live,
    job.waiting,
  )
  const bySlot = Map.groupBy(all, ({ slot }) => slot)
  return free
    .slice(0, Math.max(0, room))
    .flatMap((slot) => waitingIn(state, owner, slot, bySlot.get(slot) ?? []))
}

/** A roll-out that starts the new pod first may find no room for it, while all slots have their old pods. */
function successorOf(state: State, owner: Workload, shown: readonly Instance[]): Instance[] {
  const { deployment, activeSpec } = owner.job
  const isStuck = deployment?.state === 'running' || deployment?.state === 'failed'
  const [updated, old] = [true, false].map((isCurrent) =>
    shown.filter(({ allocation }) => allocation!.isCurrent === isCurrent),
  )
  const isUnderWay =
    shown.some(({ allocation }) => allocation!.state === 'stopping') ||
    updated!.some(({ allocation }) => !isProven(allocation!.body))
  const next = old!.find(({ slot }) => !updated!.some((each) => each.slot === slot))
  if (!isStuck || isUnderWay || next === undefined || activeSpec.update.order !== 'start-first')
    return []
  const latest = updated!.toSorted((a, b) => a.changed - b.changed)
  return waitingIn(state, owner, next.slot, latest)
}

/** The slot waits since the last of `earlier` has changed. While that one stops, it is certain that it does. */
function waitingIn(
  state: State,
  owner: Workload,
  slot: number,
  earlier: readonly Instance[],
): Instance[] {
  const { job, object } = owner
  const found = withNote(state, owner, job.activeSpec, waitingPlace(job.id, slot))
  // A pod that waits cannot be stopped. Whoever deletes it gets another one, which waits under the same name.
  const isDeleted = found.note?.object.metadata.deletionTimestamp !== undefined
  const wanted = job.spec.run === undefined ? state.stampOfJob(job.id) : owner.written
  const created = Math.max(wanted, earlier.at(-1)?.changed ?? 0, isDeleted ? found.written : 0)
  const isCertain = object.kind === 'Pod' || earlier.at(-1)?.allocation?.state === 'stopping'
  const shownAt = isCertain ? created : created + stampAt(patienceMs)
  if (!isCertain && state.stamp < shownAt) return []
  const renewed = isDeleted && { note: undefined, uid: uidOf(`${found.uid} ${found.written}`) }
  return [
    {
      ...found,
      ...renewed,
      allocation: undefined,
      created,
      changed: Math.max(found.written, shownAt),
    },
  ]
}
