/** A Service is offered by the job of each workload that it selects. */

import { hashText } from '../../../../protocol/base/hash.ts'
import { usualNodePorts } from '../../../../protocol/commands/node-ports.ts'
import { type ServiceSpec, slotsWithAddress } from '../../../../protocol/records/job/service.ts'
import type { JsonObject } from '../../shared/json.ts'
import type { Draft } from './draft.ts'
import { Fields, type Labels, noRemarks, type Remarks } from './fields.ts'
import { hasNewAgents, mayHaveDnsName, nameOf, objectsOf, type Pod } from './pod.ts'
import { type PodPort, type PodPorts, type Protocol, protocolOf } from './ports.ts'

interface ServicePort {
  readonly port: number
  readonly target: number | string
  readonly protocol: Protocol
  readonly nodePort: number | undefined
}

interface Service {
  readonly name: string
  readonly selector: Labels
  readonly isHeadless: boolean
  readonly ports: readonly ServicePort[]
  readonly manner: Draft<ServiceSpec>
}

/** Returns what there is to say of the Service's own fields. */
export function checkService(service: JsonObject): Remarks {
  const remarks = noRemarks()
  const object = new Fields(service, remarks)
  readService(object)
  object.child('spec').finish()
  return remarks
}

const fromOutside = 'clients outside reach the service at its nodePort, on any node'

function readService(object: Fields): Service {
  const spec = object.child('spec')
  const type = spec.oneOf('type', 'ClusterIP', 'NodePort', 'LoadBalancer', 'ExternalName')
  const selector = spec.labels('selector')
  if (type === 'LoadBalancer')
    spec.warn(
      'type',
      `creates no load balancer, and only the nodes reach its external IP: ${fromOutside}`,
    )
  if (type === 'ExternalName') spec.required('externalName')
  else if (!spec.has('selector'))
    spec.warn(
      'selector',
      'is missing, so the service has no endpoints: add one, or write type: ExternalName for a host outside',
    )
  checkRouting(spec)
  const ports = spec.list('ports').map((each) => {
    each.accept('name', 'appProtocol')
    const port = each.integer('port') ?? each.refuse('port', 'is required') ?? 0
    const target = each.numberOrText('targetPort') || port
    return {
      port,
      target: /^\d+$/.test(String(target)) ? Number(target) : target,
      protocol: protocolOf(each),
      nodePort:
        type === 'NodePort' || type === 'LoadBalancer' ? readNodePort(each, object) : undefined,
    }
  })
  const isSticky = spec.oneOf('sessionAffinity', 'None', 'ClientIP') === 'ClientIP'
  const manner = {
    sessionAffinity: isSticky ? ('client-ip' as const) : undefined,
    evenUnhealthy: spec.flag('publishNotReadyAddresses') || undefined,
  }
  const isHeadless = spec.text('clusterIP') === 'None'
  return {
    name: nameOf(object),
    selector: type === 'ExternalName' ? {} : selector,
    isHeadless,
    ports,
    manner,
  }
}

/** Returns the hash of `place`, such as `shop/web:80`, or the next port after it that is free. */
export function freeNodePort(
  place: string,
  isTaken: (port: number) => boolean = () => false,
): number | undefined {
  const { first, count } = usualNodePorts
  const start = hashText(place)
  for (let i = 0; i < count; i++) {
    const port = first + ((start + i) % count)
    if (!isTaken(port)) return port
  }
  return undefined
}

/** A server has filled in a free one. A file may lack it. */
function readNodePort(port: Fields, service: Fields): number | undefined {
  if (protocolOf(port) === 'UDP')
    return port.warn(
      'nodePort',
      'is not opened for UDP: give the container a hostPort for clients outside',
    )
  const written = port.integer('nodePort')
  const { first, count } = usualNodePorts
  const place = `${service.child('metadata').text('namespace') ?? 'default'}/${nameOf(service)}:${port.integer('port')}`
  if (!written) return freeNodePort(place)
  if (written >= first && written < first + count) return written
  return port.refuse('nodePort', `must be from ${first} to ${first + count - 1}`)
}

function checkRouting(spec: Fields): void {
  // The server fills these in. The address is the one that the name has in Starling.
  spec.accept('clusterIPs', 'ipFamilies', 'allocateLoadBalancerNodePorts', 'healthCheckNodePort')
  // A client keeps its pod without a time limit, and near pods are preferred anyway.
  spec.accept('sessionAffinityConfig', 'trafficDistribution')
  spec.ignore(
    'externalTrafficPolicy',
    'each node proxies connections, so no pod sees the address of its client',
    'Cluster',
  )
  spec.ignore(
    'ipFamilyPolicy',
    'services have only IPv4 addresses',
    'SingleStack',
    'PreferDualStack',
  )
  spec.ignore('internalTrafficPolicy', 'connections go to the pods of all nodes', 'Cluster')
  for (const name of ['externalIPs', 'loadBalancerIP', 'loadBalancerClass'])
    spec.ignore(name, fromOutside)
  spec.forbid(
    'loadBalancerSourceRanges',
    'whoever reaches a node reaches the ports of its pods; remove it, and use the firewall of the nodes',
  )
}

/** It adds the ports that no container declares. */
export function servicesOf(pod: Pod, ports: PodPorts): Draft<ServiceSpec>[] {
  const selecting = objectsOf(pod, 'Service')
    .map(readService)
    .flatMap((service) => {
      const chosen = selectedPods(service.selector, pod)
      return chosen === undefined ? [] : [{ ...service, ...chosen }]
    })
  addPorts(
    selecting.flatMap((service) => service.ports),
    pod,
    ports,
  )
  return selecting.flatMap((service) => {
    const hasSlots =
      service.isHeadless &&
      service.slot === undefined &&
      pod.type === 'service' &&
      pod.count <= slotsWithAddress
    if (hasSlots) pod.needs.hasSlotAddresses = true
    const slotNames = hasSlots ? pod.name.replaceAll('.', '-').slice(0, 59) : undefined
    const { name, slot, revisions, manner } = service
    const isSubdomain = hasSlots && mayHaveDnsName(pod) && pod.spec.text('subdomain') === name
    return offeredPorts(service, pod, ports).map((port) => ({
      name,
      ...port,
      slot,
      revisions,
      slotNames,
      hostname: isSubdomain ? pod.spec.text('hostname') : undefined,
      ...manner,
    }))
  })
}

/** Returns undefined if the selector picks no pod of the present template or of an earlier one. */
function selectedPods(selector: Labels, pod: Pod) {
  const all = [...pod.earlier, pod].map(({ hash, labels }) => ({
    hash,
    slot: selectedSlot(selector, labels),
  }))
  const selected = all.filter(({ slot }) => slot !== 'none')
  const slot = selected.at(-1)?.slot
  if (slot === undefined) return undefined
  return {
    slot: typeof slot === 'number' ? slot : undefined,
    revisions: selected.length < all.length ? selected.map(({ hash }) => hash) : undefined,
  }
}

/** The labels that Kubernetes gives to one pod of a StatefulSet end with the placeholder of its slot. */
function selectedSlot(selector: Labels, labels: Labels): number | 'all' | 'none' {
  let selected: number | 'all' | 'none' = Object.keys(selector).length > 0 ? 'all' : 'none'
  for (const [key, wanted] of Object.entries(selector)) {
    if (!Object.hasOwn(labels, key)) return 'none'
    if (labels[key] === wanted) continue
    const slot = Number(/\d{1,4}$/.exec(wanted)?.[0])
    if (labels[key]!.replace('{starling.slot}', String(slot)) !== wanted) return 'none'
    selected = slot
  }
  return selected
}

/**
 * A port is published when its pod starts, so without the mesh a new one replaces the pods. Those that a Service has
 * asked for earlier stay until the template changes, so that no other change of a Service does that. A batch gets no
 * new port, since it would do its work a second time.
 */
function addPorts(wanted: readonly ServicePort[], pod: Pod, ports: PodPorts): void {
  const { spec, around, hash, type } = pod
  const tasks = around.previous?.tasks.filter(({ revision }) => revision === hash) ?? []
  const had = tasks
    .flatMap((task) => task.ports)
    .map(({ container = 0, protocol }) => ({
      target: container,
      protocol: protocol === 'udp' ? ('UDP' as const) : ('TCP' as const),
    }))
  const owner = spec.list('containers')[0]
  const numbered = [...had, ...wanted].filter(({ target }) => typeof target === 'number')
  numbered.sort(
    (a, b) =>
      Number(a.target) - Number(b.target) || a.protocol.charCodeAt(0) - b.protocol.charCodeAt(0),
  )
  for (const { target, protocol } of numbered) {
    if (owner === undefined || ports.find(target, protocol)) continue
    const isLate =
      tasks.length > 0 && !had.some((each) => each.target === target && each.protocol === protocol)
    const isOnMesh = isLate && isReachedOnMesh(pod)
    if (isLate && !isOnMesh && type === 'batch') continue
    ports.add(Number(target), protocol, isOnMesh ? undefined : owner.required('name'))
    if (isLate && !isOnMesh)
      owner.warn(
        'ports',
        `lacks the port ${target} that a Service targets, so the pods are replaced once: declare it to avoid that`,
      )
  }
}

function isReachedOnMesh(pod: Pod): boolean {
  const mayBe = !pod.spec.flag('hostNetwork') && hasNewAgents(pod, 'hasNeighbours')
  return mayBe && pod.around.hasPodAddresses?.() === true
}

/** A new template publishes the port. The old pods still need the `meshPort` during its rollout. */
function targetOf({ name, number, protocol, owner }: PodPort, pod: Pod): Draft<ServiceSpec> {
  const wasOnMesh = pod.around.previous?.services.some((it) => it.meshPort?.number === number)
  if (owner !== undefined && !(wasOnMesh && isReachedOnMesh(pod))) return { port: name }
  return { port: name, meshPort: { number, udp: protocol === 'UDP' || undefined } }
}

/** Clients of a headless service connect to the pods' own ports, whichever it lists. */
function offeredPorts(service: Service, pod: Pod, ports: PodPorts): Draft<ServiceSpec>[] {
  const { spec } = pod
  const found = service.ports.flatMap(({ port, target, protocol, nodePort }) => {
    const own = ports.find(target, protocol)
    if (own === undefined)
      spec
        .list('containers')[0]
        ?.warn(
          'ports',
          `has no port ${target} for ${protocol}, so the Service ${service.name} does not route there: ` +
            'give a port that name',
        )
    return own === undefined ? [] : [{ own, listen: port, nodePort }]
  })
  const whole = (own: PodPort) => ({ ...targetOf(own, pod), listen: own.number })
  if (!service.isHeadless) return found.map(({ own, ...at }) => ({ ...targetOf(own, pod), ...at }))
  if (ports.all.length === 0)
    spec
      .list('containers')[0]
      ?.warn(
        'ports',
        `is empty, so the Service ${service.name} does not route here: declare the ports of the program`,
      )
  return found.length > 0
    ? [...new Set(found.map(({ own }) => own))].map(whole)
    : ports.all.map(whole)
}
