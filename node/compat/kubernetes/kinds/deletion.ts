/** Plans the deletion of an object of any kind: finalizers, and what becomes of its dependents. */
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { builtInKind } from '../objects/groups.ts'
import { type KubeObject, timeAt, withMetadata, without } from '../objects/object.ts'
import { notePlurals, parseDocumentName, type Stored } from '../store/documents.ts'
import { foregroundFinalizer, noteFate, orphanFinalizer, ownerTerms } from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { workloadKinds } from '../translate/names.ts'
import type { Deletion, Held, Resource } from './resource.ts'

/** The finalizer `orphan` goes before the object does. This stays, for dependents that arrive later. */
const orphaningAnnotation = 'starling/orphans-dependents'

/** Returns the object as clients write it: without a status that is computed. */
export function writtenPartOf(resource: Resource, { object }: Held): KubeObject {
  return resource.status === undefined ? without(object, 'status') : object
}

export function isNote({ name }: Stored): boolean {
  return notePlurals.includes(parseDocumentName(name)?.plural ?? '')
}

/** An edit of only the metadata of a workload can outlive the concurrent deletion of its job. It is no object. */
export function lacksJob({ view }: State, { name }: Stored): boolean {
  return belongsToJob(name) && view.specs(name) === undefined
}

/** Returns the dependents that this agent knows of. An object in a namespace owns nothing outside of it. */
export function dependentsOf(state: State, { metadata: { uid, namespace } }: KubeObject): Stored[] {
  const isInScope = (each: Stored): boolean =>
    namespace === undefined ||
    (parseDocumentName(each.name) ?? each.content().object.metadata).namespace === namespace
  return state
    .storedWith(ownerTerms.ownedBy + uid)
    .filter((each) => !isNote(each) && !lacksJob(state, each) && isInScope(each))
}

/** An object with finalizers is only marked. The write that takes the last one away deletes it. */
export function planDeletion(state: State, resource: Resource, held: Held, how: Deletion): Plan {
  const marked = markedForDeletion(state, resource, held, how)
  if (marked === undefined) return planRemoval(state, resource, held, how)
  return marked === held.object ? {} : resource.write!(state, marked, held)
}

/** Returns the object as it waits for its finalizers, or undefined if it can go at once. */
export function markedForDeletion(
  state: State,
  resource: Resource,
  held: Held,
  how: Deletion,
): KubeObject | undefined {
  const live = writtenPartOf(resource, held)
  const { finalizers: before = [], deletionTimestamp, generation, annotations } = live.metadata
  if (deletionTimestamp !== undefined && before.length > 0) return held.object
  const finalizers = [...new Set([...before, ...addedFinalizers(state, resource, held, how)])]
  if (finalizers.length === 0) return undefined
  const isOrphaning = how.isOrphaning || finalizers.includes(orphanFinalizer)
  // A workload refuses to leave its pods behind.
  if (isOrphaning && workloadKinds.includes(builtInKind(resource)))
    resource.remove!(state, held, { ...how, isOrphaning })
  return withMetadata(live, {
    finalizers,
    deletionTimestamp: timeAt(state.now),
    deletionGracePeriodSeconds: 0,
    ...(generation && { generation: generation + 1 }),
    ...(isOrphaning && { annotations: { ...annotations, [orphaningAnnotation]: 'true' } }),
  })
}

function addedFinalizers(state: State, resource: Resource, held: Held, how: Deletion): string[] {
  const ofPolicy = how.isOrphaning ? orphanFinalizer : how.isForeground && foregroundFinalizer
  const canWait = resource.write !== undefined && builtInKind(resource) !== 'Namespace'
  const waits = ofPolicy && canWait && dependentsOf(state, held.object).length > 0
  return [...(waits ? [ofPolicy] : []), resource.finalizerOf?.(state, held) ?? []].flat()
}

/** Removes the object whatever its finalizers are, and notes that for its dependents. */
export function planRemoval(state: State, resource: Resource, held: Held, how: Deletion): Plan {
  const plan = resource.remove!(state, held, how)
  if (builtInKind(resource) === 'Event') return plan
  const note = noteRemoval(held.object, how.isOrphaning)
  return { ...plan, documents: [...(plan.documents ?? []), note] }
}

/** The note tells the dependents whether to follow the object. */
export function noteRemoval({ metadata }: KubeObject, isOrphaning = false): DocumentChange {
  const wasOrphaning = metadata.annotations?.[orphaningAnnotation] !== undefined
  return noteFate(metadata.uid, isOrphaning || wasOrphaning ? 'orphaned' : 'deleted')
}

/** Plans a write. One that takes away the last finalizer of a deleted object removes it. */
export function planWrite(
  state: State,
  resource: Resource,
  object: KubeObject,
  held: Held | undefined,
): Plan {
  const { deletionTimestamp, finalizers } = object.metadata
  if (deletionTimestamp && !finalizers && held?.object.metadata.finalizers)
    return planRemoval(state, resource, held, { isForced: false })
  return resource.write!(state, object, held)
}
