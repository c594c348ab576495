/** Applies the roles of access tokens (node/access/) to Kubernetes, where a namespace is a folder. */
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import type { AccessRole, Grant } from '../../../../protocol/records/access-token.ts'
import {
  callerOf,
  covers,
  foldersText,
  hasRole,
  isConfined,
  requireCovered,
} from '../../../access/caller.ts'
import { noteSubjects } from '../../../access/gate.ts'
import { requireJobAllowed } from '../../../access/job-reach.ts'
import type { KubeObject } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { translate } from '../store/workloads.ts'
import { folderOf, workloadKinds } from '../translate/names.ts'
import { type Asked, type Call, objectIn } from './call.ts'

/** What somebody wants to do, as in a SelfSubjectAccessReview. */
export interface Wish {
  readonly isWrite: boolean
  readonly plural: string
  /** Whether the kind is in no namespace. */
  readonly isGlobal: boolean
  readonly namespace: string | undefined
  readonly name: string | undefined
  readonly subresource: string | undefined
}

const entries = ['exec', 'attach', 'portforward']
/** These kinds are in no namespace and tell nothing of any, so a token with folders may read them. */
const shared = [
  ...['nodes', 'storageclasses', 'priorityclasses', 'ingressclasses', 'customresourcedefinitions'],
  ...['mutatingwebhookconfigurations', 'validatingwebhookconfigurations'],
]

/** Whoever may submit can have a job print a Secret anyway, and helm keeps its releases in them. */
function roleFor({ isWrite, plural, isGlobal, subresource = '' }: Wish): AccessRole {
  if (entries.includes(subresource)) return 'operate'
  if (!isWrite) return plural === 'secrets' ? 'submit' : 'read'
  if (plural === 'nodes') return 'operate'
  return isGlobal && plural !== 'namespaces' ? 'admin' : 'submit'
}

export function seesNamespace(grant: Grant, namespace: string): boolean {
  return covers(grant, `${folderOf(namespace)}/`)
}

/** Returns why the grant does not allow it, or undefined if it does. Lists of all namespaces are filtered instead. */
export function objectionTo(grant: Grant, wish: Wish): string | undefined {
  if (wish.plural.startsWith('selfsubject')) return undefined
  const role = roleFor(wish)
  if (!hasRole(grant, role)) return `it needs the role ${role}, and the token has ${grant.role}`
  if (grant.folders === null) return undefined
  const only = `the token is for ${foldersText(grant)}`
  const namespace = wish.plural === 'namespaces' ? wish.name : wish.namespace
  if (namespace !== undefined)
    return seesNamespace(grant, namespace)
      ? undefined
      : `${only}, and not for the namespace ${namespace}: name another with --namespace`
  // The name of a new namespace is in the body, and is checked when it is written.
  if (wish.plural === 'namespaces') return undefined
  const isAllowed = !wish.isWrite && (!wish.isGlobal || shared.includes(wish.plural))
  return isAllowed ? undefined : `${only}, and this concerns the whole cluster`
}

/** Throws 403. */
export function authorize(asked: Asked, isGlobal: boolean): void {
  const { request, plural = '', name } = asked
  const wish = { ...asked, plural, isGlobal, isWrite: request.method !== 'GET' }
  noteSubject(asked, name ?? '')
  const objection = objectionTo(callerOf(request), wish)
  if (objection !== undefined) throw withCode(403, `${plural} is forbidden: ${objection}`)
  if (name === undefined && request.method === 'POST')
    noteSubject(asked, String(objectIn(asked).metadata?.name ?? ''))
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
  if (!isConfined(caller)) return
  if (object.kind === 'PersistentVolumeClaim' && !caller.hostAccess && mayBindPath(object))
    throw withCode(
      403,
      'spec.volumeName names a PersistentVolume, which is a path of a node: leave it out, or use a token that was ' +
        'made with --host-access',
    )
  const isWorkload = workloadKinds.includes(object.kind) && call.subresource !== 'scale'
  const whole = isWorkload ? translate(state, object, undefined, true).job : undefined
  const submitted = (plan.steps ?? []).flatMap((step) => ('spec' in step ? [step.spec] : []))
  for (const spec of [...submitted, ...(whole ? [whole] : [])]) {
    const checked = check(submittedJobSchema, spec)
    if (checked.ok) requireJobAllowed(caller, checked.value)
    else throw withCode(422, `its job is not valid: ${checked.issues.map(said).join('; ')}`)
  }
  for (const { volume } of plan.gifts ?? []) requireCovered(caller, volume.job)
}

function said({ path, message }: { path: string; message: string }): string {
  return `${path} ${message}`
}

function mayBindPath({ spec }: KubeObject): boolean {
  return Boolean(spec?.volumeName)
}
