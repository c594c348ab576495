/**
 * Measures what it costs a steward to get an answer from hosts that are not its neighbours, on real libp2p nodes in
 * this process. Agents dial each host. The alternative, which only this benchmark has, routes signed messages over
 * kept links.
 *
 * A thousand nodes do not fit on a small machine. With three rings, a hundred have routes of about the same length.
 */
import { createSeal } from '../../node/cluster/identity/identity.ts'
import { decodeCanonical, encodeCanonical } from '../../protocol/base/bytes.ts'
import { defaultConfig } from '../../protocol/base/config.ts'
import type { MemberId } from '../../protocol/base/id.ts'
import type { Seal } from '../../protocol/base/seal.ts'
import { ProbeRings } from '../../protocol/membership/ring.ts'
import { until } from '../cluster/wait.ts'
import { introduce, keyOf, member, type TestMember } from '../testbed/network-members.ts'
import { type Figure, median } from './figure.ts'

/** From the sender to the receiver, both included. */
type Route = MemberId[]

type Packet = { route: Route; isAnswer: boolean; body: Uint8Array; signature: Uint8Array | null }

interface Host extends TestMember {
  readonly seal: Seal
}

/** About the size of a placement request with its job's spec. */
const body = new Uint8Array(1024)
const hostsPerSteward = 32
const stewards = 5
const timeoutMs = 300_000

export async function benchReach(nodes: number): Promise<Figure[]> {
  const hosts: Host[] = []
  let answers = 0
  /** Returns the CPU milliseconds of all nodes for each answer. */
  const costOf = async (steward: Host, routes: readonly Route[]): Promise<number> => {
    const before = process.cpuUsage()
    answers = 0
    for (const route of routes) send(steward, route, false)
    await until(() => answers === routes.length, 'all hosts answer', timeoutMs, 5)
    const { user, system } = process.cpuUsage(before)
    return (user + system) / 1000 / routes.length
  }
  try {
    for (let seed = 1; seed <= nodes; seed++) hosts.push(await startHost(seed, () => answers++))
    const rings = await link(hosts)
    const [routed, dialled, used]: [number[], number[], Route[]] = [[], [], []]
    for (const steward of hosts.slice(0, stewards)) {
      const all = routesFrom(steward.id, rings)
      const strangers = hosts.filter(({ id }) => id !== steward.id && !steward.opened.includes(id))
      const routes = strangers.slice(-hostsPerSteward).map(({ id }) => all.get(id)!)
      const direct = routes.map((route) => [steward.id, route.at(-1)!])
      used.push(...routes)
      routed.push(await costOf(steward, routes))
      dialled.push(await costOf(steward, direct))
    }
    return [
      { name: 'CPU of a request and its answer, dialled', value: median(dialled), unit: 'ms' },
      { name: 'the same, routed over kept links', value: median(routed), unit: 'ms' },
      { name: 'mean length of those routes', value: meanHops(used), unit: 'hops' },
      ...[1000, 5000].map(routeLengthAmong),
    ]
  } finally {
    await Promise.all(hosts.map(({ network }) => network.stop()))
  }
}

async function startHost(seed: number, onAnswer: () => void): Promise<Host> {
  const onMessage = (_from: MemberId, bytes: Uint8Array): void => {
    const { route, isAnswer, body, signature } = decodeCanonical(bytes) as Packet
    const next = route[route.indexOf(host.id) + 1]
    if (next !== undefined) return host.network.send(next, bytes)
    if (signature !== null && !host.seal.verify(route[0]!, body, signature)) return
    if (isAnswer) onAnswer()
    else send(host, route.toReversed(), true)
  }
  const started = await member(seed, {}, { onMessage })
  const host: Host = { ...started, seal: createSeal(started.id, await keyOf(seed)) }
  return host
}

/** A direct link authenticates its sender, so only routed messages are signed. */
function send({ network, seal }: Host, route: Route, isAnswer: boolean): void {
  const signature = route.length > 2 ? seal.sign(body) : null
  network.send(route[1]!, encodeCanonical({ route, isAnswer, body, signature } satisfies Packet))
}

async function link(hosts: readonly Host[]): Promise<ProbeRings> {
  const rings = new ProbeRings(3, 3)
  for (const { id } of hosts) rings.add(id)
  introduce(...hosts)
  for (const { id, network, opened } of hosts) {
    const neighbours = neighboursOf(id, rings)
    network.keepLinks(neighbours)
    const isLinked = (): boolean => neighbours.every((each) => opened.includes(each))
    await until(isLinked, 'a node has its links', timeoutMs, 5)
  }
  return rings
}

function neighboursOf(id: MemberId, rings: ProbeRings): MemberId[] {
  return [...new Set([...rings.subjects(id), ...rings.observers(id)])]
}

/** Every node knows all kept links, so a breadth-first search finds the shortest routes without a message. */
function routesFrom(start: MemberId, rings: ProbeRings): Map<MemberId, Route> {
  const routes = new Map([[start, [start]]])
  for (const [id, route] of routes)
    for (const next of neighboursOf(id, rings))
      if (!routes.has(next)) routes.set(next, [...route, next])
  return routes
}

function meanHops(routes: readonly Route[]): number {
  return routes.reduce((sum, route) => sum + route.length - 1, 0) / routes.length
}

function routeLengthAmong(nodes: number): Figure {
  const rings = new ProbeRings(defaultConfig.ringsMin, defaultConfig.ringsMax)
  for (let i = 0; i < nodes; i++) rings.add(`node-${i}`)
  const value = meanHops([...routesFrom('node-0', rings).values()].slice(1))
  return { name: `mean route among ${nodes} nodes`, value, unit: 'hops' }
}
