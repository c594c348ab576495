/** The agent's network on libp2p: creates its parts, and starts and stops them in order. */

import type { Duplex } from 'node:stream'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import type { Connection, MultiaddrConnection, PrivateKey, Stream } from '@libp2p/interface'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { MemberId } from '../../../protocol/base/id.ts'
import { type GossipMesh, sparseMesh } from '../../../protocol/membership/gossip-mesh.ts'
import type { Condition } from '../../../protocol/records/condition.ts'
import type { Controller } from '../../base/controller/controller.ts'
import { networkLimits, peerLimits } from '../../base/limits.ts'
import { ServiceIndex } from './dht.ts'
import { DhtRouting } from './dht-routing.ts'
import { DuplicateAgents } from './duplicate-agents.ts'
import { Gossip } from './gossip.ts'
import { JoinLoop } from './join/join.ts'
import { JoinReport } from './join/report.ts'
import { StrangerReport } from './join/strangers.ts'
import { JoinTargets } from './join/targets.ts'
import { createNode, type Node } from './libp2p.ts'
import { Links } from './links.ts'
import { isRunning } from './liveness.ts'
import type { Network, NetworkHandlers, NetworkInit, Path, RelayState } from './network.ts'
import { peerAddresses } from './peer-addresses.ts'
import { guardDht } from './peers/dht-guard.ts'
import { Peers } from './peers/peers.ts'
import { measureLatency } from './relay/latency.ts'
import { Relaying } from './relay/relaying.ts'
import { Sweep } from './sweep.ts'
import { toMultiaddr } from './wire/address.ts'
import { circuitProtocols, networkKey, type ProtocolIds, protocolIds } from './wire/cluster.ts'
import { Counters, type NetworkCounters } from './wire/counters.ts'
import { OwnLife } from './wire/life.ts'
import { resolveAll } from './wire/resolve.ts'
import { openLimit, toDuplex } from './wire/stream.ts'
import { timing } from './wire/timing.ts'

interface Parts {
  node: Node
  links: Links
  gossip: Gossip
  index: ServiceIndex
  join: JoinLoop
  joinTargets: JoinTargets
  sweep: Sweep
  peerAddresses: Controller
  relaying: Relaying
}

/** Only one of them is asked for the reason. */
const rejectionsMax = 8
const cutOff = new Error('it is no longer a node of the cluster')

export function createNetwork(init: NetworkInit): Network {
  return new Libp2pNetwork(init)
}

function controllersOf({ sweep, peerAddresses, join, joinTargets, index }: Parts): Controller[] {
  return [
    sweep.controller,
    peerAddresses,
    join.controller,
    joinTargets.controller,
    index.controller,
  ]
}

class Libp2pNetwork implements Network {
  readonly self: MemberId
  readonly #init: NetworkInit
  readonly #privateKey: PrivateKey
  readonly #protocols: ProtocolIds
  readonly #counters = new Counters()
  readonly #peers = new Peers((member) => this.#shutOut(member))
  readonly #routing = new DhtRouting(
    (member) => this.#init.handlers.addressesOf(member),
    (member) => this.#isRelayed(member),
  )
  readonly #joins: JoinReport
  readonly #strangers: StrangerReport
  readonly #duplicates: DuplicateAgents
  /** Undefined before the start and after the stop. Messages are dropped then, as on any network. */
  #parts: Parts | undefined
  /** The links, mesh and services that were last asked for. The start needs them if they came before it. */
  #kept: readonly MemberId[] = []
  #mesh: GossipMesh = sparseMesh
  readonly #provided = new Set<string>()
  #keys: readonly Uint8Array[]
  /** The addresses of the last agents that have turned this one away, the latest last. */
  #rejections: string[] = []
  #refusingUntil = 0

  constructor(init: NetworkInit) {
    const { privateKey } = init
    this.#init = init
    this.#privateKey =
      privateKey instanceof Uint8Array ? privateKeyFromProtobuf(privateKey) : privateKey
    if (this.#privateKey.type !== 'Ed25519') throw new TypeError('the key must be an Ed25519 key')
    if (init.clusterKey.length !== 32) throw new TypeError('the cluster key must have 32 bytes')
    this.self = peerIdFromPrivateKey(this.#privateKey).toString()
    this.#keys = [init.clusterKey, ...(init.otherKeys ?? [])]
    this.#protocols = protocolIds(init.cluster, init.cell)
    const report = (level: 'info' | 'warn', text: string) => init.handlers.onReport?.(level, text)
    this.#joins = new JoinReport(report)
    this.#strangers = new StrangerReport(report)
    this.#duplicates = this.#createDuplicates()
  }

  addresses(): string[] {
    const addresses = this.#parts?.node.getMultiaddrs() ?? []
    return addresses.map((address) => address.toString().replace(/\/p2p\/[^/]+$/, ''))
  }

  async start(): Promise<void> {
    const node = await createNode({
      privateKey: this.#privateKey,
      keys: () => this.#keys,
      admits: (member, connection) => this.#admits(member, connection),
      isRelayed: (member) => this.#isRelayed(member),
      isRefusing: () => performance.now() < this.#refusingUntil,
      protocols: this.#protocols,
      listen: toMultiaddr(this.#init.listen),
      announce: this.#init.announce ?? [],
      counters: this.#counters,
      duplicates: this.#duplicates,
      onHandshake: (address, stranger, direction) => {
        if (stranger === 'another-key' && direction === 'outbound') this.#noteRejection(address)
        if (stranger === undefined) this.#strangers.onMember(address)
        // While this agent is alone, the other one may be right. The report of the join says so.
        else if (direction === 'inbound' || this.#parts?.links.count !== 0)
          this.#strangers.onStranger(address, stranger)
      },
      onNewcomer: async (connection, signal) => {
        const refusal = await this.#init.handlers.onNewcomer?.(connection, signal)
        if (refusal !== undefined) this.#strangers.onRefused(connection.remoteAddr, refusal)
      },
    })
    const parts = this.#build(node)
    // A member may be revoked between the check of its identity and the end of its handshake.
    node.addEventListener('connection:open', ({ detail }) => {
      const member = detail.remotePeer.toString()
      if (this.#init.handlers.refusalOf?.(member) !== undefined) detail.abort(cutOff)
    })
    await parts.links.start()
    await parts.relaying.install()
    await node.handle(this.#protocols.http, this.#onStream, {
      maxInboundStreams: networkLimits.httpStreamsPerLink,
      maxOutboundStreams: networkLimits.httpStreamsPerLink,
    })
    await node.handle(this.#protocols.key, this.#onKeyStream, { maxInboundStreams: 1 })
    this.#parts = parts
    try {
      await node.start()
    } catch (error) {
      this.#parts = undefined
      throw error
    }
    parts.gossip.start()
    this.#init.controllers.run(...controllersOf(parts))
    this.#keepLinks()
    parts.gossip.setMesh(this.#mesh)
    for (const name of this.#provided) parts.index.provide(name)
  }

  async stop(): Promise<void> {
    const parts = this.#parts
    this.#parts = undefined
    if (parts === undefined) return
    parts.join.stop()
    for (const controller of controllersOf(parts)) controller.stop()
    parts.relaying.routes.stop()
    parts.links.dialler.stop()
    await parts.links.end(timing.endMs)
    parts.links.stop()
    await parts.node.stop()
  }

  send(to: MemberId, bytes: Uint8Array): void {
    if (this.#parts === undefined) this.#counters.drop('unreachable')
    else this.#parts.links.send(to, bytes)
  }

  publish(bytes: Uint8Array): void {
    if (this.#parts === undefined) this.#counters.drop('publish-failed')
    else this.#parts.gossip.publish(bytes)
  }

  keepLinks(members: readonly MemberId[], mesh: GossipMesh = sparseMesh): void {
    this.#kept = members
    this.#mesh = mesh
    this.#keepLinks()
    this.#parts?.gossip.setMesh(mesh)
  }

  noteMember(member: MemberId, isPresent: boolean): void {
    if (member === this.self) return
    this.#routing.note(member, isPresent)
    this.#parts?.relaying.noteMember(member, isPresent)
  }

  isLinked(member: MemberId): boolean {
    return this.#parts?.links.isLinked(member) ?? false
  }

  pathTo(member: MemberId): Path {
    const stream = this.#parts?.links.streamTo(member)
    if (stream === undefined) return { kind: 'none' }
    const { rtt } = stream.connection
    const latency = rtt !== undefined && { latencyMs: rtt }
    if (stream.relay !== undefined) return { kind: 'relayed', via: stream.relay, ...latency }
    const observedHost = stream.remoteHost
    return { kind: 'direct', ...latency, ...(observedHost !== undefined && { observedHost }) }
  }

  async measurePath(member: MemberId, signal?: AbortSignal): Promise<Path> {
    const links = this.#parts?.links
    const measured = links?.connect(member, openLimit(signal)).then(measureLatency)
    const latencyMs = await measured?.catch(() => undefined)
    return latencyMs === undefined ? { kind: 'none' } : { ...this.pathTo(member), latencyMs }
  }

  relayState(): RelayState {
    return this.#parts?.relaying.state ?? {}
  }

  noteOwnAddressChanged(): void {
    this.#parts?.relaying.onOwnAddressChanged()
  }

  setKeys(keys: readonly Uint8Array[]): void {
    this.#keys = keys
    this.#duplicates.life.setKeys(keys.map(networkKey))
    if (this.#parts?.links.count === 0) this.#parts.join.onAlone()
  }

  cut(member: MemberId): void {
    for (const connection of this.#parts?.node.getConnections() ?? [])
      if (connection.remotePeer.toString() === member) connection.abort(cutOff)
  }

  penalize(member: MemberId, bytes: number): void {
    this.#peers.penalize(member, bytes, performance.now())
  }

  takeRejections(): string[] {
    return this.#rejections.splice(0)
  }

  async joinAttempted(): Promise<void> {
    await this.#parts?.join.firstRound
  }

  joinTargets(): readonly MemberId[] | undefined {
    return this.#parts?.joinTargets.members
  }

  conditions(): readonly Condition[] {
    const isAlone = this.#parts?.links.count === 0
    const joins = isAlone ? this.#joins.conditions(this.#init.handlers.stoppedAddresses?.()) : []
    return [
      ...joins,
      ...this.#strangers.conditions(),
      ...(this.#parts?.relaying.conditions() ?? []),
    ]
  }

  async knock(member: MemberId): Promise<boolean> {
    return (await this.#parts?.relaying.knock(member)) ?? false
  }

  refuseConnections(forMs: number): void {
    this.#refusingUntil = performance.now() + forMs
  }

  provide(name: string): void {
    this.#provided.add(name)
    this.#parts?.index.provide(name)
  }

  withdraw(name: string): void {
    this.#provided.delete(name)
    this.#parts?.index.withdraw(name)
  }

  async *findProviders(name: string, signal: AbortSignal): AsyncGenerator<MemberId> {
    if (this.#parts !== undefined) yield* this.#parts.index.find(name, signal)
  }

  openStream(to: MemberId, signal?: AbortSignal): Promise<Duplex> {
    return this.#open(to, this.#protocols.http, signal)
  }

  openKeyStream(to: MemberId): Promise<Duplex> {
    return this.#open(to, this.#protocols.key)
  }

  async #open(to: MemberId, protocol: string, signal?: AbortSignal): Promise<Duplex> {
    if (this.#parts === undefined) throw new Error('the network is not running')
    const limit = openLimit(signal)
    const connection = await this.#parts.links.connect(to, limit)
    return toDuplex(await connection.newStream(protocol, { signal: limit }))
  }

  counters(): NetworkCounters {
    return this.#counters.snapshot(this.#parts?.links.count ?? 0)
  }

  #isRelayed(member: MemberId): boolean {
    return this.#parts?.relaying.relaysOf(member) !== undefined
  }

  #keepLinks(): void {
    this.#parts?.links.dialler.keep([...this.#kept, ...(this.relayState().relays ?? [])])
  }

  #admits(member: MemberId, { remoteAddr, direction }: MultiaddrConnection): boolean {
    if (this.#peers.isShutOut(member, performance.now())) return false
    const refusal = this.#init.handlers.refusalOf?.(member)
    if (refusal === undefined) return true
    if (direction === 'inbound') this.#strangers.onRefused(remoteAddr, refusal)
    else this.#noteRejection(remoteAddr)
    return false
  }

  #shutOut(member: MemberId): void {
    this.#counters.drop('shut-out')
    this.cut(member)
    const refused = `is refused for ${peerLimits.shutOutMs / 1000} s`
    const text = `node ${member} keeps sending invalid messages, and ${refused}: restart or revoke it`
    this.#init.handlers.onReport?.('warn', text)
  }

  #noteRejection(address: Multiaddr): void {
    this.#rejections = [...this.#rejections, address.toString()].slice(-rejectionsMax)
  }

  #createDuplicates(): DuplicateAgents {
    const { clusterKey, otherKeys = [], handlers } = this.#init
    return new DuplicateAgents({
      life: new OwnLife(networkKey(clusterKey), this.self, otherKeys.map(networkKey)),
      addressesOf: (member) => handlers.addressesOf(member),
      onDuplicate: (duplicate) => handlers.onDuplicate?.(duplicate),
      onPair: (member, [senior, junior]) => {
        if (!this.#strangers.isDue(`${member} ${junior}`)) return
        const pair = `two agents have the identity ${member}: at ${senior} and at ${junior}`
        handlers.onReport?.(
          'warn',
          `${pair}. The later one is refused, and its log says what to do`,
        )
      },
    })
  }

  #build(node: Node): Parts {
    const counters = this.#counters
    const handlers = this.#whileRunning(this.#init.handlers)
    guardDht(node.services.dht, this.#peers, counters)
    this.#routing.install(node)
    const links: Links = new Links({
      node,
      self: this.self,
      keys: () => this.#keys,
      onHungUp: (address) => links.count === 0 && this.#noteRejection(address),
      protocols: this.#protocols,
      counters,
      handlers,
      peers: this.#peers,
      duplicates: this.#duplicates,
      dialRelayed: (member, signal) =>
        this.#isRelayed(member) ? relaying.routes.dial(member, signal) : undefined,
      routeOf: (member) => String(relaying.relaysOf(member)),
      onProven: (stream) => relaying.onProven(stream),
    })
    const relaying: Relaying = new Relaying({
      ...this.#init,
      node,
      links,
      counters,
      self: this.self,
      protocols: this.#protocols,
      keys: () => this.#keys,
      isRunning: (addresses) => isRunning(addresses, this.#init.listen),
      onRelaysChanged: () => this.#keepLinks(),
    })
    const lasting = [this.#protocols.http, ...Object.values(circuitProtocols)]
    return {
      node,
      links,
      relaying,
      gossip: new Gossip({
        node,
        topic: this.#protocols.gossip,
        counters,
        peers: this.#peers,
        onGossip: (bytes) => handlers.onGossip(bytes),
      }),
      index: new ServiceIndex(node, counters),
      ...this.#buildJoining(links),
      peerAddresses: peerAddresses(node, (member) => handlers.addressesOf(member)),
      sweep: new Sweep({ node, links, lasting, counters, onSwept: (now) => relaying.look(now) }),
    }
  }

  #buildJoining(links: Links): Pick<Parts, 'join' | 'joinTargets'> {
    const { join: given, find = resolveAll, remembered = [], former = [], handlers } = this.#init
    const present = (): MemberId[] => [
      ...links.members(),
      ...(handlers.nodes?.() ?? []).flatMap(({ id, isAlive }) => (isAlive ? id : [])),
    ]
    return {
      join: new JoinLoop({ links, given, find, remembered, former, present, report: this.#joins }),
      joinTargets: new JoinTargets({
        links,
        given,
        find,
        present,
        own: () => this.addresses(),
        isJoining: () => handlers.isJoining?.() ?? false,
        onFound: () => handlers.onJoinTargets?.(),
      }),
    }
  }

  /** Tells our own parts of links too. After the stop, nobody is told anything. */
  #whileRunning(handlers: NetworkHandlers): NetworkHandlers {
    return {
      ...handlers,
      onMessage: (from, bytes) => {
        if (this.#parts !== undefined) handlers.onMessage(from, bytes)
      },
      onGossip: (bytes) => {
        if (this.#parts !== undefined) handlers.onGossip(bytes)
      },
      onLinkOpened: (member) => {
        this.#parts?.index.onLinkOpened()
        this.#parts?.joinTargets.onLinkOpened()
        if (this.#parts !== undefined) handlers.onLinkOpened(member)
      },
      onLinkClosed: (member) => {
        if (this.#parts?.links.count === 0) this.#parts.join.onAlone()
        if (this.#parts !== undefined) handlers.onLinkClosed(member)
      },
    }
  }

  #onKeyStream = async (stream: Stream, connection: Connection): Promise<void> => {
    if (this.#parts?.links.isProven(connection))
      await this.#init.handlers.onNewcomer?.(stream, AbortSignal.timeout(timing.proofMs))
    else this.#counters.drop('not-linked')
    stream.abort(new Error('the exchange is over'))
  }

  #onStream = (stream: Stream, connection: Connection): void => {
    const { remotePeer } = connection
    const all = this.#parts?.node.getConnections(remotePeer).flatMap(({ streams }) => streams) ?? []
    const alike = all.filter(
      (each) => each.protocol === stream.protocol && each.direction === 'inbound',
    )
    const isProven = this.#parts?.links.isProven(connection)
    if (isProven && alike.length <= peerLimits.httpStreams)
      return this.#init.handlers.onStream(remotePeer.toString(), toDuplex(stream))
    this.#counters.drop(isProven ? 'stream-limit' : 'not-linked')
    stream.abort(new Error(isProven ? 'too many streams' : 'only for nodes of the cluster'))
  }
}
