/** Services: where the healthy instances of a name are reached. How they are found is in node/tasks/services/. */

import type { MemberId } from '../../protocol/base/id.ts'
import { boolean, type Infer, list, literal, object, optional } from '../../protocol/base/schema.ts'
import type { ServiceView } from '../../protocol/contract/service.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { tagsMax } from '../../protocol/records/job/service.ts'
import { byService } from '../../protocol/views/service.ts'
import { flatMapInSlices } from '../base/slices.ts'
import { readBytes } from '../http/body.ts'
import { folder } from '../http/folder-parameter.ts'
import { type LazyList, lazyPage, listOf } from '../http/page.ts'
import { flag, paging } from '../http/parameter.ts'
import { problemAnswers } from '../http/problem.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { serviceName } from '../tasks/services/full-names.ts'
import { type FoundEndpoint, ServiceLookup } from '../tasks/services/lookup.ts'
import { nearestFirst } from '../tasks/services/nearest.ts'
import { callerOf, requireCovered } from './auth/caller.ts'
import { viewFor } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { endpointsIn } from './cluster/answers.ts'
import { nodeNames } from './find.ts'
import { ask, wasForwarded } from './proxy.ts'
import { meantService, noService } from './services/find-service.ts'
import { targetGroupsShape, targetsOf } from './services/prometheus.ts'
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
  /** What has said which nodes provide it: the DHT now or some seconds ago, or the replica alone. */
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
})

const serviceShape: Shape = { name: 'Service', schema: serviceSchema }

export type Service = Infer<typeof serviceSchema>

type Presented = Omit<ServiceView, 'isSticky' | 'endpoints'> & {
  readonly endpoints: readonly FoundEndpoint[]
}

/** Returns a function that shows services of this view. Each node is looked up once for all of them. */
function presenter(view: ClusterView): (service: Presented, source: Service['source']) => Service {
  const nameOf = nodeNames(view)
  const present = ({ member, nodeName = nameOf(member), ...rest }: FoundEndpoint) => {
    const { allocation, job, host, port, listen, portName, isUdp, isStandby, weight, tags } = rest
    const place = { allocation, job, node: nodeName, nodeId: member, host, port }
    const names = { ...(listen && { listen }), ...(portName && { portName }) }
    const protocol = isUdp && { protocol: 'udp' as const }
    const health = { healthy: rest.healthy, ...(isStandby && { standby: true }) }
    return { ...place, ...names, ...protocol, ...health, weight, tags: [...tags] }
  }
  const compare = nearestFirst(view)
  return ({ name, address, ports, udpPorts, endpoints }, source) => ({
    name,
    ...(address && { address, dnsName: serviceName(name), ports }),
    ...(udpPorts.length > 0 && { udpPorts }),
    source,
    endpoints: endpoints.toSorted(compare).map(present),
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
      answers: { 200: { shape: listOf(serviceShape) } },
      async handle({ query, request }) {
        await buildIndexes(backend.view(), byService)
        const present = presenter(backend.view())
        const view = viewFor(backend, request)
        const services: LazyList<ServiceView> = {
          names: view.serviceNames(prefixOf(query.folder)),
          itemsOf: (name) => serviceAsList(view, name),
          keyOf: ({ name }) => [name],
        }
        return lazyPage(services, query, (each) => present(each, 'replica'))
      },
    }),
    route({
      method: 'GET',
      path: '/v1/services/http_sd',
      need: { role: 'read', subject: 'own' },
      forTasks: true,
      summary: 'List TCP endpoints for Prometheus `http_sd_configs`',
      answers: { 200: { shape: targetGroupsShape } },
      async handle({ request }) {
        await buildIndexes(backend.view(), byService)
        const view = viewFor(backend, request)
        const nameOf = nodeNames(backend.view())
        return await flatMapInSlices(view.serviceNames(), (name) =>
          targetsOf(serviceAsList(view, name), nameOf),
        )
      },
    }),
    serviceRoute(backend),
  ]
}

function serviceAsList(view: ClusterView, name: string): ServiceView[] {
  const service = view.service(name)
  return service === undefined ? [] : [service]
}

/** A service whose jobs are gone, or have not arrived here yet. */
const unknown = { address: undefined, ports: [], udpPorts: [] }

function serviceRoute(backend: Backend): Route {
  const lookup = new ServiceLookup({
    self: backend.self,
    view: () => backend.view(),
    findProviders: (service, timeoutMs) => backend.findProviders(service, timeoutMs),
    askMember: (member, service, timeoutMs) => askMember(backend, member, service, timeoutMs),
  })
  const watches = new ServiceWatches(backend, () => {
    const view = backend.view()
    const present = presenter(view)
    return (name) => present(view.service(name) ?? { ...unknown, name, endpoints: [] }, 'replica')
  })
  return route({
    method: 'GET',
    path: '/v1/services/:name',
    need: { role: 'read', subject: 'own' },
    forTasks: true,
    summary:
      'Get the endpoints of a service by name, DNS name or virtual IP. Uses the DHT if it answers in time',
    query: {
      watch: flag(
        'Send it as a server-sent event, and again after each change, until the client disconnects.',
      ),
    },
    answers: { 200: { shape: serviceShape, events: true }, ...problemAnswers(404, 503) },
    endless: true,
    async handle({ params, query, request, reply }) {
      const view = viewFor(backend, request)
      const name = meantService(view, params.name!)
      requireCovered(callerOf(request), name)
      // Another agent asks only for what runs here.
      const found = wasForwarded(request)
        ? { source: 'replica' as const, endpoints: lookup.own(name) }
        : await lookup.find(name)
      if (found === undefined) throw noService(view, name)
      if (query.watch) return watches.add(name, reply)
      const known = view.service(name) ?? { ...unknown, name }
      return presenter(view)({ ...known, endpoints: found.endpoints }, found.source)
    },
  })
}

/** 500 endpoints of 500 bytes. */
const answerBytesMax = 256 * 1024

/** The endpoints on another node, by the API of its agent. */
async function askMember(
  backend: Backend,
  member: MemberId,
  name: string,
  timeoutMs: number,
): Promise<FoundEndpoint[]> {
  const signal = AbortSignal.timeout(timeoutMs)
  const path = `/v1/services/${encodeURIComponent(name)}`
  const answer = await ask(backend, member, path, signal, timeoutMs)
  const endpoints = endpointsIn((await readBytes(answer, answerBytesMax)).toString()) ?? []
  return endpoints.filter((each) => each.member === member)
}
