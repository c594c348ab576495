/** The copy that the log of deletions keeps of a collected object, and how it becomes an object again. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { boolean } from '../../../../protocol/base/schema.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import { anyNumber, having, many, maybe, unlimitedText } from '../../../base/json/shapes.ts'
import { whenLoaded } from '../../../cluster/checked-view.ts'
import type { DeletionLog, Entry, Subject } from '../../../features/deletions/log.ts'
import { RequestProblem } from '../../../http/problem.ts'
import { pack, unpack } from '../../shared/documents.ts'
import { claims } from '../kinds/claims.ts'
import { lacksJob, writtenPartOf } from '../kinds/deletion.ts'
import { hasNamespace } from '../kinds/namespaces.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { type KubeObject, namedBy } from '../objects/object.ts'
import { resourceOfDocument, storedResourceOfKind } from '../server/kinds.ts'
import { throwProblem } from '../server/lost-objects.ts'
import { find } from '../server/read.ts'
import type { Stored } from '../store/documents.ts'
import { originOf } from '../store/marks.ts'
import { foregroundFinalizer, jobOfOwner, type OwnerReference, ownersOf } from '../store/owners.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import type { Plan } from '../store/submit.ts'
import { commitOrThrow } from './reconciler.ts'

export interface Copy {
  readonly document: string
  readonly stamp: Stamp
  /** The deletion was right only as long as all of these are gone. One may be the object's definition. */
  readonly causes: readonly OwnerReference[]
  /** It was deleted as part of its namespace, and has the causes of that. */
  readonly isWithNamespace?: boolean
  readonly object: KubeObject
}

const text = unlimitedText
const copySchema = having({
  document: text,
  stamp: anyNumber,
  causes: many(having({ apiVersion: text, kind: text, name: text, uid: text })),
  isWithNamespace: maybe(boolean()),
  object: having({
    apiVersion: text,
    kind: text,
    metadata: having({ name: text, namespace: maybe(text) }),
  }),
})

export function subjectOf(stored: Stored, reason: string): Subject {
  const { kind, metadata } = stored.content().object
  return { kind, name: [metadata.namespace ?? [], metadata.name].flat().join('/'), reason }
}

export function packCopy(
  state: State,
  stored: Stored,
  why: Pick<Copy, 'causes' | 'isWithNamespace'>,
): string {
  const { object: asStored } = stored.content()
  const resource = resourceOfDocument(state, stored)
  // A claim shows the name of its volume, which goes with it.
  const held =
    resource && resource.plural !== claims.plural && find(state, { resource, ...namedBy(asStored) })
  const object = held ? writtenPartOf(resource, held) : asStored
  return pack({ document: stored.name, stamp: stored.stamp, ...why, object } satisfies Copy) ?? ''
}

export function readCopy(log: DeletionLog, entry: Entry): Copy | undefined {
  return unpack(log.copyOf(entry) ?? '', copySchema) as Copy | undefined
}

/** Returns what somebody has made of a collected workload, at an agent that still had it. */
export function laterEdit(state: State, document: string, uid: string): KubeObject | undefined {
  const stored = state.documents.get(document)
  const object = stored && lacksJob(state, stored) ? stored.content().object : undefined
  return object?.metadata.uid === uid ? object : undefined
}

/** A job whose deletion has lost to a change of only its spec runs on without its document. */
function lacksDocument(state: State, job: string, uid: string): boolean {
  const spec = !state.documents.has(job) && state.view.specs(job)?.spec
  return !!spec && originOf(spec)?.uid === uid
}

/** Returns the object that has the owner's name now, whatever its uid is. */
export function findOwner(
  state: State,
  owner: OwnerReference,
  namespace: string | undefined,
): KubeObject | undefined {
  const job = namespace && jobOfOwner(owner, namespace)
  const { apiVersion, kind, name, uid } = owner
  if (job && lacksDocument(state, job, uid)) return { apiVersion, kind, metadata: { name, uid } }
  const resource = storedResourceOfKind(state, owner)
  const scope = resource?.isGlobal ? undefined : namespace
  return resource && find(state, { resource, namespace: scope, name: owner.name })?.object
}

/**
 * Creates the object with its former uid, so that its own dependents follow. If none of its owners exists, it loses
 * its references to them. Rejects with a RequestProblem.
 */
export async function restoreCopy(store: Store, log: DeletionLog, entry: Entry): Promise<void> {
  const copy = readCopy(log, entry)
  if (copy === undefined)
    throw refusal('this node lacks a part or the key of its copy: ask another node')
  await store.catchUp()
  const plan = (): Plan => planRestore(store.state(), copy)
  const write = async (): Promise<boolean> => {
    const writeDocument = () => commitOrThrow(store, { documents: plan().documents! })
    // The job is newer than the copy, so it stays as it is.
    if (lacksDocument(store.state(), copy.document, copy.object.metadata.uid))
      return writeDocument()
    // The core would give a returning job its last document, in the place of one in the same command.
    if (belongsToJob(copy.document) && !store.state().documents.has(copy.document))
      await writeDocument()
    return commitOrThrow(store, plan())
  }
  const inTurn = () => store.inTurn(copy.object.metadata.namespace, write)
  if (!(await whenLoaded(inTurn).catch(throwProblem)))
    throw new RequestProblem('version-mismatch', 'another write came first: try again')
  await log.remove(entry.id)
}

/** Whether the object is only marked, and still waits for its dependents. */
export function awaitsDependents(object: KubeObject, uid: string): boolean {
  return object.metadata.uid === uid && hasFinalizer(object, foregroundFinalizer)
}

export function hasFinalizer({ metadata }: KubeObject, finalizer: string): boolean {
  return !!metadata.deletionTimestamp && !!metadata.finalizers?.includes(finalizer)
}

/** Returns the kind of the copy and what is left of its object, or else why it cannot be restored now. */
export function targetOf(state: State, copy: Copy): { resource: Resource; held?: Held } | string {
  const { namespace, uid } = copy.object.metadata
  const resource = resourceOfDocument(state, { name: copy.document, content: () => copy })
  if (resource?.write === undefined) return 'install its CustomResourceDefinition first'
  if (namespace !== undefined && !hasNamespace(state, namespace))
    return `restore or create the namespace ${namespace} first`
  const held = find(state, { resource, ...namedBy(copy.object) })
  if (held && (awaitsDependents(held.object, uid) || lacksDocument(state, copy.document, uid)))
    return { resource, held }
  // A folder with contents is shown as a namespace that nobody has written. A job may be shown as another kind.
  const isTaken = held?.written || state.view.specs(copy.document)
  if (!isTaken) return { resource }
  const isTerminating = held?.object.metadata.deletionTimestamp !== undefined
  if (resource.plural !== claims.plural)
    return isTerminating
      ? 'it is still terminating'
      : 'its name is in use: delete that object first'
  return isTerminating
    ? 'it is still terminating: save its data with `starling volume archive` before its pod stops'
    : 'its name is in use, and the copy of a claim has no data'
}

function planRestore(state: State, copy: Copy): Plan {
  const { namespace, uid } = copy.object.metadata
  const target = targetOf(state, copy)
  if (typeof target === 'string') throw refusal(target)
  const { resource, held } = target
  const object = held?.object.metadata.uid === uid ? writtenPartOf(resource, held!) : copy.object
  const latest = laterEdit(state, copy.document, uid) ?? object
  const isOwned = ownersOf(latest).some((owner) => {
    const present = findOwner(state, owner, namespace)?.metadata
    return present?.uid === owner.uid && !present.deletionTimestamp
  })
  const {
    deletionTimestamp,
    deletionGracePeriodSeconds,
    ownerReferences,
    finalizers = [],
    ...rest
  } = latest.metadata
  const kept = finalizers.filter((each: string) => each !== foregroundFinalizer)
  const metadata = {
    ...rest,
    ...(isOwned && { ownerReferences }),
    ...(kept.length > 0 && { finalizers: kept }),
  }
  return resource.write!(state, { ...object, metadata }, held)
}

function refusal(why: string): RequestProblem {
  return new RequestProblem('invalid', `the object cannot be restored: ${why}`)
}
