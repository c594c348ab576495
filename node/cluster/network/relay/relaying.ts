/** Lets members reach each other across NATs: creates the parts in this directory, and ties them together. */
import type { Connection, Stream } from '@libp2p/interface'
import { fingerprint } from '../../../../protocol/base/hash.ts'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { relayLimits } from '../../../base/limits.ts'
import { within } from '../../../base/within.ts'
import type { DirectStream } from '../direct.ts'
import type { Links, LinksInit } from '../links.ts'
import type { NetworkInit, RelayState } from '../network.ts'
import { hostIn, listenedOn, toMultiaddr } from '../wire/address.ts'
import { circuitProtocols, networkKey } from '../wire/cluster.ts'
import { localHosts } from '../wire/distinct-addresses.ts'
import { OwnLife } from '../wire/life.ts'
import { timing } from '../wire/timing.ts'
import type { Circuits } from './circuits.ts'
import { findAgent } from './dial-back.ts'
import { Dialability } from './dialability.ts'
import { measureLatency } from './latency.ts'
import { OwnRelays } from './own-relays.ts'
import { type Answer, answer, ask, type Question } from './questions.ts'
import { Repair } from './repair.ts'
import { Routes } from './routes.ts'

export interface RelayingInit
  extends Pick<NetworkInit, 'listen' | 'announce' | 'relay' | 'relays' | 'handlers'>,
    Pick<LinksInit, 'node' | 'self' | 'protocols' | 'counters' | 'keys'> {
  readonly links: Links
  /** Knocks at these multiaddrs. */
  isRunning(addresses: readonly string[]): Promise<boolean>
  onRelaysChanged(): void
}

export class Relaying {
  readonly routes: Routes
  readonly #init: RelayingInit
  readonly #dialability: Dialability
  readonly #own: OwnRelays
  readonly #repair: Repair
  readonly #presentSince = new Map<MemberId, number>()
  #circuits: Promise<Circuits> | undefined
  #told: string
  /** For how long this node has needed a relay and had none. A stall of the agent does not count. */
  #cutOffMs = 0

  constructor(init: RelayingInit) {
    const { self, links, handlers, protocols } = init
    this.#init = init
    this.#told = init.relays === undefined ? '' : 'as in the last run'
    const nodes = () => handlers.nodes?.() ?? []
    const onChanged = () => this.#onChanged()
    const routes = new Routes({
      ...init,
      addressesOf: (member) => handlers.addressesOf(member),
      relaysOf: (member) => this.relaysOf(member),
      circuits: () => this.#loadCircuits(),
    })
    this.routes = routes
    const connect = (member: MemberId) =>
      routes.connectDirectly(member, AbortSignal.timeout(timing.dialMs))
    this.#dialability = new Dialability({
      self,
      nodes,
      onChanged,
      needsRelay: init.relays !== undefined,
      isLinked: (member) => links.isLinked(member),
      isOwn: (host) => localHosts().includes(host),
      askToDialBack: async (member) => this.#askToDialBack(await connect(member)),
    })
    this.#own = new OwnRelays({
      self,
      nodes,
      onChanged,
      named: init.relays ?? [],
      offersRelay: (member) => {
        const node = handlers.nodeOf?.(member)
        return node?.isAlive === true && node.body.offersRelay === true
      },
      answering: (member) => routes.answering(member)?.connection,
      measure: async (member) => measureLatency(await connect(member)),
      reserve: async (connection) => (await this.#loadCircuits()).reserve(connection),
    })
    this.#repair = new Repair({
      self,
      links,
      routes,
      lasting: [protocols.http],
      isAcrossNat: (member) => this.#needsRelay || this.relaysOf(member) !== undefined,
    })
  }

  get #needsRelay(): boolean {
    return this.#init.relay === 'always' || this.#dialability.needsRelay
  }

  get state(): RelayState {
    if (this.#needsRelay) return { relays: this.#own.named }
    return this.#init.relay === 'off' ? {} : { offersRelay: true }
  }

  /** Must be called before the node starts. */
  async install(): Promise<void> {
    const { hop, stop } = circuitProtocols
    await this.#handle(this.#init.protocols.reach, relayLimits.questions, (stream, connection) =>
      answer(stream, (question) => this.#decide(question, connection)),
    )
    await this.#handle(hop, relayLimits.circuitsPerLink, async (stream, connection) =>
      (await this.#loadCircuits()).onHop(stream, connection),
    )
    await this.#handle(stop, relayLimits.circuitsPerLink, async (stream, connection) =>
      (await this.#loadCircuits()).onStop(stream, connection),
    )
  }

  /** Must be called at each sweep. */
  look(now: number): void {
    const isReady = this.#init.handlers.nodeOf?.(this.#init.self) !== undefined
    if (isReady && this.#init.relay !== 'always') this.#dialability.look(now)
    if (isReady && this.#needsRelay) this.#own.look(now)
    const isCutOff = isReady && this.#needsRelay && this.#own.working.length === 0
    this.#cutOffMs = isCutOff ? this.#cutOffMs + timing.sweepMs : 0
    this.#repair.look(this.state.relays ?? [], now)
  }

  relaysOf(member: MemberId): readonly MemberId[] | undefined {
    return this.#init.handlers.nodeOf?.(member)?.body.relays
  }

  onProven({ member, remoteHost }: DirectStream): void {
    if (remoteHost === undefined) return
    this.#dialability.onMembersChanged()
    this.#own.onLinkOpened(member)
    this.#findWayBack(member, remoteHost)
  }

  /** A circuit through a relay that is down would stay silent until its time-out. */
  noteMember(member: MemberId, isPresent: boolean): void {
    this.#dialability.onMembersChanged()
    this.#own.onMembersChanged()
    if (isPresent && !this.#presentSince.has(member))
      this.#presentSince.set(member, performance.now())
    if (isPresent) return
    this.#presentSince.delete(member)
    this.routes.forget(member)
    for (const stream of this.#init.links.streams())
      if (stream.relay === member) stream.ping(performance.now())
  }

  onOwnAddressChanged(): void {
    this.#dialability.onOwnAddressChanged()
  }

  conditions(): Condition[] {
    const isCutOff = this.#cutOffMs > timing.noRelayMs
    const noRelay = raise(
      nodeConditions.noRelay,
      'other nodes cannot dial this node, and it has no relay',
    )
    return [...(isCutOff ? [noRelay] : []), ...this.#misconfiguration()]
  }

  /** To be behind NAT is no fault. But a firewall, a wrong --advertise or a missing one may not be intended. */
  #misconfiguration(): Condition[] {
    const { announce = [], handlers, self } = this.#init
    const { failures } = this.#dialability
    const [place] = listenedOn(handlers.addressesOf(self))
    if (failures.length === 0 || place === undefined) return []
    const message = `other nodes cannot dial this node at ${place.host}, port ${place.port}, so it uses relays`
    const better = failures.find(({ forwardedAt }) => forwardedAt !== undefined)?.forwardedAt
    if (better !== undefined) {
      const remedy = `Start its agent with --advertise ${better}.`
      return [raise(nodeConditions.notDialable, `${message}. They can at ${better}`, remedy)]
    }
    const isIntended = announce.length === 0 && failures.some(({ isBehindNat }) => isBehindNat)
    return isIntended ? [] : [raise(nodeConditions.notDialable, message)]
  }

  /**
   * The knock of the failure detector. Where the member's port is out of reach, a connection to one of its relays
   * stands for it: that closes when its process ends, and stays for a while when it is busy or its router is.
   */
  async knock(member: MemberId): Promise<boolean> {
    const { self, links, handlers, isRunning } = this.#init
    const relays = this.relaysOf(member)
    if (relays !== undefined || this.#needsRelay) links.streamTo(member)?.ping(performance.now())
    if (relays === undefined) return await isRunning(handlers.addressesOf(member))
    const found = this.routes.foundAt(member)
    if (found !== undefined) return await isRunning([found])
    if (this.#directTo(member) !== undefined) return true
    // A node that has just joined is still looking for relays, so nobody can reach it yet.
    const ageMs = performance.now() - (this.#presentSince.get(member) ?? Number.NEGATIVE_INFINITY)
    if (relays.length === 0) return ageMs < timing.noRelayMs
    const asked = relays
      .filter((relay) => relay !== self)
      .map(async (relay) => (await this.#mayBeAt(relay, member)) || Promise.reject())
    return await Promise.any(asked).catch(() => false)
  }

  /** A relay that runs and does not answer is busy. Then the member's silence proves nothing. */
  async #mayBeAt(relay: MemberId, member: MemberId): Promise<boolean> {
    const { handlers, isRunning } = this.#init
    const question = { type: 'is-connected', member } as const
    const asked = this.routes
      .connectDirectly(relay, AbortSignal.timeout(timing.knockMs))
      .then((connection) => this.#ask(connection, question, timing.handshakeMs))
      .catch((): Answer => ({}))
    const { isSo } = await within(asked, timing.knockMs / 2, (): Answer => ({}))
    if (isSo !== undefined) return isSo
    // This agent may be the slow one, so the knock gets its whole time, and a late answer counts.
    const runs = isRunning(handlers.addressesOf(relay))
    return await Promise.race([runs, asked.then((late) => late.isSo ?? runs)])
  }

  /** A member in the same LAN has dialled this one. If the way back works too, it can be knocked at. */
  #findWayBack(member: MemberId, host: string): void {
    if (this.relaysOf(member) === undefined || this.routes.foundAt(member) !== undefined) return
    const isOwn = (address: string): boolean => listenedOn([address])[0]?.host === host
    const addresses = this.#init.handlers.addressesOf(member).filter(isOwn)
    void findAgent(addresses, this.#lifeOf(member)).then(
      (place) => place && this.routes.noteFound(member, place),
    )
  }

  async #decide(question: Question, connection: Connection): Promise<Answer> {
    if (question.type === 'is-connected')
      return { isSo: this.#directTo(question.member) !== undefined }
    const member = connection.remotePeer.toString()
    const addresses = this.#init.handlers.addressesOf(member)
    const isOutdated =
      question.addresses !== undefined && question.addresses !== fingerprintOf(addresses)
    if (addresses.length === 0 || isOutdated) return {}
    const [life, seenAt] = [this.#lifeOf(member), hostIn(connection.remoteAddr) ?? '']
    if (await findAgent(addresses, life)) return { isSo: true, seenAt }
    const places = listenedOn(addresses)
    if (places.length === 0 || places.some(({ host }) => host === seenAt))
      return { isSo: false, seenAt }
    const forwarded = await findAgent([toMultiaddr({ host: seenAt, port: places[0]!.port })], life)
    return { isSo: false, seenAt, isForwarded: forwarded !== undefined }
  }

  #lifeOf(member: MemberId): OwnLife {
    const [key, ...others] = this.#init.keys().map(networkKey)
    return new OwnLife(key!, member, others)
  }

  /** An answer about addresses that this node no longer has counts as none. */
  async #askToDialBack(connection: Connection): Promise<Answer> {
    const { handlers, self } = this.#init
    const addresses = fingerprintOf(handlers.addressesOf(self))
    const answered = await this.#ask(connection, { type: 'dial-back', addresses }, timing.proofMs)
    return addresses === fingerprintOf(handlers.addressesOf(self)) ? answered : {}
  }

  #ask(connection: Connection, question: Question, limitMs: number): Promise<Answer> {
    return ask(connection, this.#init.protocols.reach, question, AbortSignal.timeout(limitMs))
  }

  /** Also one that is silent. */
  #directTo(member: MemberId): Connection | undefined {
    const streams = this.#init.links.streamsTo(member)
    const latest = streams.findLast(({ relay }) => relay === undefined)
    return (this.routes.answering(member) ?? latest)?.connection
  }

  #handle(
    protocol: string,
    streamsMax: number,
    handler: (stream: Stream, connection: Connection) => Promise<void>,
  ): Promise<void> {
    const { node, links, counters } = this.#init
    const guarded = async (stream: Stream, connection: Connection): Promise<void> => {
      if (links.isProven(connection) && connection.direct) return await handler(stream, connection)
      counters.drop('not-linked')
      stream.abort(new Error('only for nodes of the cluster that are connected directly'))
    }
    const options = { maxInboundStreams: streamsMax, maxOutboundStreams: streamsMax }
    return node.handle(protocol, guarded, options)
  }

  #loadCircuits(): Promise<Circuits> {
    const { node, counters, relay } = this.#init
    const directTo = (member: MemberId) => this.#directTo(member)
    this.#circuits ??= import('./circuits.ts').then(
      ({ Circuits }) => new Circuits({ node, counters, directTo, mayRelay: relay !== 'off' }),
    )
    return this.#circuits
  }

  #onChanged(): void {
    const { handlers, onRelaysChanged } = this.#init
    const { relays } = this.state
    const nameOf = (id: MemberId): string => handlers.nodeOf?.(id)?.body.name ?? id
    const text =
      relays === undefined
        ? ''
        : `other nodes reach this one through relays: ${relays.map(nameOf).join(', ') || 'none yet'}`
    if (text === this.#told) return
    this.#told = text
    onRelaysChanged()
    handlers.onReport?.('info', text || 'other nodes can dial this one, so it needs no relay')
  }
}

function fingerprintOf(addresses: readonly string[]): string {
  return fingerprint(addresses.join())
}
