/** Turns what a client wants into the object that is to be stored, or throws why it cannot be. */

import { randomUUID } from 'node:crypto'
import { stampAt } from '../../../../protocol/base/id.ts'
import type { Json } from '../../shared/json.ts'
import { withoutReviewNote } from '../admission/templates.ts'
import { writtenPartOf } from '../kinds/deletion.ts'
import { hasNamespace, isTerminatingNamespace, namespaces } from '../kinds/namespaces.ts'
import type { Held } from '../kinds/resource.ts'
import { withChoices, withDefaults, withOwnedDefaults } from '../objects/defaults.ts'
import { withGeneration } from '../objects/generation.ts'
import { isCustom } from '../objects/groups.ts'
import { type Fields, type KubeObject, timeAt, withMetadata, without } from '../objects/object.ts'
import { conflict, inTerminatingNamespace, invalid, notFound } from '../objects/refusals.ts'
import { asStored } from '../objects/shown-only.ts'
import { validate } from '../objects/validation.ts'
import type { Writer } from '../patch/owners.ts'
import { managerOf, recordUpdate } from '../patch/update.ts'
import { checkFields } from '../schema/check.ts'
import { badRequest } from '../schema/status-error.ts'
import type { State } from '../store/state.ts'
import type { Remark } from '../translate/fields.ts'
import { authorizeCreation } from './authorize.ts'
import { type Call, isApply } from './call.ts'
import { shown, versionOf } from './read.ts'

/** Returns what the client wants in the place of `live`, which is undefined if there is no such object. */
export type Change = (live: KubeObject | undefined, state: State) => Json

export interface Draft {
  readonly object: KubeObject
  /** What it replaces. */
  readonly live: KubeObject | undefined
  readonly warnings: readonly string[]
}

export function writerOf({ query, request, subresource }: Call, state: State): Writer {
  const manager = managerOf(query.get('fieldManager') ?? undefined, request.headers['user-agent'])
  return { manager, time: timeAt(state.now), ...(subresource && { subresource }) }
}

export function requireNamespace({ namespace }: Call, state: State): void {
  if (namespace === undefined) return
  if (!hasNamespace(state, namespace)) throw notFound(namespaces, namespace)
  if (isTerminatingNamespace(state, namespace)) throw inTerminatingNamespace(namespace)
}

/** Returns what the client wants, which is not checked yet. */
export function wantedBy(call: Call, state: State, change: Change, held: Held | undefined): Json {
  if (held === undefined && call.subresource !== undefined)
    throw notFound(call.resource, call.name!)
  if (call.request.method === 'POST' || (held === undefined && isApply(call)))
    authorizeCreation(call, state)
  if (held === undefined) requireNamespace(call, state)
  const live = held && shown(held)
  // What is only shown would count as a change by the applier, and conflict with the owner.
  return change(live && isApply(call) ? asStored(live, held!.object) : live, state)
}

/** Returns the object with its defaults and the owners of its fields. It is not validated yet. */
export function draftOf(call: Call, state: State, given: Json, held: Held | undefined): Draft {
  const { resource, query, subresource } = call
  const validation = resource.isStrict ? 'Strict' : (query.get('fieldValidation') ?? undefined)
  const checked = checkFields(resource, given, validation)
  const wanted = checked.object as KubeObject
  requireIdentity(call, wanted)
  if (held !== undefined) requireVersion(call, state, held, wanted.metadata)
  if (
    call.request.method === 'PUT' &&
    isCustom(resource) &&
    subresource !== 'scale' &&
    !wanted.metadata.resourceVersion
  )
    throw invalid(resource, call.name!, [
      {
        path: 'metadata.resourceVersion',
        message: 'Invalid value: 0: must be specified for an update',
      },
    ])
  const live = held && writtenPartOf(resource, held)
  const own = live?.metadata ?? { uid: randomUUID(), creationTimestamp: timeAt(state.now) }
  const complete = completed(call, wanted, live, own)
  const isOwned = isApply(call) && subresource !== 'scale'
  const object = isOwned ? complete : recordUpdate(resource, live, complete, writerOf(call, state))
  return { object: withChoices(object as KubeObject), live, warnings: checked.warnings }
}

/** Returns what a webhook has made of the draft, in the same form as that. */
export function redrafted(call: Call, { object, live }: Draft, patched: Json): KubeObject {
  const wanted = checkFields(call.resource, patched, 'Ignore').object as KubeObject
  requireIdentity(call, wanted)
  return withChoices(completed(call, wanted, live, object.metadata))
}

/** Returns the draft with its generation. `more` is what `check` of the kind has found. Throws 422. */
export function validated(call: Call, draft: Draft, more: readonly Remark[] = []): Draft {
  const { object, live } = draft
  // An earlier release may have stored it with fewer defaults.
  const before = live && call.resource.withDefaults === undefined ? withDefaults(live) : live
  const remarks = [...validate(object, before), ...more]
  if (remarks.length > 0) throw invalid(call.resource, call.name!, remarks)
  return { ...draft, object: withGeneration(call.resource, object, before) }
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
 * Throws 409 if a person has changed the object since the client read it. A change of a computed status is no
 * conflict. Nor is a later version, which the client may have from an agent with newer records.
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

/** Adds the defaults, and puts back what this request cannot change. `own` has the fields of the server. */
function completed(
  { resource, namespace, subresource }: Call,
  wanted: KubeObject,
  live: KubeObject | undefined,
  own: Fields,
): KubeObject {
  const { managedFields } = wanted.metadata
  const isOfStatus = subresource === 'status'
  const base = isOfStatus
    ? withMetadata(live!, managedFields ? { managedFields } : {})
    : withoutReviewNote(wanted)
  const status = isOfStatus || resource.status === 'inline' ? wanted.status : live?.status
  const metadata = {
    ...without(base.metadata, ...ofServer, 'namespace', 'resourceVersion', 'selfLink'),
    ...(namespace !== undefined && { namespace }),
    ...Object.fromEntries(Object.entries(own).filter(([field]) => ofServer.includes(field))),
  }
  const bare = {
    ...without(base, 'status'),
    apiVersion: resource.apiVersion,
    kind: resource.kind,
    metadata,
    ...(status !== undefined && { status }),
  }
  const complete = resource.withDefaults?.(bare) ?? withOwnedDefaults(bare, live === undefined)
  return asStored(complete, live)
}
