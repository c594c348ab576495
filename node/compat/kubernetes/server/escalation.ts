/**
 * Nobody gets or gives more than he has: not by a role, not by a binding, and not by acting as a service account. Rules
 * are compared by what they allow here, so one about a built-in kind that is not served needs no rights. A custom
 * kind may be defined later, so all that a rule names in such a group counts.
 */
import type { Grant } from '../../../../protocol/records/access-token.ts'
import { isAlmighty } from '../../../api/auth/caller.ts'
import type { Account } from '../../../cluster/identity/account-token.ts'
import { isCustomGroup } from '../objects/groups.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { groupOf, withCode } from '../objects/refusals.ts'
import { accountsNamedBy, outerBindings, rulesOfBinding } from '../rbac/bindings.ts'
import { builtInPlural, givesMetrics, holds, mayReadMetrics, metricsWish } from '../rbac/decide.ts'
import { allowsSome, type Rule, rbacGroup, type Wish, wishText } from '../rbac/rules.ts'
import type { Scope, State } from '../store/state.ts'

/** Returns what a binding in this namespace can allow, or without one what a ClusterRoleBinding can. */
export function wishesIn({ served }: State, namespace: Scope): readonly Wish[] {
  if (namespace === undefined) return served
  const isOwnNamespace = (wish: Wish) =>
    builtInPlural(wish) === 'namespaces' && !['create', 'deletecollection'].includes(wish.verb)
  const within = served.filter((wish) => !wish.isGlobal || isOwnNamespace(wish))
  return within.map((wish) => ({ ...wish, namespace }))
}

/** Each is compared with all rules. */
const futureWishesMax = 5000
/** It stands for any group that may be defined later. */
const anyCustomGroup = '*.*'

/** Returns what the rules would allow on custom kinds that are not defined yet. */
function futureWishes({ served }: State, rules: readonly Rule[], namespace: Scope): Wish[] {
  const defined = new Set(served.map(({ group, plural }) => `${plural}.${group}`))
  const isGlobal = namespace === undefined
  const wishes: Wish[] = []
  for (const { apiGroups = [], resources = [], verbs = [] } of rules) {
    const groups = apiGroups
      .map((each) => (each === '*' ? anyCustomGroup : each))
      .filter(isCustomGroup)
    if (wishes.length + groups.length * resources.length * verbs.length > futureWishesMax)
      throw withCode(403, 'the rules name too many custom resources to be compared: ask an admin')
    for (const group of groups)
      for (const [plural = '', subresource] of resources.map((each) => each.split('/')))
        if (!defined.has(`${plural}.${group}`))
          wishes.push(
            ...verbs.map((verb) => ({ verb, group, plural, subresource, isGlobal, namespace })),
          )
  }
  return wishes
}

/** Returns something that the rules allow and the grant does not. */
function lacking(state: State, grant: Grant, rules: readonly Rule[], namespace: Scope) {
  for (const wish of [...wishesIn(state, namespace), ...futureWishes(state, rules, namespace)]) {
    const giving = rules.filter((rule) => allowsSome(rule, wish))
    if (giving.length === 0 || holds(state, grant, wish)) continue
    for (const { resourceNames = [] } of giving) {
      const isHeld = (name: string) => holds(state, grant, { ...wish, name })
      if (resourceNames.length === 0 || !resourceNames.every(isHeld)) return wish
    }
  }
  const isGiven = namespace === undefined && rules.some(givesMetrics)
  return isGiven && !mayReadMetrics(state, grant) ? metricsWish : undefined
}

/** Throws 403 if the object is a role or a binding that gives what the grant does not have. */
export function requireHeld(state: State, grant: Grant, object: KubeObject): void {
  if (groupOf(object.apiVersion) !== rbacGroup || isAlmighty(grant)) return
  const { kind, metadata, roleRef, aggregationRule } = object
  const { name, namespace } = metadata
  const refuse = (why: string) => withCode(403, `${kind} ${name} is forbidden: ${why}`)
  if (roleRef !== undefined) requireSubjectsHeld(state, grant, object, refuse)
  const role = roleRef ?? { kind, name }
  const [verb, plural] = [roleRef ? 'bind' : 'escalate', `${role.kind.toLowerCase()}s`]
  const isGlobal = namespace === undefined
  if (holds(state, grant, { verb, group: rbacGroup, plural, isGlobal, namespace, name: role.name }))
    return
  if (aggregationRule !== undefined)
    throw refuse('aggregationRule can gather any rights, so it needs the verb escalate')
  const rules = roleRef ? rulesOfBinding(state, object) : (object.rules ?? [])
  if (rules === undefined)
    throw refuse(
      `roleRef names the ${role.kind} ${role.name}, which does not exist: write it first`,
    )
  const wish = lacking(state, grant, rules, namespace)
  if (wish === undefined) return
  throw refuse(
    `the request is attempting to grant RBAC permissions not currently held: ${roleRef ? 'roleRef' : 'rules'} ` +
      `would allow to ${wishText(wish)}. Leave that out, or ask somebody who may do it`,
  )
}

/** A binding keeps those from an account who lack its new rights. So nobody may bind the accounts of strangers. */
function requireSubjectsHeld(
  state: State,
  grant: Grant,
  binding: KubeObject,
  refuse: (why: string) => Error,
): void {
  for (const [i, subject] of ((binding.subjects ?? []) as Fields[]).entries()) {
    const { namespace } = accountsNamedBy(subject, binding) ?? binding.metadata
    const wish = { verb: 'create', group: '', plural: 'pods', isGlobal: false, namespace }
    if (namespace !== binding.metadata.namespace && !holds(state, grant, wish))
      throw refuse(
        `subjects[${i}] is of the namespace ${namespace}: ask somebody who may run pods there`,
      )
  }
}

/**
 * As in Kubernetes, whoever may run pods in a namespace has what its accounts may do there. But this throws 403 unless
 * the grant has all that the account may do elsewhere.
 */
export function requireAccountHeld(state: State, grant: Grant, account: Account): void {
  if (isAlmighty(grant)) return
  for (const binding of outerBindings(state, account)) {
    const rules = rulesOfBinding(state, binding) ?? []
    const wish = lacking(state, grant, rules, binding.metadata.namespace)
    if (wish === undefined) continue
    throw withCode(
      403,
      `the service account ${account.name} of ${account.namespace} may ${wishText(wish)}, and this token may not. ` +
        'So it cannot act as that account, or write or exec into its pods: use another account, or ask an admin',
    )
  }
}
