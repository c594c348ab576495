/** Decides whether a webhook or a policy wants a request, and in which version. */

import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { JsonObject } from '../../shared/json.ts'
import { asJson } from '../../shared/json.ts'
import { fromFirstAutoscaler, toFirstAutoscaler } from '../kinds/autoscalers.ts'
import { fromNewEvent, toNewEvent } from '../kinds/new-events.ts'
import type { Resource } from '../kinds/resource.ts'
import { withDefaults } from '../objects/defaults.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields, KubeObject } from '../objects/object.ts'
import { groupOf, partsOf } from '../objects/refusals.ts'
import { selects } from '../objects/selectors.ts'
import { has } from '../rbac/rules.ts'
import { groupVersionKind } from '../schema/definitions.ts'
import type { KindName } from '../schema/types.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { type Attempt, groupsServing, namesResource, type Rule } from './rules.ts'

/** Returns the kind in this version if that is served, and else in another one. */
export type FindKind = (state: State, kind: KindName) => Resource | undefined

export interface Context {
  readonly state: State
  readonly findKind: FindKind
}

export function namespaceObject(state: State, name: string): KubeObject {
  const stored = state.documents.get(documentOf('namespaces', { namespace: '', name }))
  return (
    stored?.content().object ??
    withDefaults({ apiVersion: 'v1', kind: 'Namespace', metadata: { name } })
  )
}

/** `match` is a webhook, or the `matchResources` of a policy. */
export function isSelected(state: State, match: Fields, attempt: Attempt): boolean {
  const { namespaceSelector = {}, objectSelector = {} } = match
  const { resource, namespace, object, oldObject } = attempt
  const isNamespace = builtInKind(resource) === 'Namespace'
  const around = namespace === undefined ? undefined : namespaceObject(state, namespace)
  const home = isNamespace ? (object ?? oldObject)! : around
  return (
    (home === undefined || selects(namespaceSelector, home.metadata.labels)) &&
    [object, oldObject].some((each) => each && selects(objectSelector, each.metadata?.labels))
  )
}

/** Returns the `apiVersion` in which the rules want the request, or undefined if they do not name it. */
export function wantedVersion(
  { state, findKind }: Context,
  rules: readonly Rule[] = [],
  matchPolicy: string | undefined,
  { resource, subresource, operation, name }: Attempt,
): string | undefined {
  const naming = rules
    .filter((rule) => has(rule.operations, operation) && namesResource(rule, resource, subresource))
    .filter(({ resourceNames = [name] }) => resourceNames.includes(name))
  const names = (rule: Rule, apiVersion: string): boolean =>
    has(rule.apiGroups, groupOf(apiVersion)) && has(rule.apiVersions, partsOf(apiVersion).version)
  if (naming.some((rule) => names(rule, resource.apiVersion))) return resource.apiVersion
  if (matchPolicy === 'Exact') return undefined
  for (const rule of naming)
    for (const group of groupsServing(resource))
      for (const version of rule.apiVersions ?? []) {
        const apiVersion = group === '' ? version : `${group}/${version}`
        const served = findKind(state, { apiVersion, kind: resource.kind })
        if (served && !served.isOutdated && names(rule, served.apiVersion)) return served.apiVersion
      }
  return undefined
}

/** Resolves with the object in another version of its group. `before` is what it was converted from, if anything. */
export async function converted(
  view: ClusterView,
  resource: Resource,
  object: KubeObject,
  apiVersion: string,
  before?: KubeObject,
): Promise<KubeObject> {
  if (object.apiVersion === apiVersion) return object
  if (resource.convert !== undefined) return resource.convert(view, object, apiVersion)
  if (builtInKind(object) === 'Event')
    return { ...(apiVersion === 'v1' ? fromNewEvent(object) : toNewEvent(object)), apiVersion }
  if (builtInKind(object) !== 'HorizontalPodAutoscaler') return { ...object, apiVersion }
  const isToFirst = apiVersion === 'autoscaling/v1'
  return {
    ...(isToFirst ? toFirstAutoscaler(object) : fromFirstAutoscaler(object, before)),
    apiVersion,
  }
}

/** Whether the request carries an object of the resource, and not a Scale or the like. */
export function carriesResource({ resource, object, oldObject }: Attempt): boolean {
  return (object ?? oldObject)!.kind === resource.kind
}

/** Resolves with the `request` of an AdmissionReview, without its `uid`. */
export async function requestOf(
  view: ClusterView,
  attempt: Attempt,
  apiVersion: string,
): Promise<JsonObject> {
  const { resource, subresource, operation, name, namespace, options } = attempt
  const inVersion = (each: KubeObject | null) =>
    each && carriesResource(attempt) ? converted(view, resource, each, apiVersion) : each
  const [object, oldObject] = [await inVersion(attempt.object), await inVersion(attempt.oldObject)]
  const resourceIn = (of: string) => ({ ...partsOf(of), resource: resource.plural })
  const optionsKind = `${operation[0]}${operation.slice(1).toLowerCase()}Options`
  return {
    kind: groupVersionKind((object ?? oldObject)!),
    resource: resourceIn(apiVersion),
    requestKind: groupVersionKind((attempt.object ?? attempt.oldObject)!),
    requestResource: resourceIn(resource.apiVersion),
    ...(subresource && { subResource: subresource, requestSubResource: subresource }),
    ...(name && { name }),
    ...(namespace && { namespace }),
    ...(builtInKind(resource) === 'Namespace' && { namespace: name }),
    operation,
    userInfo: { username: attempt.user.username, groups: [...attempt.user.groups] },
    object,
    oldObject,
    dryRun: attempt.isDryRun,
    options:
      operation === 'CONNECT'
        ? null
        : asJson({ apiVersion: 'meta.k8s.io/v1', kind: optionsKind, ...options }),
  }
}
