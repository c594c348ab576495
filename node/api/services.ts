/** Services: where the healthy instances of a name are reached. How they are found is in node/tasks/services/. */

import { isIPv4 } from 'node:net'
import { boolean, type Infer, list, literal, object, optional } from '../../protocol/base/schema.ts'
import type { EndpointView, ServiceView } from '../../protocol/contract/service.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { tagsMax } from '../../protocol/records/job/service.ts'
import { byService } from '../../protocol/views/service.ts'
import { knowledgeOfAll, shardedJobsOf } from '../../protocol/views/sharded-service.ts'
import { flatMapInSlices } from '../base/slices.ts'
import { folder } from '../http/folder-parameter.ts'
import { type LazyList, lazyPage, listOf } from '../http/page.ts'
import { flag, paging } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { serviceName } from '../tasks/services/full-names.ts'
import { nearestFirst } from '../tasks/services/nearest.ts'
import type { Resolution, Resolved } from '../tasks/services/resolver/resolution.ts'
import { callerOf, requireCovered } from './auth/caller.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { nodeNames } from './find.ts'
import { subscriptionRoute } from './service-changes.ts'
import { meantService, noService } from './services/find-service.ts'
import { targetGroupsShape, targetsOf } from './services/prometheus.ts'
import { requireEndpoints } from './services/require-endpoints.ts'
import { ServiceWatches } from './services/watches.ts'
import { anyText, memberId, whole } from './shapes.ts'
import { buildIndexes, prefixOf } from './whole-cluster.ts'

const serviceSchema = object({
  name: anyText,
  /** It stays while instances move. Left out if no job says at which port the service is reached there. */
  address: optional(anyText),
  /** The name of that address in DNS. */
  dnsName: optional(anyText),
  /** The ports at that address for TCP, and those for UDP. */
  ports: optional(list(whole, 64)),
  udpPorts: optional(list(whole, 64)),
  /** Who says so: a holder that the DHT has named, the last answer of one, or this node's replica. */
  source: literal('dht', 'cache', 'replica'),
  /** The healthy ones first. Of these the first are on the node that answers, and the next ones in its zone. */
  endpoints: list(
    object({
      allocation: anyText,
      job: anyText,
      node: anyText,
      nodeId: memberId,
      host: anyText,
      port: whole,
      /** The port at the address of the service. */
      listen: optional(whole),
      /** The name that the job gives to the port. */
      portName: optional(anyText),
      /** Left out for TCP. */
      protocol: optional(literal('udp')),
      /** The service leads to it. */
      healthy: boolean(),
      /** It is as healthy as the others, and the service does not lead to it now, as to the replica of a database. */
      standby: optional(boolean()),
      /** Its share of the connections beside those of the others. Agents of older releases do not tell it. */
      weight: optional(whole),
      tags: list(anyText, tagsMax),
    }),
    100_000,
  ),
  /** `stale` may lack recent changes. Agents of older releases do not tell it. */
  completeness: optional(literal('complete', 'stale')),
})

const serviceShape: Shape = { name: 'Service', schema: serviceSchema }

export type Service = Infer<typeof serviceSchema>

type Presented = Omit<ServiceView, 'isSticky'>
type Origin = Omit<Resolved, 'service'>

/** As long as a request waits for an agent that is starting. */
const resolveMs = 5000

/** Returns a function that shows services of this view. Each node is looked up once for all of them. */
function presenter(view: ClusterView): (service: Presented, origin: Origin) => Service {
  const nameOf = nodeNames(view)
  const present = ({ member, ...rest }: EndpointView) => {
    const { allocation, job, host, port, listen, portName, isUdp, isStandby, weight, tags } = rest
    const place = { allocation, job, node: nameOf(member), nodeId: member, host, port }
    const names = { ...(listen && { listen }), ...(portName && { portName }) }
    const protocol = isUdp && { protocol: 'udp' as const }
    const health = { healthy: rest.healthy, ...(isStandby && { standby: true }) }
    return { ...place, ...names, ...protocol, ...health, weight, tags: [...tags] }
  }
  const compare = nearestFirst(view)
  return ({ name, address, ports, udpPorts, endpoints }, { source, completeness }) => ({
    name,
    ...(address && { address, dnsName: serviceName(name), ports }),
    ...(udpPorts.length > 0 && { udpPorts }),
    source,
    endpoints: endpoints.toSorted(compare).map(present),
    completeness,
  })
}

export function serviceRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/services',
      need: { role: 'read', subject: 'own' },
      forTasks: true,
      summary: 'List services and their endpoints, from the replicated state',
      query: { ...paging, folder },
      answers: { 200: { shape: listOf(serviceShape) }, ...problemAnswers(503) },
      async handle({ query, request }) {
        requireReplica(backend)
        await buildIndexes(backend.view(), byService)
        const present = presenter(backend.view())
        const view = viewFor(backend, request)
        const services: LazyList<ServiceView> = {
          names: view.serviceNames(prefixOf(query.folder)),
          itemsOf: (name) => serviceAsList(view, name),
          keyOf: ({ name }) => [name],
        }
        const names: LazyList<string> = {
          ...services,
          itemsOf: (name) => [name],
          keyOf: (name) => [name],
        }
        const { items } = await lazyPage(names, query, (name) => name)
        await requireEndpoints(backend, items, callerOf(request).folders)
        return lazyPage(services, query, (each) => present(each, originOf(backend, each.name)))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/services/http_sd',
      need: { role: 'read', subject: 'own' },
      forTasks: true,
      summary: 'List TCP endpoints for Prometheus `http_sd_configs`',
      answers: { 200: { shape: targetGroupsShape }, ...problemAnswers(503) },
      async handle({ request }) {
        requireReplica(backend)
        await buildIndexes(backend.view(), byService)
        const view = viewFor(backend, request)
        const nameOf = nodeNames(backend.view())
        const names = view.serviceNames()
        await requireEndpoints(backend, names, callerOf(request).folders)
        return await flatMapInSlices(names, (name) => targetsOf(serviceAsList(view, name), nameOf))
      },
    }),
    serviceRoute(backend),
    subscriptionRoute(backend),
  ]
}

function serviceAsList(view: ClusterView, name: string): ServiceView[] {
  const service = view.service(name)
  return service === undefined ? [] : [service]
}

/** A list from a replica that may lack anything would look like deletions. */
function requireReplica({ resolver }: Backend): Origin {
  const completeness = resolver?.completeness ?? 'complete'
  if (completeness === 'unknown') throw notKnownYet('all services')
  return { source: 'replica', completeness }
}

function originOf(backend: Backend, name: string): Origin {
  const [origin, view] = [requireReplica(backend), backend.view()]
  const knowledge = knowledgeOfAll(view, shardedJobsOf(view, name))
  if (knowledge === 'unknown') throw notKnownYet(name)
  return knowledge === 'stale' ? { ...origin, completeness: knowledge } : origin
}

function notKnownYet(what: string): RequestProblem {
  const detail = `this node does not know ${what} yet; ask again, or ask another`
  return new RequestProblem('not-ready', detail)
}

/** A watched service whose jobs are gone. */
const gone = { address: undefined, ports: [], udpPorts: [], endpoints: [] }

function serviceRoute(backend: Backend): Route {
  const lookUp = (name: string): Resolution =>
    backend.resolver?.lookUp(name) ?? {
      ...requireReplica(backend),
      service: backend.view().service(name),
    }
  const watches = new ServiceWatches(backend, () => {
    const view = backend.view()
    const present = presenter(view)
    return (name) => {
      const found = lookUp(name)
      return found === 'unknown' ? undefined : present(found.service ?? { ...gone, name }, found)
    }
  })
  return route({
    method: 'GET',
    path: '/v1/services/:name',
    need: { role: 'read', subject: 'own' },
    forTasks: true,
    summary:
      'Get the endpoints of a service by name, DNS name or virtual IP. A node that lacks its records asks a holder',
    query: {
      watch: flag(
        'Send it as a server-sent event, and again after each change, until the client disconnects.',
      ),
    },
    answers: { 200: { shape: serviceShape, events: true }, ...problemAnswers(404, 503) },
    endless: true,
    async handle({ params, query, request, reply }) {
      const view = viewFor(backend, request)
      const { resolver } = backend
      const name = meantService(view, params.name!, resolver?.isPartial)
      requireCovered(callerOf(request), name)
      // Holders are asked only by name.
      if (isIPv4(name) && resolver?.isPartial) throw notKnownYet(name)
      if (resolver === undefined) await requireEndpoints(backend, [name])
      const found = (await resolver?.resolve(name, resolveMs, true)) ?? lookUp(name)
      if (found === 'unknown') throw notKnownYet(name)
      if (found.service === undefined) throw noService(view, name)
      if (query.watch) return watches.add(name, reply)
      return presenter(view)(found.service, found)
    },
  })
}
