/**
 * Tells a task where the services of its folder are, as Kubernetes does: `REDIS_SERVICE_HOST` and `REDIS_SERVICE_PORT`.
 * In arguments and files the same is `{starling.service.redis}`. This matters most where services have no addresses on
 * the machine of the task. It then gets the place that a healthy instance had when the task started.
 */

import type { JobId } from '../../../protocol/base/id.ts'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { folderOf } from '../../../protocol/records/job/job-id.ts'
import { namedServices } from '../../../protocol/records/job/placeholder.ts'
import { serviceIn } from '../../../protocol/records/job/service.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'

/** Two short variables each are a hundredth of what Linux lets a program have. */
const servicesMax = 100

export function serviceVariables(places: ServicePlaces): { [variable: string]: string } {
  const variables = Object.entries(places).flatMap(([name, { host, port }]) => {
    const prefix = `${name.toUpperCase().replaceAll('-', '_')}_SERVICE`
    return [
      [`${prefix}_HOST`, host],
      [`${prefix}_PORT`, String(port)],
    ]
  })
  return Object.fromEntries(variables)
}

/** Where the services of a folder are reached, by their names without the folder. */
export interface ServicePlaces {
  readonly [name: string]: { readonly host: string; readonly port: number }
}

/** Returns the first services of the job's own folder. */
export function servicesNear(
  view: Pick<ClusterView, 'serviceNames' | 'service'>,
  job: JobId,
): ServiceView[] {
  const folder = folderOf(job)
  const near: ServiceView[] = []
  for (const name of view.serviceNames(folder && `${folder}/`)) {
    if (folderOf(name) === folder) near.push(view.service(name)!)
    if (near.length === servicesMax) break
  }
  return near
}

/** Returns the services that the task names, wherever they come in its folder. */
export function servicesNamed(
  view: Pick<ClusterView, 'service'>,
  job: JobId,
  task: TaskSpec,
): ServiceView[] {
  return namedServices(task, 'service').flatMap((name) => view.service(serviceIn(job, name)) ?? [])
}

export function servicePlaces(near: readonly ServiceView[], hasAddresses: boolean): ServicePlaces {
  const places = near.flatMap((service) => {
    const address = hasAddresses ? atAddress(service) : undefined
    const place = address ?? service.endpoints.find(({ healthy }) => healthy)
    const name = service.name.slice(service.name.lastIndexOf('/') + 1)
    return place === undefined ? [] : [[name, { host: place.host, port: place.port }]]
  })
  return Object.fromEntries(places)
}

export function atAddress({
  address,
  ports,
  udpPorts,
}: ServiceView): ServicePlaces[string] | undefined {
  const port = ports[0] ?? udpPorts[0]
  return address === undefined || port === undefined ? undefined : { host: address, port }
}
