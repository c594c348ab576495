/** Creates, replaces and patches objects. All of that ends in `save`, which decides by one state what is written. */

import { randomInt, randomUUID } from 'node:crypto'
import { stampAt } from '../../../../protocol/base/id.ts'
import { isEqual, type Json } from '../../shared/json.ts'
import { hasNamespace, namespaces } from '../kinds/namespaces.ts'
import type { Held } from '../kinds/resource.ts'
import { withDefaults } from '../objects/defaults.ts'
import { type Fields, type KubeObject, timeAt, withMetadata, without } from '../objects/object.ts'
import { alreadyExists, conflict, invalid, notAllowed, notFound } from '../objects/refusals.ts'
import { validate } from '../objects/validation.ts'
import { applyObject } from '../patch/apply.ts'
import { isSameButForTimes } from '../patch/owners.ts'
import { patchObject } from '../patch/patch.ts'
import { managerOf, recordUpdate } from '../patch/update.ts'
import { mediaTypeOf } from '../schema/body.ts'
import { checkFields } from '../schema/check.ts'
import { badRequest } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import { authorizeCreation, authorizeWrite } from './authorize.ts'
import { bodyOf, type Call, isDryRun, isSet, objectIn, warn } from './call.ts'
import { commit } from './commit.ts'
import { writeOnLatest } from './consistency.ts'
import { find, shown, versionOf } from './read.ts'

/** Returns what the client wants in the place of `live`, which is undefined if there is no such object. */
type Change = (live: KubeObject | undefined, state: State) => Json

export function create(call: Call): Promise<KubeObject> {
  const body = objectIn(call)
  const { name: given, generateName } = body.metadata ?? {}
  const name = given || (generateName && `${String(generateName).slice(0, 58)}${randomSuffix()}`)
  if (!name)
    throw invalid(call.resource, '', [
      { path: 'metadata.name', message: 'Required value: name or generateName is required' },
    ])
  return save({ ...call, name }, (live) => {
    if (live !== undefined) throw alreadyExists(call.resource, name)
    return withMetadata(body as KubeObject, { name })
  })
}

/** The suffix has no vowels, so that it never spells a word. */
function randomSuffix(): string {
  const signs = 'bcdfghjklmnpqrstvwxz2456789'
  return Array.from({ length: 5 }, () => signs[randomInt(signs.length)]).join('')
}

export function replace(call: Call): Promise<KubeObject> {
  const body = objectIn(call)
  return change(call, () => body)
}

export function patch(call: Call): Promise<KubeObject> {
  const body = bodyOf(call)
  if (!isApply(call))
    return change(call, (live) => patchObject(call.resource, live, body, typeOf(call)))
  if (!call.query.get('fieldManager'))
    throw badRequest('fieldManager is required for apply requests')
  const force = isSet(call, 'force')
  return save(call, (live, state) =>
    applyObject(call.resource, live, objectIn(call), { ...writerOf(call, state), force }),
  )
}

export function typeOf({ request }: Call): string {
  return mediaTypeOf(request.headers['content-type'])
}

export function isApply(call: Call): boolean {
  return typeOf(call) === 'application/apply-patch+yaml'
}

/** Changes an object that has to be there. */
export function change(call: Call, changed: (live: KubeObject) => Json): Promise<KubeObject> {
  return save(call, (live) => {
    if (live === undefined) throw notFound(call.resource, call.name!)
    return changed(live)
  })
}

function writerOf({ query, request, subresource }: Call, state: State) {
  const manager = managerOf(query.get('fieldManager') ?? undefined, request.headers['user-agent'])
  return { manager, time: timeAt(state.now), ...(subresource && { subresource }) }
}

function save(call: Call, wanted: Change): Promise<KubeObject> {
  const { resource, store, namespace } = call
  if (resource.write === undefined)
    throw notAllowed(`${resource.plural} are computed from the jobs, and cannot be written`)
  const decide = () => {
    const state = store.state()
    const held = find(state, call)
    if (call.request.method === 'POST' || (held === undefined && isApply(call)))
      authorizeCreation(call, state)
    if (held === undefined && namespace !== undefined && !hasNamespace(state, namespace))
      throw notFound(namespaces, namespace)
    const { object, warnings } = admit(call, state, wanted(held && shown(held), state), held)
    const isSame =
      held !== undefined &&
      !resource.isOutOfForce?.(held.object) &&
      isSameButForTimes(object, without(held.object, 'status'))
    const plan = isSame
      ? {}
      : isFinalized(object, held)
        ? resource.remove!(state, held!, { isForced: false })
        : resource.write!(state, object, held)
    if (!isSame) authorizeWrite(call, state, object, plan)
    return { held, object, warnings, plan }
  }
  return writeOnLatest(call, decide, async ({ held, object, warnings, plan }) => {
    const later = await commit(call, object.metadata.name, plan, isDryRun(call))
    warn(call, [...warnings, ...(plan.warnings ?? []), ...later])
    if (held === undefined) call.reply.code(201)
    const written = isDryRun(call) ? undefined : find(store.state(), call)
    if (written !== undefined) return shown(written)
    return held === undefined ? object : shown({ ...held, object: { ...held.object, ...object } })
  })
}

/** Whether the write takes away the last finalizer of an object that somebody has deleted. */
function isFinalized({ metadata }: KubeObject, held: Held | undefined): boolean {
  return !!metadata.deletionTimestamp && !metadata.finalizers && !!held?.object.metadata.finalizers
}

/** Returns the object as it is to be stored, or throws why it cannot be. */
function admit(call: Call, state: State, given: Json, held: Held | undefined) {
  const { resource, query } = call
  const validation = resource.isStrict ? 'Strict' : (query.get('fieldValidation') ?? undefined)
  const checked = checkFields(resource, given, validation)
  const wanted = checked.object as KubeObject
  requireIdentity(call, wanted)
  if (held !== undefined) requireVersion(call, state, held, wanted.metadata)
  const live = held && without(held.object, 'status')
  const complete = withDefaults(withOwnFields(call, state, wanted, live))
  const remarks = validate(complete, live)
  if (remarks.length > 0) throw invalid(resource, call.name!, remarks)
  const counted = withGeneration(complete, live)
  const isOwned = isApply(call) && call.subresource === undefined
  const object = isOwned
    ? counted
    : (recordUpdate(resource, live, counted, writerOf(call, state)) as KubeObject)
  const isNewlyOwned = object.metadata.ownerReferences && !live?.metadata.ownerReferences
  const owners = isNewlyOwned
    ? ['metadata.ownerReferences are stored, but the object is not deleted with its owner']
    : []
  return { object, warnings: [...checked.warnings, ...owners] }
}

function requireIdentity(
  { resource, name, namespace }: Call,
  { apiVersion, kind, metadata }: KubeObject,
): void {
  if (
    (apiVersion ?? resource.apiVersion) !== resource.apiVersion ||
    (kind ?? resource.kind) !== resource.kind
  )
    throw badRequest(
      `the body is a ${kind} of ${apiVersion}, and the path asks for a ${resource.kind} of ${resource.apiVersion}`,
    )
  if (metadata.name !== name)
    throw badRequest(
      `the name of the object (${metadata.name}) does not match the name on the URL (${name})`,
    )
  if (namespace !== undefined && (metadata.namespace ?? namespace) !== namespace)
    throw badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    )
}

/**
 * Throws 409 if a person has changed the object since the client read it. A status that has changed is no conflict,
 * since no client writes one. Nor is a later version, which the client may have from an agent with newer records.
 */
export function requireVersion(
  call: Call,
  state: State,
  held: Held,
  { uid, resourceVersion }: Fields,
): void {
  const { name, uid: present } = held.object.metadata
  if (uid && uid !== present)
    throw conflict(
      call.resource,
      name,
      `Precondition failed: UID in precondition: ${uid}, UID in object meta: ${present}`,
    )
  const latest = Math.max(
    versionOf(held),
    stampAt(state.now + state.backend.config.maxClockDriftMs),
  )
  const seen = Number(resourceVersion)
  if (resourceVersion && !(seen >= held.written && seen <= latest))
    throw conflict(call.resource, name)
}

const ofServer = [
  'uid',
  'creationTimestamp',
  'generation',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
]

function withOwnFields(
  { resource, namespace }: Call,
  state: State,
  object: KubeObject,
  live: KubeObject | undefined,
): KubeObject {
  const own = live?.metadata ?? { uid: randomUUID(), creationTimestamp: timeAt(state.now) }
  const metadata = {
    ...without(object.metadata, ...ofServer, 'namespace', 'resourceVersion', 'selfLink'),
    ...(namespace !== undefined && { namespace }),
    ...Object.fromEntries(Object.entries(own).filter(([field]) => ofServer.includes(field))),
  }
  return {
    ...without(object, 'status'),
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata,
  }
}

/** The generation counts the changes of the spec. */
function withGeneration(object: KubeObject, live: KubeObject | undefined): KubeObject {
  if (
    object.spec === undefined ||
    /^(Node|Namespace|Service|Pod|PersistentVolume.*)$/.test(object.kind)
  )
    return object
  if (live !== undefined && isEqual(object.spec, live.spec)) return object
  return withMetadata(object, { generation: (live?.metadata.generation ?? 0) + 1 })
}
