/** One route that a job or an Ingress of Kubernetes asks for, with the instances that it would lead to. */
import type { Stamp } from '../../../../protocol/base/id.ts'
import type { EndpointView, ServiceView } from '../../../../protocol/contract/service.ts'
import type { RouteSpec } from '../../../../protocol/records/job/service.ts'

export type Services = Pick<ReadonlyMap<string, ServiceView>, 'get'>

export interface Origin {
  readonly kind: 'job' | 'ingress'
  /** With its folder, such as `shop/web`. */
  readonly name: string
  /** Where it is written in there. */
  readonly field: string
}

export interface Offer extends Origin, Pick<ServiceView, 'scaled'> {
  readonly route: RouteSpec
  /** The host or the port that it claims, and since when. */
  readonly place: string
  readonly since: Stamp
  /** With its folder. */
  readonly service: string
  readonly endpoints: readonly EndpointView[]
  readonly isSticky: boolean
}

/** What was asked for and gives no route. */
export interface Refused extends Origin {
  readonly problem: string
}

/** Whether a request starts an instance if there is none. */
export function mayWake({ scaled = {} }: Offer): boolean {
  return Object.values(scaled).some((waitMs) => waitMs > 0)
}

export function isOffer(each: Offer | Refused): each is Offer {
  return 'route' in each
}
