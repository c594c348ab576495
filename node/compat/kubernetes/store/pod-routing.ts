/**
 * Derives the document by which the core puts one pod into Services or takes it out, from the labels that a client has
 * given it. The Services that select the labels of its template are a part of its job instead (align.ts).
 */
import { limits } from '../../../../protocol/base/limits.ts'
import { portInside } from '../../../../protocol/records/job/service.ts'
import {
  type InstanceDocument,
  instancePrefix,
  servicesPerInstanceMax,
} from '../../../../protocol/records/service-documents.ts'
import { type Fields, type KubeObject, type Labels, namedBy } from '../objects/object.ts'
import { selects } from '../objects/selectors.ts'
import { nativeNameOf } from '../translate/names.ts'
import type { Instance } from './instances.ts'
import { initialLabels, templateOfPod } from './pod-labels.ts'
import { selectorsOf } from './relations.ts'
import {
  changeTo,
  hasSelector,
  mappingOf,
  olderAgentsWarning,
  type Routing,
  routedPorts,
} from './service-routing.ts'
import type { State } from './state.ts'

/** `labels` is undefined if no client has written any. */
export function routePod(
  state: State,
  pod: Instance,
  labels: Labels | undefined,
  isDeleted = false,
): Routing {
  if (pod.allocation === undefined) return { documents: [], warnings: [] }
  const initial = initialLabels(state, pod)
  const services = selectorsOf(state, pod.namespace, [initial, labels ?? initial])
    .map((name) => state.documents.get(name)!.content().object)
    .filter((each) => each.kind === 'Service' && each.spec.type !== 'ExternalName')
    .filter(hasSelector)
  const selecting = (these: Labels): KubeObject[] =>
    services.filter(({ spec }) => selects({ matchLabels: spec.selector }, these))
  const [before, after] = [selecting(initial), selecting(labels ?? initial)]
  const joined = after.filter((each) => !before.includes(each))
  const left = before.filter((each) => !after.includes(each))
  const content: InstanceDocument = {
    job: pod.allocation.body.job,
    joins: joined.slice(0, servicesPerInstanceMax).map((each) => joinOf(state, pod, each)),
    leaves: left.slice(0, servicesPerInstanceMax).map((each) => nativeNameOf(namedBy(each))),
    ...(isDeleted && { isDeleted }),
  }
  while (JSON.stringify(content).length > limits.documentLength) content.joins.pop()
  const isPlain = joined.length + left.length === 0 && !isDeleted
  const isComplete = content.joins.length + content.leaves.length === joined.length + left.length
  return {
    documents: changeTo(state, instancePrefix + pod.allocation.body.id, isPlain ? null : content),
    warnings: [
      ...joined.flatMap((each) => unreachablePorts(state, pod, each)),
      ...(isComplete ? [] : ['too many Services select these labels, so some do not follow them']),
      ...(isPlain ? [] : olderAgentsWarning(state, 'the labels of single pods')),
    ],
  }
}

/** Takes a pod on an unreachable node out of all Services, and makes it lose against its replacement. */
export function routeDeletedPod(state: State, pod: Instance): Routing {
  return routePod(state, pod, {}, true)
}

function joinOf(state: State, pod: Instance, service: KubeObject): InstanceDocument['joins'][0] {
  const { clusterIP, publishNotReadyAddresses } = service.spec
  const ports = routedPorts(service).flatMap((wanted) => {
    const port = numberOf(state, pod, wanted)
    return port === undefined ? [] : [mappingOf(service, wanted, port)]
  })
  return {
    service: nativeNameOf(namedBy(service)),
    ...(clusterIP === 'None' && /^[^.]{1,63}$/.test(pod.name) && { name: pod.name }),
    ...(publishNotReadyAddresses && { evenUnhealthy: true }),
    ports,
  }
}

/** Returns the port of the pod that a port of a Service means. */
function numberOf(
  state: State,
  pod: Instance,
  { targetPort, protocol }: Fields,
): number | undefined {
  if (/^\d+$/.test(String(targetPort)))
    return Number(targetPort) > 0 && Number(targetPort) < 65_536 ? Number(targetPort) : undefined
  const { containers = [], initContainers = [] } = templateOfPod(state, pod).spec
  const declared = [...containers, ...initContainers]
    .flatMap(({ ports = [] }: Fields): Fields[] => ports)
    .find((each) => each.name === targetPort && (each.protocol ?? 'TCP') === protocol)
  const { ports } = pod.allocation!.body
  return (
    declared?.containerPort || (Object.hasOwn(ports, targetPort) ? ports[targetPort] : undefined)
  )
}

/** Without an address of its own, a pod is reached only at the ports that were published when it started. */
function unreachablePorts(state: State, pod: Instance, service: KubeObject): string[] {
  const { address, ports } = pod.allocation!.body
  const published = pod.job.tasks.flatMap((task) =>
    task.ports.map((port) => portInside(task, port) ?? ports[port.name]),
  )
  return routedPorts(service)
    .filter((wanted) => {
      const port = numberOf(state, pod, wanted)
      return port === undefined || (address === undefined && !published.includes(port))
    })
    .map(
      ({ targetPort }) =>
        `the Service ${service.metadata.name} does not route to port ${targetPort} of this pod: ` +
        'declare the port in its container',
    )
}
