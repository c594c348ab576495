/** Where the pods that a Service selects are reached: at their own addresses, or else at those of their nodes. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { type EndpointView, writtenTag } from '../../../../protocol/contract/service.ts'
import { instanceOf } from '../../../../protocol/network-policy/read-workload.ts'
import { byService } from '../../../../protocol/views/service.ts'
import { uidOf } from '../../shared/uid.ts'
import type { ListedAddress } from '../objects/endpoints.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { podOfAllocation } from '../store/instances.ts'
import { allocationsStamp, nodesStamp } from '../store/readiness.ts'
import { hasSelector } from '../store/service-routing.ts'
import type { State } from '../store/state.ts'
import { nativeNameOf } from '../translate/names.ts'
import { builtInEndpoints } from './built-in-services.ts'
import { nodeNameOf, stampOfPod } from './pods.ts'
import type { Held } from './resource.ts'

/** One address of a Service, with the ports that it has there. */
export interface Target extends Omit<ListedAddress, 'path'> {
  /** It tells the targets of a Service apart. */
  readonly uid: string
  /** When its pod last changed. */
  readonly changed?: Stamp
}

export interface Selected {
  readonly targets: readonly Target[]
  readonly changed: Stamp
}

/** Returns undefined if the Service selects nothing by itself, so that clients list its addresses. */
export function selectedBy(state: State, service: Held): Selected | undefined {
  const { object } = service
  if ('isBuiltIn' in service) {
    const targets = builtInEndpoints(state, service).map((each) => ({
      ...each,
      uid: uidOf(JSON.stringify(each)),
      isReady: true,
      about: {},
    }))
    return { targets, changed: nodesStamp(state) }
  }
  const isOfJob = 'offeredBy' in service
  if (object.spec.type === 'ExternalName' || !(isOfJob || hasSelector(object))) return undefined
  const name = nativeNameOf(namedBy(object))
  const endpoints = (state.view.service(name)?.endpoints ?? []).filter(
    ({ tags }) => !tags.includes(writtenTag),
  )
  const targets = [...Map.groupBy(endpoints, ({ allocation }) => allocation).values()].flatMap(
    (ofPod) => targetOf(state, object, ofPod) ?? [],
  )
  // The pods that have left the Service count too.
  const ofJobs = state.view
    .index(byService)
    .idsWith(name)
    .map((job) => allocationsStamp(state, job))
  const stamps = [...ofJobs, ...targets.map(({ changed }) => changed)]
  return { targets, changed: stamps.reduce((a, b) => Math.max(a, b), 0) }
}

/** The endpoints are those of one allocation. */
function targetOf(
  state: State,
  service: KubeObject,
  atNode: readonly EndpointView[],
): (Target & { readonly changed: Stamp }) | undefined {
  const pod = podOfAllocation(state, atNode[0]!.allocation)
  if (pod === undefined) return undefined
  const { namespace, name, uid } = pod
  const changed = stampOfPod(state, pod)
  const endpoints = atOwnAddress(state, atNode) ?? atNode
  const { host: ip, healthy: isReady, member } = endpoints[0]!
  const about = {
    nodeName: nodeNameOf(state, member),
    targetRef: { kind: 'Pod', namespace, name, uid },
  }
  return { uid, ip, isReady, about, changed, ports: endpoints.map((it) => portOf(service, it)) }
}

/** Returns undefined if the allocation has no address of its own. */
function atOwnAddress(
  state: State,
  endpoints: readonly EndpointView[],
): EndpointView[] | undefined {
  const placed = state.view.allocation(endpoints[0]!.allocation)!
  const { address: host, job } = placed.body
  if (host === undefined) return undefined
  const { ports } = instanceOf(state.view, placed, state.view.specs(job)?.activeSpec)
  return endpoints.map((each) => {
    if (each.host === host) return each
    const port = ports.find((it) => it.host === each.port)?.inside ?? each.port
    return { ...each, host, port }
  })
}

function portOf({ spec }: KubeObject, { listen, port, portName, isUdp }: EndpointView): Fields {
  const protocol = isUdp ? 'UDP' : 'TCP'
  const ports = ((spec.ports ?? []) as Fields[]).filter((each) => each.protocol === protocol)
  // A headless Service has the ports of its pods.
  const isTargeted = ({ targetPort }: Fields): boolean => [listen, portName].includes(targetPort)
  const { name = '', appProtocol } =
    (spec.clusterIP === 'None' ? ports.find(isTargeted) : undefined) ??
    ports.find((each) => each.port === listen) ??
    {}
  return { name, port, protocol, ...(appProtocol && { appProtocol }) }
}
