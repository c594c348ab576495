/** Decides what the garbage collector has to do with one stored object. It writes nothing. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { definitionsPlural } from '../custom/catalog.ts'
import { cleanupFinalizer } from '../custom/definitions.ts'
import { dependentsOf, isNote, planDeletion, planWrite, writtenPartOf } from '../kinds/deletion.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { isBound } from '../kinds/stored-only.ts'
import { builtInKind } from '../objects/groups.ts'
import { type KubeObject, namedBy, withMetadata, without } from '../objects/object.ts'
import { volumeProtection } from '../objects/shown-only.ts'
import { documentOf, parseDocumentName, type Stored } from '../store/documents.ts'
import {
  awaitsRestore,
  fateOf,
  foregroundFinalizer,
  isRestored,
  jobOfOwner,
  type OwnerReference,
  orphanFinalizer,
  ownersOf,
  ownerTerms,
} from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { documentIn } from './consistency.ts'
import { resourceOfDocument, storedResourceOfKind } from './kinds.ts'
import { find } from './read.ts'
import type { Removal } from './review.ts'

export interface Verdict {
  /** A change of another object may give it something to do. */
  readonly isWaiting: boolean
  /** Time alone may give it something to do. */
  readonly isPostponed?: boolean
  readonly action?: {
    readonly namespace: string | undefined
    /** The stamp of the document. */
    readonly stamp: Stamp
    /** The records that the verdict depends on. Other agents may have newer ones. */
    readonly keys: readonly string[]
    /** Set if the object is deleted. */
    readonly removal?: Removal
    plan(): Plan
  }
}

interface Subject {
  readonly state: State
  readonly stored: Stored
  readonly resource: Resource
  readonly held: Held
}

/**
 * `leaving` is an owner whose deletion is noted, and which is still there. `waiting` is one that is deleted in the
 * foreground. An owner of which nothing is known is `alive`.
 */
type Standing = 'alive' | 'leaving' | 'waiting' | 'deleted' | 'orphaned'

const nothing: Verdict = { isWaiting: false }

export function verdictOn(state: State, name: string): Verdict {
  const stored = state.documents.get(name)
  if (stored === undefined || isNote(stored) || !isConcerned(state, name)) return nothing
  const { object, definition } = stored.content()
  const owners = [...ownersOf(object).map(({ uid }) => uid), ...(definition ? [definition] : [])]
  if (
    !object.metadata.deletionTimestamp &&
    owners.some((uid) => awaitsRestore(state.view, stored, uid))
  )
    return { isWaiting: false, isPostponed: true }
  const ofDefinition = definition === undefined ? undefined : verdictByDefinition(state, stored)
  if (ofDefinition !== undefined) return ofDefinition
  const resource = resourceOfDocument(state, stored)
  const held = resource?.remove && find(state, { resource, ...namedBy(object) })
  if (held === undefined) return nothing
  const subject = { state, stored, resource: resource!, held }
  const [byOwners, byFinalizers] = [verdictByOwners(subject), verdictByFinalizers(subject)]
  const action = byOwners.action ?? byFinalizers.action
  return { isWaiting: byOwners.isWaiting || byFinalizers.isWaiting, ...(action && { action }) }
}

/** The index tells this, so that other documents are not unpacked. */
function isConcerned({ documents }: State, name: string): boolean {
  const prefixes = Object.values(ownerTerms)
  return documents.index
    .termsOf(name)
    .some((term) => prefixes.some((each) => term.startsWith(each)))
}

/** Returns the documents that a deleted object waits for. */
export function awaitedBy(state: State, name: string): string[] {
  const isFinalizing = state.documents.index
    .termsOf(name)
    .some((term) => term.startsWith(ownerTerms.finalizing))
  if (!isFinalizing) return []
  const { object } = state.documents.get(name)!.content()
  const defined =
    builtInKind(object) === 'CustomResourceDefinition'
      ? state.stored(object.metadata.name, undefined)
      : []
  return [...dependentsOf(state, object), ...defined].map((each) => each.name)
}

function deletion(subject: Subject, keys: readonly string[], isForeground = false): Verdict {
  const { state, stored, resource, held } = subject
  const { namespace } = held.object.metadata
  const plan = () => planDeletion(state, resource, held, { isForced: false, isForeground })
  const all = [kinds.document.key(stored.name), ...keys]
  return {
    isWaiting: false,
    action: { namespace, stamp: stored.stamp, keys: all, removal: { resource, held }, plan },
  }
}

function update(
  { state, stored, resource, held }: Subject,
  field: string,
  kept: readonly unknown[],
): Verdict {
  const live = writtenPartOf(resource, held)
  const object =
    kept.length > 0
      ? withMetadata(live, { [field]: kept })
      : { ...live, metadata: without(live.metadata, field) }
  const plan = () => planWrite(state, resource, object, held)
  const keys = [kinds.document.key(stored.name)]
  return {
    isWaiting: false,
    action: { namespace: live.metadata.namespace, stamp: stored.stamp, keys, plan },
  }
}

/** Returns undefined unless the definition of a custom object is deleted. */
function verdictByDefinition(state: State, stored: Stored): Verdict | undefined {
  const { object, definition: uid } = stored.content()
  const named = { namespace: '', name: parseDocumentName(stored.name)!.plural }
  const document = state.documents.get(documentOf(definitionsPlural, named))
  const keys = [kinds.document.key(documentOf(definitionsPlural, named))]
  const isFinalizing = state.documents.index
    .termsOf(document?.name ?? '')
    .some((term) => term.startsWith(ownerTerms.finalizing))
  if (!isFinalizing && fateOf(state.view, uid!) === undefined) return undefined
  const metadata = document?.content().object.metadata
  // Somebody has installed the definition again, and has then restored its objects.
  if (document !== undefined && !isFinalizing && isRestored(state.view, stored, uid!))
    return undefined
  // The object was written at an agent that had not heard of the deletion. No API serves it any more.
  if (metadata?.uid !== uid && fateOf(state.view, uid!) !== undefined) {
    const plan = () => ({ documents: state.put(stored.name, null) })
    return {
      isWaiting: false,
      action: { namespace: object.metadata.namespace, stamp: stored.stamp, keys, plan },
    }
  }
  if (!isFinalizing) return { isWaiting: true }
  // It may be of a later definition with the same name, which has not arrived yet.
  if (metadata!.uid !== uid && stored.stamp > document!.stamp) return { isWaiting: true }
  const resource = resourceOfDocument(state, stored)
  const held = resource && find(state, { resource, ...namedBy(object) })
  if (held === undefined || held.object.metadata.deletionTimestamp) return undefined
  return deletion({ state, stored, resource: resource!, held }, keys)
}

function verdictByOwners(subject: Subject): Verdict {
  const { state, held } = subject
  const owners = ownersOf(held.object)
  const standings = owners.map((owner) => standingOf(subject, owner))
  const isWaiting = standings.includes('leaving')
  const kept = owners.filter((_, i) => standings[i] === 'alive' || standings[i] === 'leaving')
  if (kept.length === owners.length) return { isWaiting }
  if (kept.length > 0 || standings.includes('orphaned'))
    return update(subject, 'ownerReferences', kept)
  // Two objects that own each other must not wait for each other.
  const isInCycle = dependentsOf(state, held.object).some((each) =>
    hasFinalizer(each.content().object, foregroundFinalizer),
  )
  if (held.object.metadata.deletionTimestamp) return nothing
  const keys = owners.flatMap((owner) => {
    const resource = storedResourceOfKind(state, owner)
    const namespace = resource?.isGlobal ? undefined : held.object.metadata.namespace
    return resource ? kinds.document.key(documentIn({ resource, namespace }, owner.name)) : []
  })
  return deletion(subject, keys, standings.includes('waiting') && !isInCycle)
}

function hasFinalizer({ metadata }: KubeObject, finalizer: string): boolean {
  return (
    metadata.deletionTimestamp !== undefined && metadata.finalizers?.includes(finalizer) === true
  )
}

function standingOf({ state, stored, held }: Subject, owner: OwnerReference): Standing {
  const { namespace } = held.object.metadata
  const fate = fateOf(state.view, owner.uid) ?? fateOfJob(state, stored, owner, namespace)
  if (
    fate === undefined &&
    state.documents.index.countWith(ownerTerms.finalizing + owner.uid) === 0
  )
    return 'alive'
  const resource = storedResourceOfKind(state, owner)
  // An object of the whole cluster cannot be owned by one in a namespace.
  if (namespace === undefined && resource !== undefined && !resource.isGlobal) return 'alive'
  const scope = resource?.isGlobal ? undefined : namespace
  const present = resource && find(state, { resource, namespace: scope, name: owner.name })?.object
  if (present?.metadata.uid !== owner.uid) return fate ?? 'alive'
  if (hasFinalizer(present!, orphanFinalizer)) return 'orphaned'
  if (hasFinalizer(present!, foregroundFinalizer)) return 'waiting'
  return fate === undefined ? 'alive' : 'leaving'
}

/**
 * A job can be stopped without this API, which notes no uid. A stop after the last write of the dependent is of its
 * owner, and not of an earlier job with that name. Workloads cannot orphan their dependents.
 */
function fateOfJob(
  state: State,
  dependent: Stored,
  owner: OwnerReference,
  namespace: string | undefined,
) {
  const job = namespace === undefined ? undefined : jobOfOwner(owner, namespace)
  const record = job === undefined ? undefined : state.view.record(kinds.spec.key(job))
  return record?.body === null && record.stamp > dependent.stamp ? ('deleted' as const) : undefined
}

function verdictByFinalizers(subject: Subject): Verdict {
  const { state, held } = subject
  const { uid, name, finalizers = [], deletionTimestamp } = held.object.metadata
  const isBlocking = (each: Stored): boolean =>
    ownersOf(each.content().object).some((owner) => owner.uid === uid && owner.blockOwnerDeletion)
  const conditions = new Map([
    [orphanFinalizer, () => dependentsOf(state, held.object).length === 0],
    [foregroundFinalizer, () => !dependentsOf(state, held.object).some(isBlocking)],
    [cleanupFinalizer, () => state.documents.keysOf(name).length === 0],
    [volumeProtection, () => !isBound(state, name)],
  ])
  if (!deletionTimestamp || !finalizers.some((each: string) => conditions.has(each))) return nothing
  const kept = finalizers.filter((each: string) => conditions.get(each)?.() !== true)
  return kept.length < finalizers.length ? update(subject, 'finalizers', kept) : { isWaiting: true }
}
