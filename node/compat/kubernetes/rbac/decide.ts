/**
 * Decides a wish. The folders of a token are a wall that nothing leads through. Within them the token may do what its
 * role allows (node/api/auth/), and also what bindings give to its user and groups.
 */
import type { AccessRole, Grant } from '../../../../protocol/records/access-token.ts'
import { covers, foldersText, hasRole } from '../../../api/auth/caller.ts'
import { accountOfUser } from '../../../cluster/identity/account-token.ts'
import { isCustomGroup } from '../objects/groups.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { folderOf } from '../translate/names.ts'
import { rulesFor } from './bindings.ts'
import { allows, allowsUrl, type Rule, readVerbs, type Wish } from './rules.ts'

export const entries = ['exec', 'attach', 'portforward']

/** These kinds are in no namespace and tell nothing of any, so a token with folders may read them. */
const shared = [
  'nodes',
  'storageclasses',
  'priorityclasses',
  'ingressclasses',
  'customresourcedefinitions',
]

/** A custom kind may have the plural of a built-in one, and must not get the rules of that. */
export function builtInPlural({ group, plural }: Pick<Wish, 'group' | 'plural'>): string {
  return isCustomGroup(group) ? '' : plural
}

/** Whoever may submit can have a job print a Secret anyway, and helm keeps its releases in them. */
function roleFor(wish: Wish): AccessRole {
  const { verb, isGlobal, namespace, subresource = '' } = wish
  const plural = builtInPlural(wish)
  if (entries.includes(subresource)) return 'operate'
  if (readVerbs.includes(verb)) return ['secrets', '*'].includes(plural) ? 'submit' : 'read'
  // Each of these stands for all that can be done in a namespace, or in the cluster.
  if (plural === '*' || verb === 'bind' || verb === 'escalate')
    return namespace === undefined ? 'admin' : 'operate'
  if (plural === 'nodes') return 'operate'
  if (plural === 'resourcequotas') return 'admin'
  return isGlobal && plural !== 'namespaces' ? 'admin' : 'submit'
}

export function isByRole(grant: Grant, wish: Wish): boolean {
  return hasRole(grant, roleFor(wish))
}

export function seesNamespace(grant: Grant, namespace: string): boolean {
  return covers(grant, `${folderOf(namespace)}/`)
}

/**
 * Whether the token is served only the part that is in its folders. That is so for lists of all namespaces. The name of
 * a new namespace is in the body, and is checked when it is written.
 */
function isServedInPart({ folders }: Grant, wish: Wish): boolean {
  if (folders === null || wish.namespace !== undefined) return false
  return builtInPlural(wish) === 'namespaces' || (readVerbs.includes(wish.verb) && !wish.isGlobal)
}

function beyondFolders(grant: Grant, wish: Wish): string | undefined {
  if (grant.folders === null || isServedInPart(grant, wish)) return undefined
  const [{ namespace, verb }, plural] = [wish, builtInPlural(wish)]
  const only = `the token is for ${foldersText(grant)}`
  if (plural === 'resourcequotas' && !readVerbs.includes(verb))
    return `${only}, and only a token for the whole cluster changes quotas`
  if (namespace !== undefined)
    return seesNamespace(grant, namespace)
      ? undefined
      : `${only}, and not for the namespace ${namespace}: name another with --namespace`
  const isShared = readVerbs.includes(verb) && shared.includes(plural)
  return isShared ? undefined : `${only}, and this concerns the whole cluster`
}

/** An account that does not exist has no rights. Its pods run all the same, since it may be written after them. */
export function boundRules(state: State, grant: Grant, namespace: string | undefined): Rule[] {
  const account = accountOfUser(grant.user)
  const isMissing =
    account !== undefined &&
    account.name !== 'default' &&
    !state.documents.has(documentOf('serviceaccounts', account))
  return isMissing ? [] : rulesFor(state, grant, namespace)
}

/** Returns why the grant does not allow it, or undefined if it does. */
export function objectionTo(state: State, grant: Grant, wish: Wish): string | undefined {
  if (builtInPlural(wish).startsWith('selfsubject')) return undefined
  const beyond = beyondFolders(grant, wish)
  if (beyond !== undefined || isByRole(grant, wish)) return beyond
  if (boundRules(state, grant, wish.namespace).some((rule) => allows(rule, wish))) return undefined
  if (grant.role === 'none') return 'no RoleBinding or ClusterRoleBinding allows it'
  return `it needs the role ${roleFor(wish)} or a binding, and the token has ${grant.role}`
}

/** Whether the grant allows the whole of the wish, so that its holder may give that to others. */
export function holds(state: State, grant: Grant, wish: Wish): boolean {
  return !isServedInPart(grant, wish) && objectionTo(state, grant, wish) === undefined
}

export const metricsWish: Wish = {
  verb: 'get',
  group: '',
  plural: 'nodes',
  subresource: 'metrics',
  isGlobal: true,
}

/** An agent is both the API server and the kubelet of its node, so a rule for the metrics of either one will do. */
export function givesMetrics(rule: Rule): boolean {
  return allowsUrl(rule, 'get', '/metrics') || allows(rule, metricsWish)
}

export function mayReadMetrics(state: State, grant: Grant): boolean {
  return hasRole(grant, 'read') || boundRules(state, grant, undefined).some(givesMetrics)
}
