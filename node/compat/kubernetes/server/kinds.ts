/** Finds the kinds that are served now: the built-in ones, and those that CustomResourceDefinitions add. */
import { admissionKinds } from '../admission/kinds.ts'
import { withReviewedPods } from '../admission/templates.ts'
import { apiServices } from '../aggregation/api-services.ts'
import { withProxyAuthority } from '../aggregation/authority.ts'
import { catalogOf } from '../custom/catalog.ts'
import { definitions } from '../custom/definitions.ts'
import type { Resource } from '../kinds/resource.ts'
import { currentResources, resources } from '../kinds/resources.ts'
import { isCustom } from '../objects/groups.ts'
import { groupOf } from '../objects/refusals.ts'
import type { KindName } from '../schema/types.ts'
import { parseDocumentName, type Stored } from '../store/documents.ts'
import type { State } from '../store/state.ts'

export const builtInResources: readonly Resource[] = [
  ...resources.map(withReviewedPods).map(withProxyAuthority),
  ...admissionKinds,
  definitions,
  apiServices,
]

export function resourceAt(state: State, apiVersion: string, plural: string): Resource | undefined {
  if (isCustom({ apiVersion }))
    return catalogOf(state).served.get(apiVersion)?.get(plural)?.resource
  return builtInResources.find((each) => each.apiVersion === apiVersion && each.plural === plural)
}

/** A custom kind is another one after each change of its definition. */
export function isServed(state: State, resource: Resource): boolean {
  return !isCustom(resource) || resourceAt(state, resource.apiVersion, resource.plural) === resource
}

/** Returns the kind in this version if that is served, and else in another one. */
export function resourceOfKind(state: State, { apiVersion, kind }: KindName): Resource | undefined {
  const group = groupOf(apiVersion)
  const catalog = isCustom({ apiVersion }) ? catalogOf(state) : undefined
  const definition = catalog?.definitions.get(catalog.holders.get(`${group} kind ${kind}`) ?? '')
  const candidates = definition
    ? [...definition.served.map(({ resource }) => resource), definition.storage]
    : builtInResources
  const all = candidates.filter((each) => each.kind === kind && groupOf(each.apiVersion) === group)
  return all.find((each) => each.apiVersion === apiVersion) ?? all[0]
}

/** Returns a version of the kind whose objects can be read without a conversion webhook. */
export function storedResourceOfKind(state: State, kind: KindName): Resource | undefined {
  const resource = resourceOfKind(state, kind)
  return resource?.convert
    ? catalogOf(state).definitions.get(resource.storedAs!)!.storage
    : resource
}

export function resourceOfDocument(
  state: State,
  stored: Pick<Stored, 'name' | 'content'>,
): Resource | undefined {
  const { object } = stored.content()
  if (!isCustom(object)) return resourceOfKind(state, object)
  return catalogOf(state).definitions.get(parseDocumentName(stored.name)?.plural ?? '')?.storage
}

/** Each object that can be deleted from a namespace is of exactly one of these. */
export function namespacedResources(state: State): Resource[] {
  const builtIn = currentResources.map(
    ({ apiVersion, plural }) => resourceAt(state, apiVersion, plural)!,
  )
  const custom = [...catalogOf(state).definitions.values()].map(({ storage }) => storage)
  return [...builtIn, ...custom].filter((each) => !each.isGlobal && each.remove)
}
