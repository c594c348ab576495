/** Offers and statuses, as Mesos shows them. */
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { StreamEvent } from '../../../../protocol/frameworks/holder.ts'
import type { Offer as OwnOffer } from '../../../../protocol/frameworks/offers.ts'
import type { Framework, Task } from '../../../../protocol/frameworks/records.ts'
import { type Status, stateFor } from '../../../../protocol/frameworks/status.ts'
import type { Update } from '../../../../protocol/frameworks/updates.ts'
import { shownOperation, shownRoom } from '../translate/reserved.ts'
import { placeOf } from '../wire/cluster.ts'
import type { Offer, SchedulerEvent, TaskStatus } from '../wire/messages.ts'

function shownOffer(view: ClusterView, framework: Framework, offer: OwnOffer): Offer {
  const node = view.node(offer.member)!.body!
  const address = { hostname: node.host, ip: node.host, port: node.apiPort ?? 0 }
  const allocation_info = { role: offer.role }
  const executor_ids = offer.executors?.map((value) => ({ value }))
  return {
    ...{ id: { value: offer.id }, framework_id: { value: framework.id } },
    ...{ agent_id: { value: offer.member }, allocation_info },
    ...{ url: { scheme: 'http', address, path: `/agent/${offer.member}` }, ...placeOf(node) },
    resources: shownRoom(framework, offer, offer.role),
    ...(executor_ids?.length && { executor_ids }),
  }
}

function hostOfTask(view: ClusterView, { job, member }: Pick<Task, 'job' | 'member'>) {
  return view.hostOf(view.allocations({ job, member }).at(-1) ?? { member, body: {} })
}

export function shownStatus(
  view: ClusterView,
  framework: Pick<Framework, 'capabilities'>,
  task: Update['task'],
  { state, source, at, uuid, reason, message, healthy, more }: Status,
): TaskStatus {
  // A scheduler that has failed over learns the addresses of its tasks from a reconciliation.
  const isOnAgent =
    'key' in task && (source !== 'SOURCE_MASTER' || reason === 'REASON_RECONCILIATION')
  const ip_address = isOnAgent ? hostOfTask(view, task) : undefined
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
    ...(reason !== undefined && { reason }),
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
    case 'executor-ended': {
      const [{ member, id }, { status }] = [event.executor, event]
      const failure = { agent_id: { value: member }, executor_id: { value: id }, status }
      return { type: 'FAILURE', failure }
    }
    case 'operation': {
      const status = shownOperation(view, event.operation)
      return { type: 'UPDATE_OPERATION_STATUS', update_operation_status: { status } }
    }
    case 'heartbeat':
      return { type: 'HEARTBEAT' }
    case 'error':
      return { type: 'ERROR', error: { message: event.message } }
  }
}
