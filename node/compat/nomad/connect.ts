/**
 * Consul Connect, without its proxies. An upstream becomes a port of the group's loopback that leads to a service. A
 * network policy admits only other Connect jobs to the ports that Nomad would not open.
 */
import type { NetworkRules, PortRange } from '../../../protocol/records/job/network.ts'
import type { Field } from '../shared/field.ts'
import { toName } from '../shared/values.ts'
import { block, blocks, isContainer } from './blocks.ts'
import type { GroupPort } from './ports.ts'

/** The label of the jobs that were members of the service mesh. */
export const connectLabels = { 'nomad.connect': 'true' }

export interface Upstream {
  /** As it is written. */
  readonly service: string
  readonly port: number
}

export function sidecarOf(service: Field): Field | undefined {
  return block(block(service, 'connect'), 'sidecar_service')
}

export function proxyOf(service: Field): Field | undefined {
  return block(sidecarOf(service), 'proxy')
}

export function usesConnect(group: Field): boolean {
  return blocks(group, 'service').some((service) => sidecarOf(service) !== undefined)
}

/** Leaves the notes on the `connect` block of a service. `group` is undefined for a service of a task. */
export function checkConnect(service: Field, group: Field | undefined): void {
  const connect = block(service, 'connect')
  connect
    ?.get('gateway')
    ?.refuse('Starling has no gateways. Write `routes` or a `nodePort` in the services behind it.')
  if (connect?.get('native')?.flag())
    connect.refuse('This program needs the API of Consul. Let it call other services by name.')
  if (connect === undefined || sidecarOf(service) === undefined) return
  if (group === undefined || !isPrivate(group)) {
    connect.refuse('Connect carries over only for a group of containers that share one network.')
    return
  }
  connect.remark(
    'No proxy runs, and the job needs `starling mesh on`, whose tunnel encrypts instead of mutual TLS. All Connect ' +
      'jobs of the folder may call it. Write intentions of Consul into `network.ingress`.',
  )
  connect.get('sidecar_task')?.accept()
  const proxy = proxyOf(service)
  proxy
    ?.get('expose')
    ?.refuse('Starling cannot open single paths. Allow the whole port in `network.ingress`.')
  requireLoopback(proxy?.get('local_service_address'))
  block(proxy, 'transparent_proxy')?.remark(
    'NAME.virtual.consul leads to a Connect service of the folder, at its own port and at 80.',
  )
}

function isPrivate(group: Field): boolean {
  const mode = block(group, 'network')?.get('mode')?.text() ?? 'host'
  const isInside = (task: Field): boolean => {
    const config = block(task, 'config')
    return isContainer(task) && !config?.get('network_mode') && !config?.get('host_network')?.flag()
  }
  return /^(bridge$|cni\/)/.test(mode) && blocks(group, 'task').every(isInside)
}

function requireLoopback(address: Field | undefined): void {
  if ((address?.text() ?? '127.0.0.1') !== '127.0.0.1')
    address!.refuse('Starling connects only 127.0.0.1 with services.')
}

const elsewhere = ['datacenter', 'destination_peer', 'destination_partition']

export function upstreamsOf(group: Field): Upstream[] {
  const fields = blocks(group, 'service').flatMap((each) => blocks(proxyOf(each), 'upstreams'))
  return fields.flatMap((field) => {
    const service = field.get('destination_name')?.text()
    const port = field.get('local_bind_port')?.number()
    if (service === undefined || port === undefined)
      return field.refuse('An upstream needs `destination_name` and `local_bind_port`.') ?? []
    requireLoopback(field.get('local_bind_address'))
    for (const name of [...elsewhere, 'destination_namespace', 'destination_type'])
      if (!['', 'default', 'service'].includes(field.get(name)?.text() ?? ''))
        field.get(name)!.refuse("An upstream leads only to a service in the job's own folder.")
    // It chooses the way to another datacenter.
    field.get('mesh_gateway')?.accept()
    field.remark(`The tasks start only once the service ${toName(service)} exists.`)
    return [{ service, port }]
  })
}

/** Nomad has each name as it is written, and with `_` for other signs. */
export function variablesOfUpstreams(upstreams: readonly Upstream[]): [string, string][] {
  return upstreams.flatMap(({ service, port }) =>
    [service, service.replace(/\W/g, '_')].flatMap((name): [string, string][] => [
      [`NOMAD_UPSTREAM_IP_${name}`, '127.0.0.1'],
      [`NOMAD_UPSTREAM_PORT_${name}`, `${port}`],
      [`NOMAD_UPSTREAM_ADDR_${name}`, `127.0.0.1:${port}`],
    ]),
  )
}

/** A transparent proxy takes all connections, except those to static ports and to the ports that it excludes. */
function isOpen(port: GroupPort, group: Field): boolean {
  const [transparent] = blocks(group, 'service').flatMap((each) =>
    blocks(proxyOf(each), 'transparent_proxy'),
  )
  if (!port.isDeclared) return false
  const excluded = transparent?.get('exclude_inbound_ports')?.texts() ?? []
  const isExcluded = excluded.includes(port.label) || excluded.includes(`${port.inside}`)
  return transparent === undefined || port.host !== undefined || isExcluded
}

/** `served` are the ports of its Connect services. Returns the job's `network`, and `docker.loopback` of its tasks. */
export function connectionsOf(
  group: Field,
  ports: readonly GroupPort[],
  served: readonly GroupPort[],
): { network: NetworkRules; loopback: object } {
  const open = ports.filter((port) => isOpen(port, group))
  const closed = [...new Set(served)].filter((port) => !open.includes(port))
  const ofOpen = open.flatMap(({ name, host }): PortRange[] =>
    host === undefined ? [{ name }] : [{ name }, { name: toName(`${name}-udp`), protocol: 'udp' }],
  )
  const ofMesh = { peers: [{ labels: connectLabels }], ports: closed.map(({ name }) => ({ name })) }
  const inside = closed.flatMap((port) => port.inside ?? [])
  // Leading an open port to the loopback would show everybody a program that listens only there.
  for (const { name } of served.filter((port) => open.includes(port) || !port.inside))
    group.remark(`The program has to listen on all addresses for ${name}, not only on 127.0.0.1.`)
  const upstreams = upstreamsOf(group).map(({ service, port }) => ({
    port,
    to: `{starling.service.${toName(service)}}`,
  }))
  return {
    network: { ingress: [ofMesh, { ports: ofOpen }].filter((rule) => rule.ports.length > 0) },
    loopback: { upstreams, ports: inside },
  }
}
