/** All routes that a job asks for: in its services, and in the labels of Traefik and marathon-lb. */
import { remembered } from '../base/remembered.ts'
import type { JobSpec } from '../records/job/job.ts'
import { marathonRoutes } from './marathon-labels.ts'
import { traefikRoutes } from './traefik-labels.ts'
import { type Asked, isWish } from './wish.ts'

/** The services have up to 32 × 16 = 512 more. */
const ofLabelsMax = 256

export const askedBy = remembered((spec: JobSpec): readonly Asked[] => {
  const own = spec.services.flatMap((service, i) =>
    (service.routes ?? []).map((route, k) => ({
      field: `services[${i}].routes[${k}]`,
      route,
      service,
    })),
  )
  const labelled = [...traefikRoutes(spec), ...marathonRoutes(spec)]
  if (labelled.length <= ofLabelsMax) return [...own, ...labelled]
  return [
    ...own,
    { field: 'labels', problem: `they ask for more than ${ofLabelsMax} routes: split the job` },
  ]
})

/** Describes the first few labels that give no route. An edit of labels can take a site off the ingress. */
export function lostRoutesOf(spec: JobSpec): string[] {
  return askedBy(spec)
    .flatMap((each) => (isWish(each) ? [] : `${each.field} gives no route: ${each.problem}.`))
    .slice(0, 4)
}
