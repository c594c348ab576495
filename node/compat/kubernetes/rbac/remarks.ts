/** What is refused in a role or a binding, and what its writer is warned of. */
import type { Fields, KubeObject } from '../objects/object.ts'
import type { State } from '../store/state.ts'
import type { Remark } from '../translate/fields.ts'
import { accountsNamedBy, broadGroups, rulesOfBinding } from './bindings.ts'
import { type Rule, rbacGroup } from './rules.ts'

/** Each write of a role or a binding compares its rules with some 700 things that can be done. */
const rulesMax = 1000

function when(holds: unknown, path: string, message: string): Remark[] {
  return holds ? [{ path, message }] : []
}

export function refusalsOf(object: KubeObject): Remark[] {
  return object.kind.endsWith('Binding') ? checkBinding(object) : checkRole(object)
}

function checkRole({ kind, rules = [], aggregationRule }: KubeObject): Remark[] {
  const selectsNothing = aggregationRule && !aggregationRule.clusterRoleSelectors
  return [
    ...when(rules.length > rulesMax, 'rules', `Too many: a role has at most ${rulesMax} rules`),
    ...when(selectsNothing, 'aggregationRule.clusterRoleSelectors', 'Required value'),
    ...(rules as Rule[]).flatMap((rule, i) => checkRule(rule, `rules[${i}]`, kind)),
  ]
}

function checkRule(rule: Rule, path: string, kind: string): Remark[] {
  const required = (field: keyof Rule, hint: string) =>
    when(!rule[field]?.length, `${path}.${field}`, `Required value: ${hint}`)
  const verbs = required('verbs', 'name at least one, such as get')
  if (!rule.nonResourceURLs?.length)
    return [
      ...verbs,
      ...required('apiGroups', 'name at least one; that of pods is ""'),
      ...required('resources', 'name at least one, such as pods'),
    ]
  const isMixed = [rule.apiGroups, rule.resources, rule.resourceNames].some((each) => each?.length)
  const at = `${path}.nonResourceURLs`
  return [
    ...verbs,
    ...when(kind === 'Role', at, 'Invalid value: a URL is in no namespace; write a ClusterRole'),
    ...when(isMixed, at, 'Invalid value: a rule is about resources or about URLs; write two rules'),
  ]
}

function checkBinding({ kind, roleRef = {}, subjects = [] }: KubeObject): Remark[] {
  const roleKinds = kind === 'RoleBinding' ? ['Role', 'ClusterRole'] : ['ClusterRole']
  return [
    ...oneOf('roleRef.apiGroup', roleRef.apiGroup, [rbacGroup]),
    ...oneOf('roleRef.kind', roleRef.kind, roleKinds),
    ...when(!roleRef.name, 'roleRef.name', 'Required value'),
    ...(subjects as Fields[]).flatMap((each, i) => checkSubject(each, `subjects[${i}]`, kind)),
  ]
}

function checkSubject(subject: Fields, path: string, bindingKind: string): Remark[] {
  const { kind, name, namespace, apiGroup = '' } = subject
  const isAccount = kind === 'ServiceAccount'
  const isNowhere = isAccount && !namespace && bindingKind === 'ClusterRoleBinding'
  const isStranger = ['system:anonymous', 'system:unauthenticated'].includes(name)
  const noStrangers =
    'Invalid value: a request without a token is refused before any binding is read; give that client a token'
  return [
    ...oneOf(`${path}.kind`, kind, ['ServiceAccount', 'User', 'Group']),
    ...oneOf(`${path}.apiGroup`, apiGroup, [isAccount ? '' : rbacGroup]),
    ...when(!name, `${path}.name`, 'Required value'),
    ...when(isStranger, `${path}.name`, noStrangers),
    ...when(isNowhere, `${path}.namespace`, 'Required value'),
  ]
}

function oneOf(path: string, value: string, supported: readonly string[]): Remark[] {
  const message = `Unsupported value: "${value ?? ''}": supported values: "${supported.join('", "')}"`
  return when(!supported.includes(value), path, message)
}

/** Each is a sentence. */
export function warningsOf(state: State, object: KubeObject): string[] {
  const { kind, roleRef, subjects = [] } = object
  if (!kind.endsWith('Binding')) return []
  if (rulesOfBinding(state, object) === undefined)
    return [
      `roleRef names the ${roleRef.kind} ${roleRef.name}, and grants nothing until that exists`,
    ]
  return (subjects as Fields[]).flatMap((subject, i) => {
    if (kind === 'ClusterRoleBinding' && broadGroups.includes(subject.name))
      return `subjects[${i}] gives each service account these rights only in its own namespace`
    const { namespace } = accountsNamedBy(subject, object) ?? object.metadata
    if (namespace === object.metadata.namespace) return []
    return `subjects[${i}] reaches beyond the namespace ${namespace}: trust whoever may submit there with these rights`
  })
}
