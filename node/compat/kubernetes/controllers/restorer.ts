/**
 * Brings collected objects back when their owner or definition is back. A deletion is not final: it can lose to an edit
 * at a node that was cut off, and a person can restore the owner.
 */
import { millisOf } from '../../../../protocol/base/id.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { DeletionGate } from '../../../features/deletions/gate.ts'
import { type DeletionLog, type Entry, entryIdOf } from '../../../features/deletions/log.ts'
import { catalogOf } from '../custom/catalog.ts'
import { isCustom } from '../objects/groups.ts'
import { documentOf, parseDocumentName } from '../store/documents.ts'
import { deletedAt, fateOf, jobOfOwner, type OwnerReference, ownersOf } from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import {
  awaitsDependents,
  type Copy,
  findOwner,
  laterEdit,
  readCopy,
  restoreCopy,
  targetOf,
} from './copies.ts'
import type { Reconciler } from './reconciler.ts'

/** What is kept in memory of a copy. */
interface Collected extends Omit<Copy, 'object'> {
  readonly entry: Entry
  readonly uid: string
  readonly namespace: string | undefined
  /** The name of its CustomResourceDefinition. */
  readonly definition: string | undefined
}

/** These would do their work a second time, so only a person restores them. */
const runOnce = ['Job', 'Pod']

export interface Restorer extends Reconciler {
  /** Whether one of these deleted owners may come back, directly or after its own owners. An unreadable copy may. */
  isReturning(state: State, owners: readonly OwnerReference[]): boolean
}

export function restorer(store: Store, gate: DeletionGate): Restorer {
  const known = new Map<string, Collected>()
  /** Finds entries by the names of the objects and jobs that they wait for. */
  const waiting = new TermIndex((names: readonly string[]) => names)
  const read = (id: string): Collected | undefined => {
    const entry = gate.log.entry(id)
    const collected = entry?.bytes
      ? (known.get(id) ?? collectedOf(entry, readCopy(gate.log, entry)))
      : undefined
    if (collected === undefined) known.delete(id)
    else known.set(id, collected)
    waiting.note(id, [])
    return collected
  }
  const workOn = (id: string, state: State): (() => Promise<void>) | undefined => {
    const collected = read(id)
    if (collected === undefined) return undefined
    const { document, entry, uid } = collected
    const edited = laterEdit(state, document, uid)
    const causes = [...causesOf(state, collected), ...(namespaceOwnersOf(state, collected) ?? [])]
    waiting.note(id, awaitedBy({ ...collected, causes }))
    if (!isNeeded(state, collected)) return undefined
    const restore = () =>
      hasPlace(state, collected, readCopy(gate.log, entry))
        ? () => restoreCopy(store, gate.log, entry)
        : undefined
    const stored = state.documents.get(document)
    if (stored === undefined || edited !== undefined) {
      const isDeleted = !edited && wasReplaced(state, collected)
      const mayRun = !runOnce.includes(entry.kind)
      return mayRun && !isDeleted ? restore() : undefined
    }
    const { object } = stored.content()
    const { metadata } = object
    if (awaitsDependents(object, uid)) return restore()
    const hasReturned =
      metadata.uid === uid && !metadata.deletionTimestamp && millisOf(stored.stamp) > entry.at
    return hasReturned ? () => gate.log.remove(id) : undefined
  }
  return {
    name: 'kubernetes-restorer',
    concurrency: 64,
    allKeys: () => [...known.keys(), ...gate.log.ids()],
    onDocument: (name) => [entryIdOf(name) ?? waiting.idsWith(shortName(name))].flat(),
    onSpec: (id) => waiting.idsWith(id),
    isReturning: (state, owners) =>
      mayReturn(state, owners, gate.log, (id) => known.get(id) ?? read(id)),
    plan(id, state) {
      // The key of a copy arrives without a record.
      if (!known.has(id) && unreadEntry(gate.log, id)) return { requeueAfterMs: 10_000 }
      if (workOn(id, state) === undefined) return undefined
      // The entry may have arrived before the deletion of the owner.
      return async () =>
        (await gate.doubt()) === undefined
          ? workOn(id, store.state())?.()
          : { requeueAfterMs: 5000 }
    },
  }
}

/** Returns the entry if this agent lacks a part of its copy, or the key. */
function unreadEntry(log: DeletionLog, id: string): Entry | undefined {
  const entry = log.entry(id)
  return entry?.bytes && log.copyOf(entry) === undefined ? entry : undefined
}

function mayReturn(
  state: State,
  owners: readonly OwnerReference[],
  log: DeletionLog,
  read: (id: string) => Collected | undefined,
): boolean {
  const all: Collected[] = []
  // An entry has the name of its object, but the uid is only in the copy.
  const unread = new Set<string | undefined>()
  for (const id of log.ids()) {
    const collected = read(id)
    if (collected !== undefined) all.push(collected)
    else unread.add(unreadEntry(log, id)?.name.split('/').at(-1))
  }
  const byUid = Map.groupBy(all, ({ uid }) => uid)
  const names = new Map(owners.map(({ uid, name }) => [uid, name]))
  for (const [uid, name] of names) {
    if (unread.has(name)) return true
    for (const collected of byUid.get(uid) ?? []) {
      if (isNeeded(state, collected)) return true
      for (const cause of causesOf(state, collected)) names.set(cause.uid, cause.name)
    }
  }
  return false
}

function collectedOf(entry: Entry, copy: Copy | undefined): Collected | undefined {
  if (copy === undefined) return undefined
  const { object, ...rest } = copy
  const { uid, namespace, deletionTimestamp } = object.metadata
  const definition = isCustom(object) ? parseDocumentName(copy.document)?.plural : undefined
  return deletionTimestamp ? undefined : { ...rest, entry, uid, namespace, definition }
}

function shortName(document: string): string {
  return parseDocumentName(document)?.name ?? document
}

function awaitedBy({ document, causes, namespace = '', definition = '' }: Collected): string[] {
  const owners = causes.map((cause) => jobOfOwner(cause, namespace) ?? cause.name)
  return [...new Set([shortName(document), namespace, definition, ...owners])]
}

function causesOf(state: State, { document, uid, causes }: Collected): readonly OwnerReference[] {
  const edited = laterEdit(state, document, uid)
  return edited ? ownersOf(edited) : causes
}

function isNeeded(state: State, collected: Collected): boolean {
  const causes = causesOf(state, collected)
  const isDeleted = laterEdit(state, collected.document, collected.uid)?.metadata.deletionTimestamp
  if (isDeleted) return false
  const isKept = (owners: readonly OwnerReference[]): boolean =>
    owners.length === 0 || owners.some((owner) => isBack(state, owner, collected))
  const ofNamespace = namespaceOwnersOf(state, collected)
  if (isKept(causes)) return true
  if (ofNamespace === undefined) return false
  return isKept(ofNamespace) || ofNamespace.some((owner) => isForgotten(state, owner))
}

/** The owner of a namespace is gone, and the note of its deletion has expired. So the namespace stays. */
function isForgotten(state: State, owner: OwnerReference): boolean {
  const isPresent = findOwner(state, owner, undefined)?.metadata.uid === owner.uid
  return !isPresent && fateOf(state.view, owner.uid) === undefined
}

/**
 * Returns the present owners of the namespace with which the object was collected, if that still or again exists. A
 * restore or a concurrent edit may have changed them.
 */
function namespaceOwnersOf(
  state: State,
  { isWithNamespace, namespace: name = '', entry }: Collected,
): readonly OwnerReference[] | undefined {
  if (!isWithNamespace) return undefined
  const object = state.documents
    .get(documentOf('namespaces', { namespace: '', name }))
    ?.content().object
  if (object === undefined || object.metadata.deletionTimestamp) return undefined
  return Date.parse(object.metadata.creationTimestamp) <= entry.at ? ownersOf(object) : undefined
}

function isBack(state: State, cause: OwnerReference, collected: Collected): boolean {
  const present = findOwner(state, cause, collected.namespace)?.metadata
  if (present === undefined || present.deletionTimestamp) return false
  // The uid of a folder follows from its name, so a new one has it too.
  const mayBeNew =
    cause.kind === 'Namespace' && collected.causes.some(({ uid }) => uid === cause.uid)
  if (present.uid === cause.uid)
    return !mayBeNew || Date.parse(present.creationTimestamp) <= collected.entry.at
  const definedAt =
    cause.name === collected.definition && catalogOf(state).definitions.get(cause.name)?.definedAt
  return typeof definedAt === 'number' && millisOf(definedAt) < millisOf(collected.stamp)
}

function hasPlace(state: State, { definition }: Collected, copy: Copy | undefined): boolean {
  if (copy === undefined || typeof targetOf(state, copy) === 'string') return false
  const defined = definition && catalogOf(state).definitions.get(definition)?.held.object.metadata
  return definition === undefined || (!!defined && !defined.deletionTimestamp)
}

/** Whether somebody has since created and deleted another object of this name. */
function wasReplaced(state: State, { document, entry, uid }: Collected): boolean {
  const goneAt = millisOf(deletedAt(state.view, uid))
  return goneAt >= entry.at && millisOf(state.stampOf(kinds.document.key(document))) > goneAt + 1
}
