/**
 * Records walks of the DHT among nodes with the agent's settings and routing table: how many nodes are asked, how long
 * the chains of answers are, and how soon the first provider is found. All nodes run in this one process. So the
 * recorded times say little, and only the counts can be compared with the model.
 */
import { generateKeyPairFromSeed } from '@libp2p/crypto/keys'
import { serviceKey } from '../../node/cluster/network/dht.ts'
import { DhtRouting } from '../../node/cluster/network/dht-routing.ts'
import { createNode, type Node } from '../../node/cluster/network/libp2p.ts'
import { protocolIds } from '../../node/cluster/network/wire/cluster.ts'
import { Counters } from '../../node/cluster/network/wire/counters.ts'
import { median, percentile } from '../benchmark/figure.ts'
import { machine } from './recording.ts'

const services = 12
const findsEach = 2

/** An agent ends a walk after 10 s. Here all nodes share one process, so walks need longer to come to their end. */
const patienceMs = 120_000

interface Walk {
  readonly asked: number
  readonly failed: number
  readonly depth: number
  readonly ms: number
  readonly firstMs: number
  readonly providers: number
}

export async function recordDht(members: number) {
  const on = machine()
  const nodes: Node[] = []
  const addresses = new Map<string, string[]>()
  const routings = Array.from(
    { length: members },
    () => new DhtRouting((id) => addresses.get(id) ?? []),
  )
  try {
    for (const [i, routing] of routings.entries()) nodes.push(await startNode(i, routing))
    for (const node of nodes) addresses.set(String(node.peerId), node.getMultiaddrs().map(String))
    for (const [i, routing] of routings.entries())
      for (const other of nodes) if (other !== nodes[i]) routing.note(String(other.peerId), true)
    const [provides, finds]: [Walk[], Walk[]] = [[], []]
    for (let i = 0; i < services; i++) {
      const name = `service-${i}`
      provides.push(await walk(nodes[(i * 7) % members]!, 'provide', name))
      for (let j = 1; j <= findsEach; j++)
        finds.push(await walk(nodes[(i * 7 + j * 11) % members]!, 'findProviders', name))
    }
    return {
      machine: on,
      members,
      provide: summary(provides),
      find: summary(finds),
    }
  } finally {
    await Promise.all(nodes.map((node) => node.stop()))
  }
}

async function startNode(seed: number, routing: DhtRouting): Promise<Node> {
  const bytes = new Uint8Array(32)
  new DataView(bytes.buffer).setUint32(0, seed + 1)
  const node = await createNode({
    privateKey: await generateKeyPairFromSeed('Ed25519', bytes),
    keys: () => [new Uint8Array(32).fill(7)],
    protocols: protocolIds('calibrate', 'main'),
    listen: '/ip4/127.0.0.1/tcp/0',
    announce: [],
    counters: new Counters(),
  })
  routing.install(node)
  await node.start()
  return node
}

async function walk(node: Node, what: 'provide' | 'findProviders', name: string): Promise<Walk> {
  const depthOf = new Map<string, number>()
  const startedAt = performance.now()
  let [asked, failed, depth, providers] = [0, 0, 0, 0]
  let firstMs = Number.NaN
  const signal = AbortSignal.timeout(patienceMs)
  for await (const event of node.services.dht[what](serviceKey(name), { signal })) {
    const isWrite = 'messageName' in event && event.messageName === 'ADD_PROVIDER'
    if (event.name === 'SEND_QUERY' && !isWrite) asked++
    // An answer may name a node that the walk has started with.
    if (event.name === 'DIAL_PEER' && !depthOf.has(String(event.peer)))
      depthOf.set(String(event.peer), 1)
    if (event.name === 'QUERY_ERROR') failed++
    if (event.name === 'PROVIDER') {
      providers += event.providers.length
      if (Number.isNaN(firstMs)) firstMs = performance.now() - startedAt
    }
    if (event.name !== 'PEER_RESPONSE' || isWrite || event.from.equals(node.peerId)) continue
    const own = depthOf.get(event.from.toString()) ?? 1
    depth = Math.max(depth, own)
    for (const { id } of event.closer)
      if (!depthOf.has(id.toString())) depthOf.set(id.toString(), own + 1)
  }
  return { asked, failed, depth, ms: performance.now() - startedAt, firstMs, providers }
}

function summary(walks: readonly Walk[]) {
  const of = (field: keyof Walk) => walks.map((each) => each[field])
  const found = of('firstMs').filter((ms) => !Number.isNaN(ms))
  return {
    walks: walks.length,
    asked: { mean: mean(of('asked')), p50: median(of('asked')), p99: percentile(of('asked'), 99) },
    failed: mean(of('failed')),
    depth: { mean: mean(of('depth')), most: Math.max(...of('depth')) },
    ms: { p50: Math.round(median(of('ms'))), p99: Math.round(percentile(of('ms'), 99)) },
    found: found.length / walks.length,
    firstMs: { p50: Math.round(median(found)), p99: Math.round(percentile(found, 99)) },
  }
}

function mean(values: readonly number[]): number {
  return Math.round((values.reduce((sum, x) => sum + x, 0) / values.length) * 1000) / 1000
}
