/** Decides what the garbage collector has to do with one stored object. It writes nothing. */

import { millisOf } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { named } from '../../../base/named.ts'
import { absence, type Quorum } from '../../../features/deletions/catch-up.ts'
import { definitionsPlural } from '../custom/catalog.ts'
import { cleanupFinalizer, definitions } from '../custom/definitions.ts'
import {
  dependentsOf,
  isNote,
  noteRemoval,
  planDeletion,
  planWrite,
  writtenPartOf,
} from '../kinds/deletion.ts'
import { contentFinalizer, hasContentWith } from '../kinds/namespaces.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { isBound } from '../kinds/stored-only.ts'
import { builtInKind } from '../objects/groups.ts'
import { type KubeObject, namedBy, withMetadata, without } from '../objects/object.ts'
import { volumeProtection } from '../objects/shown-only.ts'
import { resourceOfDocument, storedResourceOfKind } from '../server/kinds.ts'
import { find } from '../server/read.ts'
import type { Removal } from '../server/review.ts'
import { volumesOf } from '../store/claims.ts'
import { documentOf, parseDocumentName, type Stored } from '../store/documents.ts'
import {
  awaitsRestore,
  deletedAt,
  fateOf,
  foregroundFinalizer,
  jobOfOwner,
  type OwnerReference,
  orphanFinalizer,
  ownersOf,
  ownerTerms,
} from '../store/owners.ts'
import { namespaceOf, type State } from '../store/state.ts'
import { jobIdsIn } from '../store/stems.ts'
import type { Plan } from '../store/submit.ts'
import { findOwner, hasFinalizer } from './copies.ts'

export interface Verdict {
  /** A change of another object may give it something to do. */
  readonly isWaiting?: boolean | undefined
  /** Time alone may give it something to do. */
  readonly isPostponed?: boolean
  readonly action?: Action
}

export interface Action {
  readonly stored: Stored
  readonly reason: string
  readonly quorum: Quorum | 'none'
  /** Set if the object is deleted: the owners or the definition that it follows. */
  readonly causes?: readonly OwnerReference[]
  /** Set if an API still serves the object that is deleted. */
  readonly removal?: Removal
  /** A deletion can be planned again for a later state, if the object is unchanged. */
  plan(later?: State): Plan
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

const nothing: Verdict = {}
const requestLastsMs = 5 * 60_000

/** The object itself is read from `source`. Its owners are always read from `state`. */
export function verdictOn(state: State, name: string, source = state): Verdict {
  const stored = state.documents.get(name)
  if (!stored || isNote(stored) || !hasTerm(state, name, ...Object.values(ownerTerms)))
    return nothing
  const { object, definition } = stored.content()
  const owners = [...ownersOf(object).map(({ uid }) => uid), ...(definition ? [definition] : [])]
  if (!object.metadata.deletionTimestamp && owners.some((uid) => awaitsRestore(state, stored, uid)))
    return { isPostponed: true }
  const resource = resourceOfDocument(state, stored)
  const held = resource?.remove && find(source, { resource, ...namedBy(object) })
  const subject = held && { state, stored, resource: resource!, held }
  const ofDefinition = definition ? verdictByDefinition(state, stored, subject) : undefined
  if (ofDefinition !== undefined) return ofDefinition
  if (subject === undefined) return definition ? verdictWithoutDefinition(state, stored) : nothing
  const [byOwners, byFinalizers] = [verdictByOwners(subject), verdictByFinalizers(subject)]
  const actions = [byOwners.action, byFinalizers.action].filter((each) => each !== undefined)
  const action = actions.find(({ quorum }) => quorum === 'none') ?? actions[0]
  return { isWaiting: byOwners.isWaiting || byFinalizers.isWaiting, ...(action && { action }) }
}

/** The index tells this, so that other documents are not unpacked. */
function hasTerm({ documents: { index } }: State, name: string, ...prefixes: string[]): boolean {
  return index.termsOf(name).some((term) => prefixes.some((each) => term.startsWith(each)))
}

/** Returns the dependents that a deleted object waits for. */
export function awaitedBy(state: State, name: string): Stored[] {
  return hasTerm(state, name, ownerTerms.finalizing)
    ? dependentsOf(state, state.documents.get(name)!.content().object)
    : []
}

function reasonOf(causes: readonly OwnerReference[]): string {
  return `it belonged to the deleted ${named(causes.map(({ kind, name }) => `${kind} ${name}`.slice(0, 320)))}`
}

function deletion(
  subject: Subject,
  causes: readonly OwnerReference[],
  isForeground = false,
): Verdict {
  const { state, stored, resource, held } = subject
  const plan = (at = state) => planDeletion(at, resource, held, { isForced: false, isForeground })
  const proof = isRestorable(subject) ? 'all-but-one' : 'all'
  const quorum = causes.some(({ uid }) => isCovered(subject, uid)) ? 'none' : proof
  const removal = { resource, held }
  return { action: { stored, reason: reasonOf(causes), quorum, causes, removal, plan } }
}

/**
 * Returns the terminating object if this agent finishes its deletion without a proof, because it can get none. It must
 * have just marked the object itself. Otherwise the other nodes may have finished long ago, and used the names again.
 */
function ownRequest(state: State, uid: string): Stored | undefined {
  const [marked] = state.storedWith(ownerTerms.finalizing + uid)
  if (marked?.author !== state.view.self) return undefined
  const ageMs = state.now - Date.parse(marked.content().object.metadata.deletionTimestamp)
  return ageMs < requestLastsMs && absence(state.view, 'all-but-one') ? marked : undefined
}

/** Whether it is part of a person's deletion of `uid`. Claims and namespaces may have volumes that are unknown here. */
function isCovered({ state, stored, resource }: Subject, uid: string): boolean {
  const marked = ownRequest(state, uid)
  if (!marked || ['PersistentVolumeClaim', 'Namespace'].includes(builtInKind(resource)))
    return false
  return stored.stamp < marked.stamp || stored.content().definition === uid
}

/** A copy has neither volumes nor native jobs. */
function isRestorable({ state, stored, resource, held }: Subject): boolean {
  const { name } = held.object.metadata
  if (builtInKind(resource) === 'PersistentVolumeClaim')
    return volumesOf(state, stored).length === 0
  if (builtInKind(resource) !== 'Namespace') return true
  const hasVolumes = state.view.volumes().some(({ job }) => namespaceOf(job) === name)
  return !hasVolumes && jobIdsIn(state, name).every((id) => state.documents.has(id))
}

function update(
  { state, stored, resource, held }: Subject,
  field: string,
  kept: readonly unknown[],
  quorum: Action['quorum'] = 'all-but-one',
): Verdict {
  const live = writtenPartOf(resource, held)
  const object =
    kept.length > 0
      ? withMetadata(live, { [field]: kept })
      : { ...live, metadata: without(live.metadata, field) }
  const plan = () => planWrite(state, resource, object, held)
  return { action: { stored, reason: `only its obsolete ${field}`, quorum, plan } }
}

/** Returns undefined unless a custom object has to follow its deleted definition. */
function verdictByDefinition(state: State, stored: Stored, served?: Subject): Verdict | undefined {
  const { object, definition: uid = '' } = stored.content()
  const name = parseDocumentName(stored.name)!.plural
  const document = documentOf(definitionsPlural, { namespace: '', name })
  const isEnding = hasTerm(state, document, ownerTerms.finalizing)
  if (!isEnding && fateOf(state.view, uid) === undefined) return undefined
  const present = state.documents.get(document)?.content()
  if (present !== undefined && !isEnding) {
    if (present.object.metadata.uid === uid) return undefined
    // The definition was installed again. It serves what was written or restored after the old one had gone.
    const isOfPresent =
      stored.stamp > deletedAt(state.view, uid) ||
      millisOf(stored.stamp) > millisOf(present.definedAt ?? 0)
    if (isOfPresent) return undefined
  }
  const { apiVersion, kind } = definitions
  const causes = [{ apiVersion, kind, name, uid: isEnding ? present!.object.metadata.uid : uid }]
  if (served) return object.metadata.deletionTimestamp ? undefined : deletion(served, causes)
  return unservedDeletion(state, stored, causes)
}

/** A definition can lose a conflict. Its objects stay, unless they or their owners are deleted. */
function verdictWithoutDefinition(state: State, stored: Stored): Verdict {
  const name = parseDocumentName(stored.name)!.plural
  if (state.documents.has(documentOf(definitionsPlural, { namespace: '', name }))) return nothing
  const { object } = stored.content()
  if (object.metadata.deletionTimestamp) return unservedDeletion(state, stored)
  const owners = ownersOf(object)
  const standings = owners.map((owner) => standingOf({ state, stored }, owner))
  const isOwnerless = standings.every((each) => each === 'deleted' || each === 'waiting')
  if (owners.length > 0 && isOwnerless) return unservedDeletion(state, stored, owners)
  return { isWaiting: standings.includes('leaving') }
}

/** No API serves the object, so nobody could remove its finalizers. Without `causes`, a client has deleted it. */
function unservedDeletion(
  state: State,
  stored: Stored,
  causes?: readonly OwnerReference[],
): Verdict {
  const { object } = stored.content()
  const note = noteRemoval(object, object.metadata.finalizers?.includes(orphanFinalizer))
  const plan = () => ({ documents: [...state.put(stored.name, null), note] })
  const reason = causes ? reasonOf(causes) : 'it was terminating, and its definition is gone'
  return { action: { stored, reason, quorum: 'all-but-one', ...(causes && { causes }), plan } }
}

function verdictByOwners(subject: Subject): Verdict {
  const { state, held } = subject
  const owners = ownersOf(held.object)
  const standings = owners.map((owner) => standingOf(subject, owner))
  const isWaiting = standings.includes('leaving')
  const kept = owners.filter((_, i) => standings[i] === 'alive' || standings[i] === 'leaving')
  if (kept.length === owners.length) return { isWaiting }
  if (standings.includes('orphaned')) return update(subject, 'ownerReferences', kept)
  if (kept.length > 0) {
    // A missing node may bring a deleted owner back. Until then its reference stays, but must not block it.
    const blocks = owners.some((owner, i) => standings[i] === 'waiting' && owner.blockOwnerDeletion)
    if (!blocks || absence(state.view, 'all') === undefined)
      return update(subject, 'ownerReferences', kept, 'all')
    const unblocked = owners.map((owner) =>
      kept.includes(owner) ? owner : { ...owner, blockOwnerDeletion: false },
    )
    return update(subject, 'ownerReferences', unblocked)
  }
  // Two objects that own each other must not wait for each other.
  const isInCycle = dependentsOf(state, held.object).some((each) =>
    hasFinalizer(each.content().object, foregroundFinalizer),
  )
  if (held.object.metadata.deletionTimestamp) return nothing
  return deletion(subject, owners, standings.includes('waiting') && !isInCycle)
}

function standingOf(
  { state, stored }: Pick<Subject, 'state' | 'stored'>,
  owner: OwnerReference,
): Standing {
  const { namespace } = stored.content().object.metadata
  const fate = fateOf(state.view, owner.uid) ?? fateOfJob(state, stored, owner, namespace)
  if (
    fate === undefined &&
    state.documents.index.countWith(ownerTerms.finalizing + owner.uid) === 0
  )
    return 'alive'
  const resource = storedResourceOfKind(state, owner)
  // An object of the whole cluster cannot be owned by one in a namespace.
  if (namespace === undefined && resource !== undefined && !resource.isGlobal) return 'alive'
  const present = findOwner(state, owner, namespace)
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

/** Returns the dependents that an object waits for while it is deleted in the foreground. */
function blockersOf(state: State, object: KubeObject): Stored[] {
  if (!hasFinalizer(object, foregroundFinalizer)) return []
  return dependentsOf(state, object).filter((each) =>
    ownersOf(each.content().object).some(
      (owner) => owner.uid === object.metadata.uid && owner.blockOwnerDeletion,
    ),
  )
}

/** An owner must not wait for a dependent that waits for it in turn, directly or through others. */
function waitsFor(state: State, dependent: Stored, uid: string): boolean {
  const reached = new Set([dependent])
  for (const each of reached) {
    const { object } = each.content()
    if (object.metadata.uid === uid) return true
    for (const next of blockersOf(state, object)) reached.add(next)
  }
  return false
}

function verdictByFinalizers(subject: Subject): Verdict {
  const { state, held } = subject
  const { uid, name, finalizers = [], deletionTimestamp } = held.object.metadata
  if (!deletionTimestamp) return nothing
  // Such a deletion does not wait for dependents that need a proof. They follow the noted fate later.
  const isOwn = ownRequest(state, uid) !== undefined
  const dependents = dependentsOf(state, held.object)
  const isMarked = (each: Stored) => each.content().object.metadata.deletionTimestamp
  const isNext = (each: Stored) =>
    isOwn && !isMarked(each) && verdictOn(state, each.name).action?.quorum === 'none'
  const blocks = (each: Stored) => (!isOwn || isMarked(each)) && !waitsFor(state, each, uid)
  const conditions = new Map([
    [orphanFinalizer, () => isOwn || dependents.length === 0],
    [
      foregroundFinalizer,
      () => !dependents.some(isNext) && !blockersOf(state, held.object).some(blocks),
    ],
    [cleanupFinalizer, () => state.documents.keysOf(name).length === 0],
    [volumeProtection, () => !isBound(state, name)],
    [
      contentFinalizer,
      () =>
        builtInKind(subject.resource) === 'Namespace' &&
        !hasContentWith(state, name, 'deletionTimestamp'),
    ],
  ])
  if (!finalizers.some((each: string) => conditions.has(each))) return nothing
  const kept = finalizers.filter((each: string) => conditions.get(each)?.() !== true)
  if (kept.length === finalizers.length) return { isWaiting: true }
  const needsProof = !isOwn || finalizers.includes(volumeProtection)
  return update(subject, 'finalizers', kept, needsProof ? 'all-but-one' : 'none')
}
