/** Which requests the rules of a webhook or a policy name. This is all that other requests pay for admission. */

import type { Resource } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { groupOf } from '../objects/refusals.ts'
import { has, type Rule as RoleRule } from '../rbac/rules.ts'
import type { State } from '../store/state.ts'

export const admissionVersion = 'admissionregistration.k8s.io/v1'

export const plurals = {
  mutating: 'mutatingwebhookconfigurations',
  validating: 'validatingwebhookconfigurations',
  policies: 'validatingadmissionpolicies',
  bindings: 'validatingadmissionpolicybindings',
}

export interface Requester {
  readonly user: { readonly username: string; readonly groups: readonly string[] }
  readonly isDryRun: boolean
}

/** A request, as admission sees it. */
export interface Attempt extends Requester {
  readonly operation: 'CREATE' | 'UPDATE' | 'DELETE' | 'CONNECT'
  readonly resource: Resource
  readonly subresource?: string | undefined
  readonly namespace: string | undefined
  readonly name: string
  readonly options?: Fields
  readonly object: KubeObject | null
  readonly oldObject: KubeObject | null
}

export interface Rule extends Pick<RoleRule, 'apiGroups' | 'resources' | 'resourceNames'> {
  readonly operations?: readonly string[]
  readonly apiVersions?: readonly string[]
  readonly scope?: string
}

/** These objects are served in two groups. */
const twins: { readonly [kind: string]: readonly string[] } = {
  Event: ['', 'events.k8s.io'],
  Ingress: ['networking.k8s.io', 'extensions'],
}

export function groupsServing(resource: Resource): readonly string[] {
  return twins[builtInKind(resource)] ?? [groupOf(resource.apiVersion)]
}

/** Whether the rule names the resource, in any group and version and for any operation. */
export function namesResource(rule: Rule, resource: Resource, subresource = ''): boolean {
  const { scope = '*', resources = [], apiGroups } = rule
  const isNamed = (text: string): boolean => {
    const [plural, below = ''] = text.split('/')
    return has([plural!], resource.plural) && has([below], subresource)
  }
  return (
    has([scope], resource.isGlobal ? 'Cluster' : 'Namespaced') &&
    groupsServing(resource).some((group) => has(apiGroups, group)) &&
    resources.some(isNamed)
  )
}

export function rulesIn({ webhooks = [], spec }: KubeObject): Rule[] {
  const ofPolicy = spec?.matchConstraints?.resourceRules ?? []
  return [...webhooks.flatMap(({ rules = [] }: Fields) => rules), ...ofPolicy]
}

/** The objects of admission are never reviewed, so that a broken webhook can be removed. */
export function hasRulesFor(state: State, resource: Resource, subresource?: string): boolean {
  const rules = state.once('admission rules', () =>
    [plurals.mutating, plurals.validating, plurals.policies]
      .flatMap((plural) => state.objects(plural))
      .flatMap(rulesIn),
  )
  return (
    resource.apiVersion !== admissionVersion &&
    rules.some((rule) => namesResource(rule, resource, subresource))
  )
}
