/**
 * What the names of the cluster lead to:
 *
 * - `db.service.starling`, and `db.shop.service.starling` for one of the folder `shop`: the address of the service
 * - `_http._tcp.db.service.starling`: where the port `http` of its instances is
 * - `pg-0.db.service.starling`: a slot of a service with `slotNames`
 * - `web.job.starling`, `0.web.job.starling`: the nodes on which a job and a slot run
 * - `n1.node.starling`: a node; `n1.mesh.starling`: its mesh address
 * - `api.starling`: the API, at an address that each node has for it; `_http._tcp.api.starling`: where agents have it
 * - `kubernetes.service.starling`, and so `kubernetes.default.svc`: the same address, for clients in pods
 * - `kube-dns.kube-system.service.starling`: the resolver of the top folder, for programs that name their resolver
 * - `cart-shop.marathon.starling`, `_cart-shop._tcp.marathon.starling`: the job `shop/cart` as Mesos-DNS calls it
 * - `shopdb.marathon.l4lb.thisdcos.directory`: the service `shop/db` as DC/OS calls a virtual address
 *
 * A label has no dot and no slash, so the folder `shop/eu` is `shop--eu`, and the node `a.b` is `a-b`.
 */
import { type AddressRange, rangeOf } from '../../../../protocol/discovery/address-range.ts'
import { jobKey, jobOfKey } from '../../../../protocol/discovery/holders.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { folderLabel, labelsOf, mesosLabel, toLabel } from '../../../tasks/services/full-names.ts'
import type { Instance, NamedNode, NamedService, NameTable } from '../table.ts'
import {
  addressRecords,
  apexRecords,
  apiInstances,
  type DnsRecord,
  instancesOf,
  memberRecords,
  nodeRecords,
  placeRecords,
  placesOf,
  serviceRecords,
  slotRecords,
} from './records.ts'

export type ZoneTable = Omit<NameTable, 'resolvers' | 'slots'>

export function rangeIn({ cidr }: Pick<ZoneTable, 'cidr'>): AddressRange {
  return rangeOf({ serviceCidr: cidr })
}

/** Undefined if there is no such name. Empty if there are only names below it. */
type Records = DnsRecord[] | undefined

/** Is told the service or the `jobKey` that a name leads to. */
type OnRead = (subject: string) => void

export class Zone {
  readonly #onRead: OnRead | undefined
  readonly #table: ZoneTable
  // What follows is by labels, such as `db.shop`. A change of the cluster brings a new zone, of which little is asked.
  readonly #services = lazily(
    () => new Map(this.#table.services.map((service) => [labelsOf(service.name), service])),
  )
  readonly #jobs = lazily(() => new Map(this.#jobIds().map((id) => [labelsOf(id), id])))
  /** The jobs by the names that Mesos-DNS would give them. */
  readonly #tasks = lazily(() => new Map(this.#jobIds().map((id) => [mesosLabel(id), id])))
  readonly #virtual = lazily(() =>
    Map.groupBy(this.#table.services, ({ name }) => toLabel(name.replaceAll('/', ''))),
  )
  readonly #aliases = lazily(
    () =>
      new Map(Object.entries(this.#table.aliases ?? {}).map(([name, to]) => [labelsOf(name), to])),
  )
  /** By the label of a folder and one of the `aliases` of its services, as in `shop/db.example.com`. */
  readonly #byAlias = lazily(
    () =>
      new Map(
        this.#table.services.flatMap((service) =>
          (service.aliases ?? []).map(
            (alias) => [`${folderLabel(folderOf(service.name))}/${alias}`, service] as const,
          ),
        ),
      ),
  )
  readonly #nodes = lazily(
    () => new Map(Object.values(this.#table.nodes).map((node) => [toLabel(node.name), node])),
  )
  readonly #folders = lazily(() => {
    const ids = [...this.#jobIds(), ...this.#table.services.map(({ name }) => name)]
    return new Set(ids.map((id) => folderLabel(folderOf(id))))
  })

  constructor(table: ZoneTable, onRead?: OnRead) {
    this.#table = table
    this.#onRead = onRead
  }

  #jobIds(): string[] {
    const { jobs, demands = {} } = this.#table
    return [
      ...Object.keys(demands).flatMap((subject) => jobOfKey(subject) ?? []),
      ...Object.keys(jobs),
    ]
  }

  #slotsOf(job: string | undefined): NameTable['jobs'][string] | undefined {
    if (job === undefined) return undefined
    this.#onRead?.(jobKey(job))
    return Object.hasOwn(this.#table.jobs, job) ? this.#table.jobs[job] : undefined
  }

  #recordsOf(service: NamedService): Records {
    this.#onRead?.(service.name)
    return serviceRecords(service, this.#table)
  }

  /** `path` is a name without the domain: `['web', 'job']`. */
  find(path: readonly string[]): Records {
    if (isProtocol(path[0])) return this.find(path.slice(1)) && []
    const rest = path.slice(0, -1)
    switch (path.at(-1)) {
      case undefined:
        return apexRecords
      case 'ns':
        return rest.length === 0 ? addressRecords([rangeIn(this.#table).resolver]) : undefined
      case 'api':
        return this.#findApi(rest)
      case 'service':
        return this.#findService(rest)
      case 'job':
        return this.#findJob(rest)
      case 'node':
        return this.#findNode(rest)
      case 'mesh':
        return this.#findMeshHost(rest)
      case 'marathon':
        return this.#findTask(rest)
      case 'slave':
        return this.#findSlave(rest)
      default:
        return undefined
    }
  }

  #findApi(path: readonly string[]): Records {
    const { labels, port } = splitPort(path)
    if (labels.length > 0 || (port !== undefined && port !== 'http')) return undefined
    const agents = placeRecords(apiInstances(this.#table.nodes), this.#table)
    return port === undefined
      ? [...addressRecords([rangeIn(this.#table).api]), ...agents]
      : portRecords(agents)
  }

  /** `folder` is a label, and empty for services that are in none. */
  findIn(folder: string, path: readonly string[]): Records {
    return this.#findService(folder === '' ? path : [...path, folder])
  }

  /** Finds the service of the folder that has this name among its `aliases`. */
  findAliased(folder: string, labels: readonly string[]): Records {
    const service = this.#byAlias().get(`${folder}/${labels.join('.')}`)
    return service && this.#recordsOf(service)
  }

  /** Such a name has lost its slashes. If two services have it, neither gets the requests that are meant for one. */
  findVirtual(folder: string, label: string): Records {
    const [only, second] = this.#virtual().get(label) ?? []
    return this.findIn(folder, [label]) ?? (only && !second ? this.#recordsOf(only) : undefined)
  }

  #findService(path: readonly string[]): Records {
    const { labels, port, protocol } = splitPort(path)
    const service = this.#services().get(labels.join('.'))
    if (service === undefined && path.join('.') === 'kubernetes')
      return addressRecords([rangeIn(this.#table).api])
    if (service === undefined && path.join('.') === 'kube-dns.kube-system')
      return addressRecords([rangeIn(this.#table).resolver])
    if (service === undefined) return this.#findMember(path) ?? this.#above(path)
    if (port === undefined) return this.#recordsOf(service)
    this.#onRead?.(service.name)
    const ports = (protocol === '_udp' ? service.udpPorts : service.ports) ?? {}
    const isWanted = ({ portName }: Instance) => portName === port
    if (service.members === undefined)
      return portRecords(placeRecords(instancesOf(ports).filter(isWanted), this.#table))
    const numbers = Object.keys(ports).filter((number) => ports[number]!.some(isWanted))
    return portRecords(memberRecords(service, numbers).filter(({ type }) => type === 'SRV'))
  }

  findMemberIn(folder: string, path: readonly string[]): Records {
    return this.#findMember(folder === '' ? path : [...path, folder])
  }

  #findMember([name = '', ...rest]: readonly string[]): Records {
    const { members = {} } = this.#services().get(rest.join('.')) ?? {}
    return Object.hasOwn(members, name) ? addressRecords([members[name]!.address]) : undefined
  }

  /** Returns the name for which this one stands. `folder` is as for `findIn`. */
  aliasIn(folder: string, path: readonly string[]): string | undefined {
    return this.#aliases().get((folder === '' ? path : [...path, folder]).join('.'))
  }

  /** What a slot says of its ports has no protocol, so they are found by each. */
  #findJob(path: readonly string[]): Records {
    const { labels, port } = splitPort(path)
    const isSlot = /^\d+$/.test(labels[0] ?? '')
    const slots = this.#slotsOf(this.#jobs().get(labels.slice(isSlot ? 1 : 0).join('.')))
    if (slots === undefined) return this.#above(path)
    const all = Object.entries(slots)
    const wanted = isSlot ? all.filter(([slot]) => slot === labels[0]) : all
    if (wanted.length === 0) return undefined
    if (port === undefined) return slotRecords(wanted, this.#table)
    return portRecords(placeRecords(placesOf(wanted, port), this.#table))
  }

  #findNode([name, ...rest]: readonly string[]): Records {
    if (name === undefined) return []
    const node = rest.length === 0 ? this.#nodes().get(name) : undefined
    return node && nodeRecords(node)
  }

  #findMeshHost([name, ...rest]: readonly string[]): Records {
    if (name === undefined) return Object.values(this.#table.nodes).some(hasBlock) ? [] : undefined
    const host = rest.length === 0 ? this.#nodes().get(name)?.meshHost : undefined
    return host === undefined ? undefined : addressRecords([host])
  }

  /** `web`, `_web._tcp` for its ports, or `_http._web._tcp` for one of them. */
  #findTask(path: readonly string[]): Records {
    if (path.length === 0) return []
    const hasPort = isProtocol(path.at(-1))
    const [name = '', port, ...rest] = hasPort ? path.slice(0, -1).reverse() : path
    const found = this.#slotsOf(this.#tasks().get(hasPort ? name.replace(/^_/, '') : name))
    if (found === undefined || rest.length > 0) return undefined
    const slots = Object.entries(found)
    if (!hasPort) return port === undefined ? slotRecords(slots, this.#table) : undefined
    return portRecords(placeRecords(placesOf(slots, port?.replace(/^_/, '')), this.#table))
  }

  /** Mesos calls a node a slave. */
  #findSlave(path: readonly string[]): Records {
    if (path.length === 0)
      return addressRecords(Object.values(this.#table.nodes).map(({ host }) => host))
    return path.at(-1) === 'marathon' ? this.#findTask(path.slice(0, -1)) : undefined
  }

  /** Of a name that leads to nothing: whether there are names below it. */
  #above(path: readonly string[]): Records {
    return path.length === 0 || this.#folders().has(path.join('.')) ? [] : undefined
  }
}

/** Calls the function when its result is needed first. */
function lazily<T>(make: () => T): () => T {
  let made: T | undefined
  return () => {
    made ??= make()
    return made
  }
}

function hasBlock({ meshHost }: NamedNode): boolean {
  return meshHost !== undefined
}

function portRecords(records: DnsRecord[]): Records {
  return records.length === 0 ? undefined : records
}

function isProtocol(label: string | undefined): boolean {
  return label === '_tcp' || label === '_udp'
}

interface SplitPath {
  readonly labels: readonly string[]
  readonly port?: string
  readonly protocol?: string | undefined
}

/** Takes `_http._tcp` from the front. */
function splitPort(path: readonly string[]): SplitPath {
  const [port = '', protocol] = path
  if (!isProtocol(protocol) || !port.startsWith('_')) return { labels: path }
  return { labels: path.slice(2), port: port.slice(1), protocol }
}
