/**
 * What the records say about the owners of objects. An owner that is missing may only not have arrived yet. So each
 * deletion leaves a tombstone that is named after the uid, and only that lets the garbage collector act.
 */
import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { jobIdOf, workloadKinds } from '../translate/names.ts'
import type { Stored } from './documents.ts'
import type { State } from './state.ts'

export interface OwnerReference {
  readonly apiVersion: string
  readonly kind: string
  readonly name: string
  readonly uid: string
  readonly blockOwnerDeletion?: boolean
}

/** What has become of the dependents of a deleted object. */
export type Fate = 'deleted' | 'orphaned'

export const orphanFinalizer = 'orphan'
export const foregroundFinalizer = 'foregroundDeletion'

export const ownerTerms = {
  /** It is followed by the uid of an owner. */
  ownedBy: 'owned by ',
  /** It is followed by the id of an owner's job. */
  ownedByJob: 'owned by job ',
  /** It is followed by the uid of the CustomResourceDefinition under which the object was written. */
  definedBy: 'defined by ',
  /** It is followed by the uid of an object that is deleted and has finalizers. */
  finalizing: 'finalizing ',
}

export function ownersOf({ metadata }: KubeObject): OwnerReference[] {
  return metadata.ownerReferences ?? []
}

/** Returns undefined unless the owner is a workload. */
export function jobOfOwner(owner: OwnerReference, namespace: string): string | undefined {
  const isWorkload = workloadKinds.includes(builtInKind(owner))
  return isWorkload ? jobIdOf(owner.kind, namespace, owner.name) : undefined
}

export function termsOfOwners({ object, definition }: Fields, namespace: string): string[] {
  const { uid, deletionTimestamp, finalizers } = object.metadata
  const jobs = ownersOf(object).flatMap((owner) => jobOfOwner(owner, namespace) ?? [])
  return [
    ...ownersOf(object).map((owner) => ownerTerms.ownedBy + owner.uid),
    ...jobs.map((id) => ownerTerms.ownedByJob + id),
    ...(definition ? [ownerTerms.definedBy + definition] : []),
    ...(deletionTimestamp && finalizers ? [ownerTerms.finalizing + uid] : []),
  ]
}

/** The document never exists, so its tombstone expires like any other and leaves nothing behind. */
export function noteFate(uid: string, fate: Fate): DocumentChange {
  return { name: `k8s-${fate}:${uid}`, body: null }
}

export function fateOf(view: ClusterView, uid: string): Fate | undefined {
  const isNoted = (fate: Fate) => view.record(kinds.document.key(noteFate(uid, fate).name))
  return (['orphaned', 'deleted'] as const).find(isNoted)
}

/** A restore brings back owners and dependents one by one, and ends within this time. */
const restoreMs = 10 * 60_000

/** When the object with this uid was last deleted, or 0. */
export function deletedAt(view: ClusterView, uid: string): Stamp {
  return view.record(kinds.document.key(noteFate(uid, 'deleted').name))?.stamp ?? 0
}

/** Whether the dependent was just restored from before the deletion of its owner, which may be about to follow. */
export function awaitsRestore(state: State, dependent: Stored, owner: string): boolean {
  const at = deletedAt(state.view, owner)
  // The wait must end before the tombstone expires. Otherwise the dependent is never collected.
  const waitMs = Math.min(restoreMs, Math.floor(state.backend.config.tombstoneTtlMs / 4))
  const isRecent = dependent.stamp > stampAt(state.now - waitMs)
  return isRecent && (dependent.content().writtenAt ?? 0) < at && at < dependent.stamp
}

/** Returns the uid whose fate this document notes, if it is such a one. */
export function uidInNote(document: string): string | undefined {
  return /^k8s-(?:deleted|orphaned):(.+)$/.exec(document)?.[1]
}
