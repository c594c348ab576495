/** Lists every verb on every resource that this API serves. RBAC compares rules by which of these they allow. */
import { type Catalog, catalogOf } from '../custom/catalog.ts'
import type { Resource } from '../kinds/resource.ts'
import type { Fields } from '../objects/object.ts'
import { groupOf } from '../objects/refusals.ts'
import { entries } from '../rbac/decide.ts'
import { rbacGroup, readVerbs, type Wish, writeVerbs } from '../rbac/rules.ts'
import type { State } from '../store/state.ts'
import { extensions } from './extensions.ts'
import { builtInResources } from './kinds.ts'
import { subresourcesOf, verbOfMethod } from './subresources.ts'

const computed = new WeakMap<Catalog, readonly Wish[]>()

export function servedWishes(state: State): readonly Wish[] {
  const catalog = catalogOf(state)
  if (!computed.has(catalog))
    computed.set(catalog, [...builtInWishes(), ...catalog.resources().flatMap(wishesOn)])
  return computed.get(catalog)!
}

function wishes(verbs: readonly string[], of: Fields, subresource?: string): Wish[] {
  const kind = { group: groupOf(of.apiVersion), plural: of.plural, isGlobal: !!of.isGlobal }
  return verbs.map((verb) => ({ ...kind, verb, subresource }))
}

function wishesOn(resource: Resource): Wish[] {
  return [
    ...wishes([...readVerbs, ...(resource.write ? writeVerbs : [])], resource),
    ...subresourcesOf(resource).flatMap(({ name, handlers }) => {
      const methods = entries.includes(name) ? ['POST'] : Object.keys(handlers)
      const verbs = methods.map((method) => verbOfMethod[method])
      return wishes(verbs, resource, name)
    }),
  ]
}

function builtInWishes(): Wish[] {
  const [rbac, core] = [`${rbacGroup}/v1`, 'v1']
  return [
    ...builtInResources.flatMap(wishesOn),
    ...extensions.flatMap((each) => wishes(each.verbs, each)),
    ...wishes(['bind', 'escalate'], { apiVersion: rbac, plural: 'roles' }),
    ...wishes(['bind'], { apiVersion: rbac, plural: 'clusterroles' }),
    ...wishes(['escalate'], { apiVersion: rbac, plural: 'clusterroles', isGlobal: true }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'serviceaccounts' }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'users', isGlobal: true }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'groups', isGlobal: true }),
  ]
}
