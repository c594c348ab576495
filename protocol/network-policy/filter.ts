/**
 * Compiles the restrictions of all jobs into the packet filter of one node. The result has only addresses and ports.
 *
 * A node filters what reaches its instances and what leaves them. The service proxy hides its callers from the
 * instance, so a node also filters what its own callers send to the proxy, by the rules of the jobs behind it.
 */
import { remembered } from '../base/remembered.ts'
import { folderOf } from '../records/job/job-id.ts'
import type { Peer, PortRange, Rule } from '../records/job/network.ts'
import { selectsAddress, selectsFolder, selectsLabels, selectsPort } from './matching.ts'
import type { Restrictions } from './restrictions.ts'
import type { Entrance, Folder, Instance, Protocol, TaskPort, Workload } from './workload.ts'

export interface Ports {
  readonly protocol: Protocol
  readonly first: number
  readonly last: number
}

/** It allows a packet that matches all of its fields. The first three are about the other end. */
export interface Clause {
  /** The key of a set of addresses. */
  readonly group?: string
  readonly cidr?: string
  readonly except?: readonly string[]
  readonly ports?: Ports
  /** The key of a set of destinations. Only such a clause allows an outgoing packet to a service address. */
  readonly targets?: string
}

/** A packet passes if each of the lists has a clause that allows it. */
export type Gate = readonly (readonly Clause[])[]

export interface Filter {
  readonly groups: ReadonlyMap<string, readonly string[]>
  readonly targets: ReadonlyMap<string, readonly string[]>
  /** By the address of a local instance. */
  readonly incoming: ReadonlyMap<string, Gate>
  readonly outgoing: ReadonlyMap<string, Gate>
  /** By `destinationOf` a service or a slot. */
  readonly services: ReadonlyMap<string, Gate>
  /** By `portOf` a host port or a node port. */
  readonly hostPorts: ReadonlyMap<string, Gate>
}

export function portOf(protocol: Protocol, port: number): string {
  return `${protocol} . ${port}`
}

export function destinationOf(address: string, protocol: Protocol, port: number): string {
  return `${address} . ${portOf(protocol, port)}`
}

export function compileFilter(folders: readonly Folder[]): Filter {
  const { filter, steps } = compileInSteps(folders)
  for (const _ of steps);
  return filter
}

/** The filter is complete after the last step. No step takes long, so a driver can do other work in between. */
export function compileInSteps(folders: readonly Folder[]): {
  filter: Filter
  steps: Iterable<void>
} {
  const compiler = new Compiler(folders)
  return { filter: compiler.filter, steps: compiler.steps() }
}

/** Callers of the proxy are always local, so its gates need no addresses of other nodes. */
type Scope = 'local' | 'cluster'

const textOf = remembered(({ ingress }: Restrictions): string => JSON.stringify(ingress))

class Compiler {
  readonly filter = {
    groups: new Map<string, readonly string[]>(),
    targets: new Map<string, readonly string[]>(),
    incoming: new Map<string, Gate>(),
    outgoing: new Map<string, Gate>(),
    services: new Map<string, Gate>(),
    hostPorts: new Map<string, Gate>(),
  }
  /** The sets of targets, which are filled last. Each has to look at all instances. */
  readonly #unfilled: { readonly found: string[]; readonly rule: Rule; readonly own: string }[] = []
  readonly #gates = new Map<string, Gate>()
  readonly #folders: { readonly [scope in Scope]: readonly Folder[] }

  constructor(folders: readonly Folder[]) {
    this.#folders = { cluster: folders, local: folders.flatMap(localPartOf) }
  }

  *steps(): Iterable<void> {
    const { cluster } = this.#folders
    for (const { workloads } of cluster) for (const workload of workloads) yield this.#add(workload)
    for (const folder of cluster) yield this.#closeUnused(folder)
    for (const { found, rule, own } of this.#unfilled)
      for (const folder of cluster) {
        for (const target of targetsIn(folder, rule, own)) found.push(target)
        yield
      }
  }

  #add(workload: Workload): void {
    const { incoming, outgoing, services, hostPorts } = this.filter
    const { ingress, egress } = workload.restrictions
    const folder = folderOf(workload.id)
    const local = workload.instances.filter(({ isLocal }) => isLocal)
    for (const { address } of egress.length > 0 ? local : []) {
      const gate = egress.map((layer) => layer.flatMap((rule) => this.#leaving(rule, folder)))
      if (address !== undefined) narrow(outgoing, address, gate)
    }
    if (ingress.length === 0) return
    const gateOf = (port: TaskPort, scope: Scope): Gate => this.#gateOf(workload, port, scope)
    for (const instance of local) {
      for (const port of instance.ports)
        narrow(hostPorts, portOf(port.protocol, port.host), gateOf(port, 'cluster'))
      if (instance.address === undefined) continue
      const clausesOf = (rule: Rule): Clause[] =>
        atPorts(this.#peers(rule, folder, 'cluster'), rule.ports, instance)
      const gate = ingress.map((layer) => layer.flatMap(clausesOf))
      narrow(incoming, instance.address, gate)
    }
    for (const { address, port, target } of workload.entrances)
      if (address === undefined)
        narrow(hostPorts, portOf(target.protocol, port), gateOf(target, 'cluster'))
      else narrow(services, destinationOf(address, target.protocol, port), gateOf(target, 'local'))
  }

  /**
   * The proxy may hear of a new instance before the filter does. So a service that routes to nothing is closed, or it
   * would be open to everybody for a moment after each failover.
   */
  #closeUnused({ workloads, openEnded = [] }: Folder): void {
    if (openEnded.length === 0) return
    const keyOf = ({ address, port }: Pick<Entrance, 'address' | 'port'>, protocol: Protocol) =>
      address === undefined ? portOf(protocol, port) : destinationOf(address, protocol, port)
    const used = new Set(
      workloads.flatMap(({ entrances }) => entrances.map((it) => keyOf(it, it.target.protocol))),
    )
    for (const each of openEnded) {
      const key = keyOf(each, each.protocol)
      const gates = each.address === undefined ? this.filter.hostPorts : this.filter.services
      if (!used.has(key) && !gates.has(key)) gates.set(key, [[]])
    }
  }

  /** Jobs of a folder that have the same rules get the same object, so that it is written out once. */
  #gateOf({ id, restrictions }: Workload, port: TaskPort, scope: Scope): Gate {
    const folder = folderOf(id)
    const key = `${scope} ${folder} ${port.name} ${port.protocol} ${port.inside} ${textOf(restrictions)}`
    const gate =
      this.#gates.get(key) ??
      restrictions.ingress.map((layer) =>
        layer
          .filter(({ ports }) => selectsPort(ports, port))
          .flatMap((rule) => this.#peers(rule, folder, scope)),
      )
    this.#gates.set(key, gate)
    return gate
  }

  #peers({ peers }: Rule, own: string, scope: Scope): Clause[] {
    if (peers === undefined) return [{}]
    return peers.map((peer) => {
      if (peer.cidr !== undefined) return { cidr: peer.cidr, except: peer.except ?? [] }
      const group = JSON.stringify([scope, dependsOnFolder(peer) ? own : null, peer])
      if (!this.filter.groups.has(group))
        this.filter.groups.set(group, addressesOf(peer, own, this.#folders[scope]))
      return { group }
    })
  }

  #leaving(rule: Rule, own: string): Clause[] {
    const targets = JSON.stringify([rule.peers?.some(dependsOnFolder) ? own : null, rule])
    if (!this.filter.targets.has(targets)) {
      const found: string[] = []
      this.filter.targets.set(targets, found)
      this.#unfilled.push({ found, rule, own })
    }
    return [{ targets }, ...atPorts(this.#peers(rule, own, 'cluster'), rule.ports, undefined)]
  }
}

/** Several jobs can offer one service. The proxy may choose any of them, so all of them must allow the caller. */
function narrow(gates: Map<string, Gate>, key: string, gate: Gate): void {
  const held = gates.get(key)
  gates.set(key, held === undefined ? gate : [...held, ...gate])
}

function localPartOf(folder: Folder): Folder[] {
  const workloads = folder.workloads.flatMap((workload) => {
    const instances = workload.instances.filter(({ isLocal }) => isLocal)
    return instances.length > 0 ? [{ ...workload, instances }] : []
  })
  return workloads.length > 0 ? [{ ...folder, workloads }] : []
}

function dependsOnFolder({ folder, folderMatch, cidr }: Peer): boolean {
  return folder === undefined && folderMatch === undefined && cidr === undefined
}

function addressesOf(peer: Peer, own: string, folders: readonly Folder[]): string[] {
  return folders
    .filter((folder) => selectsFolder(peer, own, folder))
    .flatMap(({ workloads }) => workloads.filter((each) => selectsLabels(peer, each)))
    .flatMap(({ instances }) => instances)
    .flatMap(({ host, address }) => (host && address ? [address] : []))
}

/** Names of ports mean those of the called instance. Without one they are left out. */
function atPorts(
  clauses: readonly Clause[],
  ranges: readonly PortRange[] | undefined,
  called: Instance | undefined,
): Clause[] {
  if (ranges === undefined) return [...clauses]
  const numbered = ranges.flatMap((range): Ports[] => {
    const { name, port, endPort = port, protocol = 'tcp' } = range
    if (name === undefined) return [{ protocol, first: port ?? 0, last: endPort ?? 65_535 }]
    const named = called?.ports.filter((each) => selectsPort([range], each)) ?? []
    return named.map(({ inside }) => ({ protocol, first: inside, last: inside }))
  })
  return clauses.flatMap((clause) => numbered.map((ports) => ({ ...clause, ports })))
}

/** Returns the declared ports in the folder that an egress rule allows, at each address that leads to them. */
function targetsIn(folder: Folder, { peers, ports }: Rule, own: string): string[] {
  const ranges = peers?.filter(({ cidr }) => cidr !== undefined) ?? []
  const selectors = peers?.filter((peer) => !peer.cidr && selectsFolder(peer, own, folder))
  if (selectors?.length === 0 && ranges.length === 0) return []
  const isInRange = ({ address, host }: Instance): boolean =>
    ranges.some((peer) => selectsAddress(peer, address ?? host ?? ''))
  const allowed = new Map<string, boolean>()
  const note = (destination: string, isAllowed: boolean): void =>
    void allowed.set(destination, isAllowed && allowed.get(destination) !== false)
  for (const workload of folder.workloads) {
    const { instances, entrances } = workload
    const isSelected = selectors?.some((peer) => selectsLabels(peer, workload)) ?? true
    for (const instance of instances) {
      const { host, address } = instance
      if (host === undefined || !(isSelected || isInRange(instance))) continue
      for (const port of instance.ports.filter((each) => selectsPort(ports, each))) {
        note(destinationOf(host, port.protocol, port.host), true)
        if (address !== undefined) note(destinationOf(address, port.protocol, port.inside), true)
      }
    }
    const areAll =
      isSelected || (!workload.isPartial && instances.length > 0 && instances.every(isInRange))
    for (const { address, port, target, leadsOutside } of entrances) {
      const isAllowed = areAll && !leadsOutside && selectsPort(ports, target)
      if (address !== undefined) note(destinationOf(address, target.protocol, port), isAllowed)
    }
  }
  return [...allowed].flatMap(([destination, isAllowed]) => (isAllowed ? [destination] : []))
}
