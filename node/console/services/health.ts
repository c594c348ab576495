/** How a service is: it serves as long as one instance is healthy. */
import type { Service } from '../../api/services.ts'
import type { State } from '../parts/states.ts'

export type { Service }

export function healthyOf({ endpoints }: Service): Service['endpoints'] {
  return endpoints.filter(({ healthy }) => healthy)
}

/** What stands by is as healthy, and the service is meant to lead to others. */
export function standbyOf({ endpoints }: Service): Service['endpoints'] {
  return endpoints.filter(({ standby }) => standby)
}

export function stateOf(service: Service): State {
  const healthy = healthyOf(service).length
  if (healthy === 0) return 'failing'
  return healthy + standbyOf(service).length < service.endpoints.length ? 'waiting' : 'healthy'
}

export function wordOn(service: Service): string {
  const [healthy, standby] = [healthyOf(service).length, standbyOf(service).length]
  const all = service.endpoints.length - standby
  const more = standby > 0 ? `, ${standby} standby` : ''
  return `${healthy} of ${all}${more}`
}
