/** Puts requests before the admission webhooks and policies. Their code is loaded when a rule names the resource. */

import { callerOf } from '../../../api/auth/caller.ts'
import type { Json } from '../../shared/json.ts'
import type { Admission } from '../admission/admission.ts'
import { type Attempt, hasRulesFor, type Requester } from '../admission/rules.ts'
import { hasTemplate, withReviewedTemplate } from '../admission/templates.ts'
import { pods } from '../kinds/pods.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { type Fields, type KubeObject, without } from '../objects/object.ts'
import { groupsOf } from '../rbac/bindings.ts'
import type { State } from '../store/state.ts'
import type { Store } from '../store/store.ts'
import { userNameOf } from './authorize.ts'
import { type Call, isDryRun, isSet, objectIn, warn } from './call.ts'
import { type Draft, redrafted, validated } from './draft.ts'
import { resourceOfKind } from './kinds.ts'
import { findOrRefuse, shown } from './read.ts'

/** What a subresource such as `scale` shows of an object. Webhooks get that in the place of the object. */
export interface Projection {
  of(object: KubeObject): KubeObject
  onto(object: KubeObject, projected: Json): KubeObject
}

const whole: Projection = { of: (object) => object, onto: (_, patched) => patched as KubeObject }

/** Whether a webhook or a policy may want to see this write. Those on pods see the templates of workloads. */
export function isReviewed(state: State, { resource, subresource }: Call): boolean {
  const makesPods = subresource === undefined && hasTemplate(resource)
  return hasRulesFor(state, resource, subresource) || (makesPods && hasRulesFor(state, pods))
}

export function requesterOf(call: Call, isDry = isDryRun(call)): Requester {
  const caller = callerOf(call.request)
  return { user: { username: userNameOf(caller), groups: groupsOf(caller) }, isDryRun: isDry }
}

async function admissionOf(store: Store): Promise<Admission> {
  const { Admission } = await import('../admission/admission.ts')
  return new Admission(store, resourceOfKind)
}

/** Returns the draft as the mutating webhooks leave it, if it is valid and nobody objects. Throws a StatusError. */
export async function reviewWrite(
  call: Call,
  first: Draft,
  held: Held | undefined,
  { of, onto }: Projection = whole,
): Promise<Draft> {
  const { resource, store, namespace, name = '', subresource, query } = call
  const check = async (draft: Draft): Promise<Draft> =>
    validated(call, draft, await resource.check?.(draft.object, draft.live))
  if (!isReviewed(store.state(), call)) return check(first)
  const admission = await admissionOf(store)
  const subjectOf = (object: KubeObject): KubeObject =>
    of(held ? shown({ ...held, object: withComputedStatus(resource, object, held) }) : object)
  const attempt: Attempt = {
    ...requesterOf(call),
    operation: held === undefined ? 'CREATE' : 'UPDATE',
    resource,
    subresource,
    namespace,
    name,
    options: { fieldManager: query.get('fieldManager') ?? undefined },
    object: subjectOf(first.object),
    oldObject: held === undefined ? null : of(shown(held)),
  }
  try {
    let { object } = first
    await admission.mutate(attempt, (patched) => {
      object = redrafted(call, first, onto(object, patched))
      return subjectOf(object)
    })
    const draft = await check({ ...first, object })
    await admission.validate({ ...attempt, object: subjectOf(draft.object) })
    if (subresource !== undefined || !hasTemplate(resource)) return draft
    const template = await admission.reviewTemplate(attempt, draft.object, draft.live)
    return { ...draft, object: withReviewedTemplate(draft.object, template) }
  } finally {
    warn(call, admission.warnings)
  }
}

function withComputedStatus({ status }: Resource, object: KubeObject, held: Held): KubeObject {
  return status === undefined && held.object.status
    ? { ...object, status: held.object.status }
    : object
}

export interface Removal {
  readonly resource: Resource
  readonly held: Held
  readonly options?: Fields
}

/** Resolves with warnings. Throws a StatusError if a webhook or a policy objects. */
export async function reviewDeletion(
  store: Store,
  requester: Requester,
  { resource, held, options = {} }: Removal,
): Promise<readonly string[]> {
  if (!hasRulesFor(store.state(), resource)) return []
  const { name, namespace } = held.object.metadata
  const target = { resource, namespace, name, object: null, oldObject: shown(held) }
  const given = Object.fromEntries(Object.entries(options).filter(([, value]) => value))
  return reviewAsItIs(store, { ...requester, ...target, operation: 'DELETE', options: given })
}

async function reviewAsItIs(store: Store, attempt: Attempt): Promise<readonly string[]> {
  const admission = await admissionOf(store)
  await admission.mutate(attempt, undefined)
  await admission.validate(attempt)
  return admission.warnings
}

const connections: { readonly [subresource: string]: string } = {
  exec: 'PodExecOptions',
  attach: 'PodAttachOptions',
  portforward: 'PodPortForwardOptions',
}

/** Reviews a request for a subresource that writes no object, such as a shell or an eviction. */
export async function reviewAction(call: Call, kind: Fields | undefined): Promise<void> {
  const { resource, store, namespace, name = '', subresource = '', request } = call
  const isConnection = Object.hasOwn(connections, subresource)
  if (!isConnection && request.method !== 'POST') return
  if (!hasRulesFor(store.state(), resource, subresource)) return
  findOrRefuse(store.state(), call)
  const object = isConnection
    ? { apiVersion: 'v1', kind: connections[subresource], ...connectionOptions(call) }
    : { metadata: { name, namespace }, ...without(objectIn(call), 'status'), ...kind }
  const attempt: Attempt = {
    ...requesterOf(call),
    operation: isConnection ? 'CONNECT' : 'CREATE',
    resource,
    subresource,
    namespace,
    name,
    object: object as KubeObject,
    oldObject: null,
  }
  warn(call, await reviewAsItIs(store, attempt))
}

function connectionOptions(call: Call): Fields {
  const { query } = call
  const flags = ['stdin', 'stdout', 'stderr', 'tty'].filter((name) => isSet(call, name))
  return {
    ...Object.fromEntries(flags.map((name) => [name, true])),
    ...(query.has('container') && { container: query.get('container') }),
    ...(query.has('command') && { command: query.getAll('command') }),
    ...(query.has('ports') && { ports: query.getAll('ports').join(',').split(',').map(Number) }),
  }
}
