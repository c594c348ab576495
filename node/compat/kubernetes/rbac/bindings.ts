/** Finds the rules that bindings give to a user. */
import type { Grant } from '../../../../protocol/records/access-token.ts'
import {
  type Account,
  accountOfUser,
  userOfAccount,
} from '../../../cluster/identity/account-token.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { selects } from '../objects/selectors.ts'
import { documentOf } from '../store/documents.ts'
import type { Scope, State } from '../store/state.ts'
import { builtInBindings, builtInNamespacedRoles, builtInRoles } from './built-in.ts'
import type { Rule } from './rules.ts'

export type Identity = Pick<Grant, 'user' | 'groups'>

const everybody = 'system:authenticated'
const allAccounts = 'system:serviceaccounts'

/** These groups give a service account rights only in its own namespace, so no team can be given another's by them. */
export const broadGroups = [everybody, allAccounts]

export function groupsOf({ user, groups = [] }: Identity): string[] {
  const account = accountOfUser(user)
  const ofAccount = account ? [allAccounts, `${allAccounts}:${account.namespace}`] : []
  return [...new Set([...groups, ...ofAccount, everybody])]
}

/** A stored role that has the name of a built-in one is of an earlier release, and does not count. */
export function clusterRoles(state: State): ReadonlyMap<string, KubeObject> {
  return state.once('cluster roles', () => {
    const all = [...state.objects('clusterroles'), ...builtInRoles]
    return new Map(all.map((role) => [role.metadata.name, role]))
  })
}

/** A role with an `aggregationRule` has the rules of the roles that it selects, and none of its own. */
export function rulesOfRole(state: State, role: KubeObject): Rule[] {
  const reached = new Set([role])
  for (const { aggregationRule } of reached)
    for (const selector of aggregationRule?.clusterRoleSelectors ?? [])
      for (const other of clusterRoles(state).values())
        if (selects(selector, other.metadata.labels)) reached.add(other)
  return [...reached].flatMap(({ aggregationRule, rules = [] }) => (aggregationRule ? [] : rules))
}

/** Returns undefined if the role does not exist. */
export function rulesOfBinding(state: State, binding: KubeObject): Rule[] | undefined {
  const { kind, name } = binding.roleRef ?? {}
  const { namespace = '' } = binding.metadata
  const role =
    kind === 'ClusterRole'
      ? clusterRoles(state).get(name)
      : (builtInNamespacedRoles.find(
          ({ metadata }) => metadata.name === name && metadata.namespace === namespace,
        ) ?? state.documents.get(documentOf('roles', { namespace, name }))?.content().object)
  return role && rulesOfRole(state, role)
}

/** Returns the bindings that count in the namespace, or those of the whole cluster if none is given. */
function bindingsIn(state: State, namespace: Scope): KubeObject[] {
  const own = namespace === undefined ? [] : state.objects('rolebindings', namespace)
  return [...builtInBindings, ...state.objects('clusterrolebindings'), ...own]
}

/** Returns the service account that a subject of the binding names. A group of accounts has no name. */
export function accountsNamedBy(subject: Fields, { metadata }: KubeObject) {
  const { kind, name = '', namespace = metadata.namespace } = subject
  if (kind === 'ServiceAccount') return { namespace, name } as Account
  if (kind === 'User') return accountOfUser(name)
  if (!name.startsWith(`${allAccounts}:`)) return undefined
  return { namespace: name.slice(allAccounts.length + 1) as string, name: undefined }
}

function isFor(binding: KubeObject, identity: Identity, namespace: Scope): boolean {
  const account = accountOfUser(identity.user)
  const isAway = account !== undefined && account.namespace !== namespace
  const groups = groupsOf(identity).filter((each) => !(isAway && broadGroups.includes(each)))
  return (binding.subjects ?? []).some((subject: Fields) => {
    if (subject.kind === 'Group') return groups.includes(subject.name)
    if (identity.user === undefined) return false
    if (subject.kind === 'User') return subject.name === identity.user
    const named = subject.kind === 'ServiceAccount' && accountsNamedBy(subject, binding)
    return named && userOfAccount(named as Account) === identity.user
  })
}

/** Returns what bindings allow in this namespace, or without one in the whole cluster. */
export function rulesFor(state: State, identity: Identity, namespace: Scope): Rule[] {
  return state.once(`rules ${JSON.stringify([identity.user, identity.groups, namespace])}`, () =>
    bindingsIn(state, namespace)
      .filter((binding) => isFor(binding, identity, namespace))
      .flatMap((binding) => rulesOfBinding(state, binding) ?? []),
  )
}

/** Returns the bindings that give the account something outside of its namespace. It need not exist. */
export function outerBindings(state: State, account: Account): KubeObject[] {
  const all = [...bindingsIn(state, undefined), ...state.objects('rolebindings')]
  return all.filter((binding) => {
    const { namespace } = binding.metadata
    const identity = { user: userOfAccount(account) }
    return namespace !== account.namespace && isFor(binding, identity, namespace)
  })
}
