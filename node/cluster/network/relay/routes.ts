/**
 * Connects to members that may be behind a NAT: directly where that works, as inside one LAN, and otherwise through
 * their relays. libp2p's dial queue is not used. It tries one address after the other, and would wait 5 s for each
 * private address that leads nowhere.
 *
 * A private address may belong to a stranger here. A stranger fails the handshake, learns nothing from it, and is not
 * reported. An address that has failed is tried more and more rarely.
 */
import type { Connection, Transport } from '@libp2p/interface'
import { tcp } from '@libp2p/tcp'
import { Queue } from '@libp2p/utils'
import type { MemberId } from '../../../../protocol/base/id.ts'
import { firstOf } from '../../../base/first-of.ts'
import { relayLimits } from '../../../base/limits.ts'
import type { DirectStream } from '../direct.ts'
import type { Node } from '../libp2p.ts'
import type { Links } from '../links.ts'
import { dialable, type HostPort, listenedOn, toMultiaddr } from '../wire/address.ts'
import { addressesMax, distinctAddresses, localHosts } from '../wire/distinct-addresses.ts'
import { backOffMs, timing } from '../wire/timing.ts'
import type { Circuits } from './circuits.ts'

export interface RoutesInit {
  readonly node: Node
  readonly links: Links
  readonly self: MemberId
  readonly listen: HostPort
  addressesOf(member: MemberId): readonly string[]
  /** Undefined for a member that can be dialled. */
  relaysOf(member: MemberId): readonly MemberId[] | undefined
  circuits(): Promise<Circuits>
}

/** What is known of a member's own addresses. */
interface Direct {
  readonly addresses: string
  /** The member has answered there. */
  found: string | undefined
  failures: number
  notBefore: number
  attempt: Promise<Connection> | undefined
}

export class Routes {
  readonly #init: RoutesInit
  readonly #direct = new Map<MemberId, Direct>()
  readonly #stopping = new AbortController()
  readonly #dials = new Queue<Connection>({ concurrency: relayLimits.dials })
  #tcp: Transport | undefined

  constructor(init: RoutesInit) {
    this.#init = init
  }

  stop(): void {
    this.#stopping.abort()
  }

  forget(member: MemberId): void {
    this.#direct.delete(member)
  }

  /** The multiaddr at which this agent has reached the member directly, if it has. */
  foundAt(member: MemberId): string | undefined {
    return this.#direct.has(member) ? this.#directOf(member).found : undefined
  }

  noteFound(member: MemberId, address: HostPort): void {
    this.#directOf(member).found = toMultiaddr(address)
  }

  /** Opens a new connection, also if there is one. Resolves when the member has proved itself on it. */
  async dial(member: MemberId, signal: AbortSignal): Promise<Connection> {
    const relays = this.#init.relaysOf(member)
    if (relays === undefined) return await this.#dialDirectly(member)
    const { found, failures } = this.#directOf(member)
    if (found === undefined && failures > 0) {
      const circuit = this.#dialCircuit(member, relays, signal)
      // Without a relay, as when a site has lost its uplink, the direct way is the only hope.
      circuit.catch(() => this.#dialDirectly(member)).catch(() => undefined)
      return await circuit
    }
    // The direct attempt goes on if a circuit is faster, and then replaces it.
    const direct = this.#dialDirectly(member)
    const attempts = [() => direct, (own: AbortSignal) => this.#dialCircuit(member, relays, own)]
    return await firstOf(attempts, this.#headStartMs(timing.nextRouteMs), signal)
  }

  /** Tries to replace a circuit by a direct connection, unless that has failed lately. */
  improve(member: MemberId, now: number): void {
    if (now >= this.#directOf(member).notBefore) this.#dialDirectly(member).catch(() => undefined)
  }

  /** Returns a direct connection that answers, and opens one if there is none. */
  async connectDirectly(member: MemberId, signal: AbortSignal): Promise<Connection> {
    const { links, relaysOf } = this.#init
    if (!links.isLinked(member) && relaysOf(member) === undefined)
      await links.connect(member, signal)
    return this.answering(member)?.connection ?? (await this.#dialDirectly(member))
  }

  answering(member: MemberId): DirectStream | undefined {
    const streams = this.#init.links.streamsTo(member)
    return streams.findLast(({ relay, isStalled }) => relay === undefined && !isStalled)
  }

  /** A handshake takes several round trips. On slow links a short head start would only double the work. */
  #headStartMs(leastMs: number): number {
    return Math.min(timing.dialAddressMs / 2, leastMs + this.#init.links.patience.atLeast(0))
  }

  #directOf(member: MemberId): Direct {
    const isRelayed = this.#init.relaysOf(member) !== undefined
    const addresses = `${isRelayed} ${this.#init.addressesOf(member).join()}`
    const known = this.#direct.get(member)
    if (known?.addresses === addresses) return known
    const direct = { addresses, found: undefined, failures: 0, notBefore: 0, attempt: undefined }
    this.#direct.set(member, direct)
    return direct
  }

  #dialDirectly(member: MemberId): Promise<Connection> {
    const direct = this.#directOf(member)
    direct.attempt ??= this.#dialAddresses(member, direct).finally(() => {
      direct.attempt = undefined
    })
    return direct.attempt
  }

  async #dialAddresses(member: MemberId, direct: Direct): Promise<Connection> {
    const { node, links, listen, addressesOf } = this.#init
    const { components } = node.services.internals
    this.#tcp ??= tcp()(components)
    const places = distinctAddresses(listenedOn(addressesOf(member)), listen, localHosts())
    const attempts = places.slice(0, addressesMax).map((place) => async (signal: AbortSignal) => {
      const address = dialable([toMultiaddr(place)], member)[0]!
      const connection = await this.#tcp!.dial(address, { signal, upgrader: components.upgrader })
      direct.found = toMultiaddr(place)
      return connection
    })
    try {
      const limit = [AbortSignal.timeout(timing.dialAddressMs), this.#stopping.signal]
      const connection = await firstOf(attempts, timing.nextRouteMs, AbortSignal.any(limit))
      await links.awaitProofOn(connection)
      direct.failures = 0
      direct.notBefore = performance.now() + timing.stableMs
      return connection
    } catch (error) {
      const bounds = { minMs: timing.directMinMs, maxMs: timing.directMaxMs }
      direct.notBefore = performance.now() + backOffMs(direct.failures++, bounds)
      throw error
    }
  }

  /** Relays that are linked already come first. That is faster, and saves connections of the others. */
  async #dialCircuit(
    member: MemberId,
    relays: readonly MemberId[],
    signal: AbortSignal,
  ): Promise<Connection> {
    const { self, links, circuits } = this.#init
    const isReady = (relay: MemberId): number => Number(this.answering(relay) !== undefined)
    const attempts = relays
      .filter((relay) => relay !== self && relay !== member)
      .sort((a, b) => isReady(b) - isReady(a))
      .map((relay) => async (own: AbortSignal) => {
        const [loaded] = await Promise.all([circuits(), this.connectDirectly(relay, own)])
        return await this.#dials.add(() => loaded.dial(relay, member, own), { signal: own })
      })
    const connection = await firstOf(attempts, this.#headStartMs(timing.nextRelayMs), signal)
    await links.awaitProofOn(connection)
    return connection
  }
}
