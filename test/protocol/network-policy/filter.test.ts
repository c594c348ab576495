/**
 * The compiled filters of two nodes decide each connection as the rules say, by whichever address it is made. The rules
 * are read here a second time, without the code that compiles them.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type Clause,
  compileFilter,
  destinationOf,
  type Filter,
  type Gate,
  portOf,
} from '../../../protocol/network-policy/filter.ts'
import type { Layer } from '../../../protocol/network-policy/restrictions.ts'
import type { Folder, Protocol, Workload } from '../../../protocol/network-policy/workload.ts'
import type { Peer, PortRange, Requirement } from '../../../protocol/records/job/network.ts'

const folderLabels: { readonly [folder: string]: { readonly [key: string]: string } } = {
  '': {},
  shop: { team: 'a' },
  'shop/eu': { team: 'b' },
  shopping: {},
}
const declared = [
  { name: 'http', protocol: 'tcp', inside: 80 },
  { name: 'dns', protocol: 'udp', inside: 53 },
] as const

interface Drawn {
  readonly folder: string
  readonly node: number
  readonly labels: { readonly [key: string]: string }
  readonly ingress: readonly Layer[]
  readonly egress: readonly Layer[]
}

interface Job extends Drawn {
  readonly place: number
  readonly address: string
}

const some = <T>(item: fc.Arbitrary<T>, minLength = 0) =>
  fc.array(item, { minLength, maxLength: 2 })
const matches = (key: string) =>
  some(
    fc.constantFrom<Requirement>(
      { key, operator: 'exists' },
      { key, operator: 'absent' },
      { key, operator: 'in', values: ['a'] },
      { key, operator: 'not-in', values: ['a'] },
    ),
  )
const peers: fc.Arbitrary<Peer> = fc.oneof(
  fc.record(
    {
      folder: fc.constantFrom('*', 'shop', 'shop/eu'),
      folderMatch: matches('team'),
      labels: fc.constant({ tier: 'a' }),
      match: matches('tier'),
    },
    { requiredKeys: [] },
  ),
  fc.constantFrom<Peer>(
    { cidr: '10.112.1.0/24' },
    { cidr: '0.0.0.0/0' },
    { cidr: '0.0.0.0/0', except: ['10.112.0.0/24'] },
  ),
)
const ranges = fc.constantFrom<PortRange>(
  { port: 80 },
  { port: 50, endPort: 79 },
  { port: 53, protocol: 'udp' },
  { protocol: 'udp' },
  { name: 'http' },
  { name: 'dns' },
  { port: 8080 },
)
const rules = fc.record({ peers: some(peers, 1), ports: some(ranges, 1) }, { requiredKeys: [] })
const layers = fc.oneof(fc.constant([]), some(some(rules)))
const clusters = fc
  .array(
    fc.record<Drawn>({
      folder: fc.constantFrom(...Object.keys(folderLabels)),
      node: fc.nat(1),
      labels: fc.constantFrom({}, { tier: 'a' }, { tier: 'b' }),
      ingress: layers,
      egress: layers,
    }),
    { minLength: 2, maxLength: 5 },
  )
  .map((all) =>
    all.map((job, place): Job => ({ ...job, place, address: `10.112.${job.node}.${place + 2}` })),
  )

const hostOf = ({ node }: Job) => `10.112.${node}.1`
const hostPortOf = ({ place }: Job, inside: number) => 20_000 + 100 * place + inside
const serviceOf = ({ place }: Job) => `10.96.1.${place}`

function workloadOf(job: Job, node: number): Workload {
  const { folder, place, labels, ingress, egress, address } = job
  const ports = declared.map((it) => ({
    ...it,
    host: hostPortOf(job, it.inside),
    isPublished: false,
  }))
  const kind = { isLocal: job.node === node, isProcess: false, hasNetwork: true }
  return {
    id: [folder, `job${place}`].filter(Boolean).join('/'),
    labels,
    restrictions: { ingress, egress },
    instances: [{ ...kind, host: hostOf(job), address, ports }],
    entrances: declared.map((target) => ({ address: serviceOf(job), port: 8080, target })),
  }
}

function filterOf(jobs: readonly Job[], node: number): Filter {
  const folders = Object.entries(folderLabels).map(([name, labels]): Folder => {
    const own = jobs.filter(({ folder }) => folder === name)
    return { name, labels, workloads: own.map((job) => workloadOf(job, node)) }
  })
  return compileFilter(folders)
}

function isInRange({ cidr, except = [] }: Pick<Clause, 'cidr' | 'except'>, address: string) {
  const has = (range: string) => range === '0.0.0.0/0' || address.startsWith(range.slice(0, -4))
  return has(cidr!) && !except.some(has)
}

function hold(labels: Drawn['labels'], requirements: readonly Requirement[] = []): boolean {
  return requirements.every(
    ({ key, operator }) =>
      ({
        exists: key in labels,
        absent: !(key in labels),
        in: labels[key] === 'a',
        'not-in': labels[key] !== 'a',
      })[operator],
  )
}

function names(peer: Peer, owner: Job, other: Job): boolean {
  if (peer.cidr !== undefined) return isInRange(peer, other.address)
  const folders = { shop: ['shop', 'shop/eu'], 'shop/eu': ['shop/eu'] }[peer.folder ?? '']
  const isInFolder =
    (peer.folder ?? peer.folderMatch) === undefined
      ? other.folder === owner.folder
      : (folders?.includes(other.folder) ?? true) &&
        hold(folderLabels[other.folder]!, peer.folderMatch)
  return isInFolder && hold(other.labels, peer.match) && (!peer.labels || other.labels.tier === 'a')
}

function isAllowed(from: Job, to: Job, port: (typeof declared)[number]): boolean {
  const covers = ({ protocol = 'tcp', name = port.name, ...range }: PortRange) =>
    protocol === port.protocol &&
    name === port.name &&
    (range.port ?? 0) <= port.inside &&
    port.inside <= (range.endPort ?? range.port ?? 65_535)
  const allows = (owner: Job, other: Job) => (layer: Layer) =>
    layer.some(
      (rule) =>
        (rule.ports?.some(covers) ?? true) &&
        (rule.peers?.some((peer) => names(peer, owner, other)) ?? true),
    )
  return from.egress.every(allows(from, to)) && to.ingress.every(allows(to, from))
}

interface Packet {
  readonly from: string
  readonly to: string
  readonly protocol: Protocol
  readonly port: number
}

function passes(filter: Filter, gate: Gate = [], packet: Packet, side: 'from' | 'to'): boolean {
  const { to, protocol, port } = packet
  const allows = ({ group, cidr, except = [], ports, targets }: Clause): boolean => {
    if (targets) return filter.targets.get(targets)!.includes(destinationOf(to, protocol, port))
    if (side === 'to' && to.startsWith('10.96.')) return false
    if (group && !filter.groups.get(group)!.includes(packet[side])) return false
    if (cidr && !isInRange({ cidr, except }, packet[side])) return false
    return !ports || (ports.protocol === protocol && ports.first <= port && port <= ports.last)
  }
  return gate.every((clauses) => clauses.some(allows))
}

/** Returns whether the connection gets through directly, by the service address, and by the host port. */
function outcomes(filters: readonly Filter[], from: Job, to: Job, port: (typeof declared)[number]) {
  const [near, far] = [filters[from.node]!, filters[to.node]!]
  const { protocol, inside } = port
  const direct = { from: from.address, to: to.address, protocol, port: inside }
  const served = { ...direct, to: serviceOf(to), port: 8080 }
  const hosted = { ...direct, to: hostOf(to), port: hostPortOf(to, inside) }
  const leaves = (packet: Packet) => passes(near, near.outgoing.get(from.address), packet, 'to')
  const service = near.services.get(destinationOf(served.to, protocol, served.port))
  return {
    direct: leaves(direct) && passes(far, far.incoming.get(to.address), direct, 'from'),
    served: leaves(served) && passes(near, service, served, 'from'),
    hosted:
      leaves(hosted) &&
      passes(far, far.hostPorts.get(portOf(protocol, hosted.port)), hosted, 'from'),
  }
}

test('every address of an instance allows exactly what the rules allow', async () => {
  const seen = new Set<boolean>()
  await fc.assert(
    fc.property(clusters, (jobs) => {
      const filters = [filterOf(jobs, 0), filterOf(jobs, 1)]
      for (const from of jobs)
        for (const to of jobs)
          for (const port of declared) {
            const expected = isAllowed(from, to, port)
            seen.add(expected)
            const all = { direct: expected, served: expected, hosted: expected }
            assert.equal(outcomes(filters, from, to, port), all)
          }
    }),
    { numRuns: 300 },
  )
  assert.is(seen.size, 2)
})

test('a service of two jobs admits only callers that both allow', () => {
  const open: Job = {
    folder: 'shop',
    node: 0,
    labels: {},
    ingress: [],
    egress: [],
    place: 0,
    address: '10.112.0.2',
  }
  const closed = { ...open, ingress: [[]], address: '10.112.0.3' }
  const caller = { ...open, place: 1, address: '10.112.0.4' }
  const isServed = (...jobs: Job[]) =>
    outcomes([filterOf([...jobs, caller], 0)], caller, open, declared[0]).served
  assert.equal(
    [isServed(open), isServed(open, closed), isServed(closed, open)],
    [true, false, false],
  )
})

test.run()
