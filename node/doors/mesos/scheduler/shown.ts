/** Offers, statuses and the master, as Mesos shows them. */
import { isIPv4 } from 'node:net'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { StreamEvent } from '../../../../protocol/frameworks/holder.ts'
import type { Offer as OwnOffer } from '../../../../protocol/frameworks/offers.ts'
import type { Framework } from '../../../../protocol/frameworks/records.ts'
import { type Status, stateFor } from '../../../../protocol/frameworks/status.ts'
import type { Update } from '../../../../protocol/frameworks/updates.ts'
import type { NodeBody } from '../../../../protocol/records/node.ts'
import type { Backend } from '../../../api/backend.ts'
import { resourcesOf } from '../translate/resources.ts'
import type {
  Attribute,
  DomainInfo,
  MasterInfo,
  Offer,
  SchedulerEvent,
  TaskReason,
  TaskStatus,
} from '../wire/messages.ts'

export const mesosVersion = '1.11.0'

/** The agent that is asked plays the master. */
export function masterInfoOf(backend: Pick<Backend, 'self' | 'api' | 'view'>): MasterInfo {
  const node = backend.view().node(backend.self)?.body
  const url = new URL(backend.api())
  const [host, port] = [node?.apiPort ? node.host : url.hostname, Number(url.port)]
  // Mesos has the bytes of the address in the order of the network, and reads them as a number of its own machine.
  const ip = isIPv4(host) ? Buffer.from(host.split('.').map(Number)).readUInt32LE() : 0
  return {
    ...{ id: backend.self, ip, port, pid: `master@${host}:${port}`, hostname: host },
    ...{ version: mesosVersion, address: { hostname: host, ip: host, port } },
    ...domainOf(node),
  }
}

export function domainOf(node: NodeBody | undefined): { domain?: DomainInfo } {
  const { region, zone } = node?.labels ?? {}
  if (region === undefined && zone === undefined) return {}
  return {
    domain: { fault_domain: { region: { name: region ?? '' }, zone: { name: zone ?? '' } } },
  }
}

export function attributesOf({ labels }: NodeBody): Attribute[] {
  return Object.entries(labels).map(([name, value]) => ({ name, type: 'TEXT', text: { value } }))
}

function shownOffer(view: ClusterView, framework: Framework, offer: OwnOffer): Offer {
  const node = view.node(offer.member)!.body!
  const address = { hostname: node.host, ip: node.host, port: node.apiPort ?? 0 }
  const allocation_info = { role: offer.role }
  const isOld = !framework.capabilities.includes('RESERVATION_REFINEMENT')
  return {
    ...{ id: { value: offer.id }, framework_id: { value: framework.id } },
    ...{ agent_id: { value: offer.member }, hostname: node.host, allocation_info },
    ...{ url: { scheme: 'http', address, path: `/agent/${offer.member}` }, ...domainOf(node) },
    attributes: attributesOf(node),
    resources: resourcesOf(offer.resources, offer.ports).map((each) => ({
      ...{ ...each, allocation_info },
      ...(isOld && { role: '*' }),
    })),
  }
}

export function shownStatus(
  view: ClusterView,
  framework: Pick<Framework, 'capabilities'>,
  task: Update['task'],
  { state, source, at, uuid, reason, message, healthy, more }: Status,
): TaskStatus {
  const isOnAgent = 'key' in task && source !== 'SOURCE_MASTER'
  const ip_address = isOnAgent ? view.node(task.member)?.body?.host : undefined
  const container_status = isOnAgent && {
    container_id: { value: task.key },
    network_infos: ip_address
      ? [{ ip_addresses: [{ protocol: 'IPv4' as const, ip_address }] }]
      : [],
  }
  return {
    ...(container_status && { container_status }),
    ...more,
    ...{ task_id: { value: task.id }, state: stateFor(framework.capabilities, state), source },
    timestamp: at / 1000,
    ...(task.member !== undefined && { agent_id: { value: task.member } }),
    ...(isOnAgent && { executor_id: { value: task.executor?.id ?? task.id } }),
    ...(uuid !== undefined && { uuid: Buffer.from(uuid, 'hex').toString('base64') }),
    ...(reason !== undefined && { reason: reason as TaskReason }),
    ...(message !== undefined && { message }),
    ...(healthy !== undefined && { healthy }),
    ...(state === 'TASK_UNREACHABLE' && { unreachable_time: { nanoseconds: at * 1e6 } }),
  }
}

export function shownEvent(
  view: ClusterView,
  framework: Framework,
  event: StreamEvent,
): SchedulerEvent {
  switch (event.type) {
    case 'offers': {
      const offers = event.offers.map((offer) => shownOffer(view, framework, offer))
      return { type: 'OFFERS', offers: { offers } }
    }
    case 'rescind':
      return { type: 'RESCIND', rescind: { offer_id: { value: event.offer } } }
    case 'update': {
      const status = shownStatus(view, framework, event.task, event.status)
      return { type: 'UPDATE', update: { status } }
    }
    case 'member-lost':
      return { type: 'FAILURE', failure: { agent_id: { value: event.member } } }
    case 'heartbeat':
      return { type: 'HEARTBEAT' }
    case 'error':
      return { type: 'ERROR', error: { message: event.message } }
  }
}
