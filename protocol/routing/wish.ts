/** What somebody wants the ingress to pass on, in whichever words he has said it. */
import { check } from '../base/schema.ts'
import { type RouteSpec, routeSchema, type ServiceSpec } from '../records/job/service.ts'

export interface Wish {
  /** Where it is written, such as `services[0].routes[1]`. */
  readonly field: string
  readonly route: RouteSpec
  readonly service: ServiceSpec
}

/** What was asked for and gives no route. */
export interface LeftOut {
  readonly field: string
  readonly problem: string
}

export type Asked = Wish | LeftOut

export function isWish(asked: Asked): asked is Wish {
  return 'route' in asked
}

/** Checks a route that was made of the words of another system. Fields that are undefined are left out. */
export function checkedRoute(draft: object): RouteSpec | string {
  const checked = check(routeSchema, JSON.parse(JSON.stringify(draft)))
  return checked.ok ? checked.value : `its ${checked.issues[0]!.path} ${checked.issues[0]!.message}`
}

export function wishFor(field: string, service: ServiceSpec, draft: object): Asked {
  const route = checkedRoute(draft)
  return typeof route === 'string' ? { field, problem: route } : { field, route, service }
}

/** `/api/` and `/api` are the same beginning of a path. */
export function pathOf({ path = '/', exact }: Pick<RouteSpec, 'path' | 'exact'>): string {
  return exact || path === '/' ? path : path.replace(/\/$/, '')
}
