/** Refuses the requests that the caller may not make. docs/compatibility/kubernetes.md has the rules. */
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import type { Grant } from '../../../../protocol/records/access-token.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { callerOf, isAlmighty, requireCovered } from '../../../api/auth/caller.ts'
import { noteSubjects } from '../../../api/auth/gate.ts'
import { requireJobAllowed, requireOwnFolder } from '../../../api/auth/job-reach.ts'
import { accountsOf } from '../../../cluster/identity/account-bundle.ts'
import { builtInKind } from '../objects/groups.ts'
import type { KubeObject } from '../objects/object.ts'
import { groupOf, withCode } from '../objects/refusals.ts'
import { builtInPlural, entries, isByRole, objectionTo } from '../rbac/decide.ts'
import { type Wish, wishText } from '../rbac/rules.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { translate } from '../store/workloads.ts'
import { folderOf, workloadKinds } from '../translate/names.ts'
import { requireAdmissionHeld } from './admission-rights.ts'
import { type Asked, type Call, isSet, objectIn } from './call.ts'
import { requireAccountHeld, requireHeld } from './escalation.ts'

/** A shell needs `create` also where it begins with a GET, so that no rule for reading gives one. */
function verbOf(asked: Asked): string {
  const { request, name, subresource } = asked
  if (entries.includes(subresource ?? '')) return 'create'
  if (request.method === 'DELETE') return name === undefined ? 'deletecollection' : 'delete'
  if (request.method !== 'GET') return { POST: 'create', PUT: 'update' }[request.method] ?? 'patch'
  if (subresource === undefined && isSet(asked, 'watch')) return 'watch'
  return name === undefined ? 'list' : 'get'
}

function wishOf(asked: Asked, isGlobal: boolean): Wish {
  const { apiVersion, plural = '', query, request } = asked
  const subresource = asked.subresource?.startsWith('proxy/') ? 'proxy' : asked.subresource
  // A client that may see one object only lists and watches it by its name.
  const selector = request.method === 'GET' ? (query.get('fieldSelector') ?? '') : ''
  const name = asked.name ?? /^metadata\.name==?([^,=\\]+)$/.exec(selector)?.[1]
  const group = groupOf(apiVersion)
  const namespace = builtInPlural({ group, plural }) === 'namespaces' ? name : asked.namespace
  return { verb: verbOf(asked), group, plural, subresource, isGlobal, namespace, name }
}

export function userNameOf({ user, name }: Grant): string {
  return user ?? `starling:${name}`
}

/** Throws 403. */
export function requireAllowed(state: State, grant: Grant, wish: Wish): void {
  const objection = objectionTo(state, grant, wish)
  if (objection === undefined) return
  const what = wish.name === undefined ? wish.plural : `${wish.plural} "${wish.name}"`
  const refusal = `User "${userNameOf(grant)}" cannot ${wishText(wish)}`
  throw withCode(403, `${what} is forbidden: ${refusal}: ${objection}`)
}

/** Throws 403. */
export function authorize(asked: Asked, isGlobal: boolean, state = asked.store.state()): void {
  const { request, name } = asked
  noteSubject(asked, name ?? '')
  requireAllowed(state, callerOf(request), wishOf(asked, isGlobal))
  if (name === undefined && request.method === 'POST')
    noteSubject(asked, String(objectIn(asked).metadata?.name ?? ''))
}

/** The answer of an extension API cannot be cut down to a token's folders, so a list of all namespaces is global. */
export function authorizeProxied(asked: Asked, state: State): void {
  noteSubject(asked, asked.name ?? '')
  requireAllowed(state, callerOf(asked.request), wishOf(asked, asked.namespace === undefined))
}

/** The name of a new object may not have been in the path, and a patch can create one, too. Throws 403. */
export function authorizeCreation(call: Call, state: State): void {
  const [caller, wish] = [callerOf(call.request), wishOf(call, call.resource.isGlobal ?? false)]
  noteSubject(call, call.name!)
  requireAllowed(state, caller, {
    ...wish,
    verb: 'create',
    name: undefined,
    namespace: call.namespace,
  })
  if (builtInPlural(wish) === 'namespaces') requireCovered(caller, `${folderOf(call.name!)}/`)
}

function noteSubject({ request, plural, namespace = 'default' }: Asked, name: string): void {
  const [folder, last] =
    plural === 'namespaces' ? [folderOf(name), ''] : [folderOf(namespace), name]
  noteSubjects(request, folder === '' ? [last].filter(Boolean) : [`${folder}/${last}`])
}

/**
 * Throws unless the caller may write this object, with the jobs that come of it. An object is translated again when
 * others around it change, with nobody to ask. So what it could become is checked, and not only what it changes now.
 */
export function authorizeWrite(call: Call, state: State, object: KubeObject, plan: Plan): void {
  const caller = callerOf(call.request)
  if (isAlmighty(caller)) return
  requireHeld(state, caller, object)
  requireAdmissionHeld(state, caller, object)
  if (!caller.hostAccess) requireNoPath(object, plan)
  const isWorkload = workloadKinds.includes(builtInKind(object)) && call.subresource !== 'scale'
  const whole = isWorkload ? translate(state, object, undefined, true).job : undefined
  const submitted = (plan.steps ?? []).flatMap((step) => ('spec' in step ? [step.spec] : []))
  const isByBinding = !isByRole(caller, wishOf(call, call.resource.isGlobal ?? false))
  for (const spec of [...submitted, ...(whole ? [whole] : [])].map(validJob)) {
    requireJobAllowed(caller, spec)
    if (isByBinding) requireOwnFolder(spec)
    requireAccountsHeld(state, caller, spec)
  }
  for (const { volume } of plan.gifts ?? []) requireCovered(caller, volume.job)
}

/** Throws 403 unless the caller may run this job, or enter it, as far as its service accounts are concerned. */
export function requireAccountsHeld(state: State, grant: Grant, { id, tasks }: JobSpec): void {
  for (const account of accountsOf(id, tasks)) requireAccountHeld(state, grant, account)
}

function validJob(spec: unknown): JobSpec {
  const checked = check(submittedJobSchema, spec)
  if (checked.ok) return checked.value
  const issues = checked.issues.map(({ path, message }) => `${path} ${message}`)
  throw withCode(422, `its job is not valid: ${issues.join('; ')}`)
}

function requireNoPath(object: KubeObject, { boundVolume }: Plan): void {
  const [kind, { metadata }] = [builtInKind(object), object]
  const needs = 'a token created with --host-access'
  if (kind === 'PersistentVolume')
    throw withCode(403, `the PersistentVolume ${metadata.name} is a host path: use ${needs}`)
  if (boundVolume === undefined) return
  throw withCode(
    403,
    `the claim would get the PersistentVolume ${boundVolume}, which is a host path: ` +
      `leave out spec.volumeName and spec.storageClassName, or use ${needs}`,
  )
}
