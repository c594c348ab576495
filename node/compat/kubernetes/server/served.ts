/** Lists every verb on every resource that this API serves. RBAC compares rules by which of these they allow. */
import { resources } from '../kinds/resources.ts'
import type { Fields } from '../objects/object.ts'
import { groupOf } from '../objects/refusals.ts'
import { entries } from '../rbac/decide.ts'
import { rbacGroup, readVerbs, type Wish, writeVerbs } from '../rbac/rules.ts'
import { extensions } from './extensions.ts'
import { subresourcesOf } from './subresources.ts'

const verbOfMethod: Fields = { GET: 'get', POST: 'create', PUT: 'update', PATCH: 'patch' }

export function servedWishes(): readonly Wish[] {
  const wishes = (verbs: readonly string[], of: Fields, subresource?: string): Wish[] => {
    const kind = { group: groupOf(of.apiVersion), plural: of.plural, isGlobal: !!of.isGlobal }
    return verbs.map((verb) => ({ ...kind, verb, subresource }))
  }
  const [rbac, core] = [`${rbacGroup}/v1`, 'v1']
  return [
    ...resources.flatMap((resource) => [
      ...wishes([...readVerbs, ...(resource.write ? writeVerbs : [])], resource),
      ...subresourcesOf(resource).flatMap(({ name, handlers }) => {
        const methods = entries.includes(name) ? ['POST'] : Object.keys(handlers)
        const verbs = methods.map((method) => verbOfMethod[method])
        return wishes(verbs, resource, name)
      }),
    ]),
    ...extensions.flatMap((each) => wishes(each.verbs, each)),
    ...wishes(['bind', 'escalate'], { apiVersion: rbac, plural: 'roles' }),
    ...wishes(['bind'], { apiVersion: rbac, plural: 'clusterroles' }),
    ...wishes(['escalate'], { apiVersion: rbac, plural: 'clusterroles', isGlobal: true }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'serviceaccounts' }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'users', isGlobal: true }),
    ...wishes(['impersonate'], { apiVersion: core, plural: 'groups', isGlobal: true }),
  ]
}
