/**
 * Keeps a working path to one peer. A path is checked when packets go out and none come back. If it has failed, every
 * relay and endpoint is tried in turn. A relayed path that is in use tries to become direct, less and less often.
 *
 * Only WireGuard's endpoint changes, so connections in the tunnel survive. When one end has found a path, the other
 * end's WireGuard follows by itself.
 */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { MeshPath } from '../../../../protocol/contract/mesh.ts'
import { backoffMs } from '../../../base/backoff.ts'
import type { Peer } from './plan.ts'
import type { Probe, ProbeOptions, Probes } from './probes.ts'
import { isRelayed, type Relay } from './relay.ts'
import { type PeerStats, removePeer, setPeer, type WireGuard } from './wireguard.ts'

export interface PathParts {
  readonly probes: Probes
  /** Both are undefined without a tunnel. Then there is one path, which can only be measured. */
  readonly device: WireGuard | undefined
  readonly relay: Relay | undefined
}

type Choice = { readonly endpoint: string } | { readonly via: MemberId | undefined }

const checkMs = 1500
/** A link to a relay and a WireGuard handshake take five round trips. */
const tryMs = 1500
const searchPauseMs = 3000
/** NATs keep a mapping for 30 s or more. */
const watchEveryMs = 10_000
const idleMs = 25_000
const upgradeBackoff = { firstMs: 1000, maxMs: 600_000 }
/** An attempt delays the peer's packets for this long at least. */
const upgradeMinMs = 200
const keepAliveBytes = 32
/** Probes and handshakes alone stay below this in one tick. */
const inUseBytes = 2048

export class Path {
  readonly #member: MemberId
  readonly #parts: PathParts
  #peer: Peer
  #stats: PeerStats | undefined
  /** Where other nodes see its WireGuard, by its own word. */
  #seenAt: string | undefined
  #latencyMs: number | undefined
  #isMtuFaulty = false
  #hasFailed = false
  /** Only one check, search or upgrade runs at a time. */
  #work: Promise<void> | undefined
  #isClosed = false
  #told: string | undefined
  #receivedAt = Number.NEGATIVE_INFINITY
  #checkedAt = Number.NEGATIVE_INFINITY
  #upgradedAt = Number.NEGATIVE_INFINITY
  #upgrades = 0

  constructor(member: MemberId, peer: Peer, parts: PathParts) {
    this.#member = member
    this.#peer = peer
    this.#parts = parts
  }

  get key(): string {
    return this.#peer.key
  }

  /** Where this node sees the peer's WireGuard, if the path is direct. */
  get directEndpoint(): string | undefined {
    const endpoint = this.#stats?.endpoint
    return this.#hasFailed || isRelayed(endpoint) ? undefined : endpoint
  }

  /** Returns what WireGuard has to be told. `held` is what it has of the peer from an earlier process. */
  begin(held: PeerStats | undefined): string[] {
    const { endpoint } = held ?? {}
    this.#stats = held
    if (endpoint !== undefined && !isRelayed(endpoint)) return setPeer(this.#peer, undefined)
    const choice = endpoint === undefined ? this.#safeChoice() : this.#choices()[0]
    return setPeer(this.#peer, choice && this.#endpointOf(choice))
  }

  /** The key and the block must be the same. */
  update(peer: Peer): void {
    if (peer.endpoints.join() !== this.#peer.endpoints.join()) this.#upgradeSoon()
    this.#peer = peer
  }

  close(): void {
    this.#isClosed = true
  }

  /** Must be called once a second. A watched path is kept ready, even without traffic. */
  tick(stats: PeerStats | undefined, isWatched: boolean, now: number): void {
    const before = this.#stats
    this.#stats = stats
    const received = (stats?.receivedBytes ?? 0) - (before?.receivedBytes ?? 0)
    const sent = (stats?.sentBytes ?? 0) - (before?.sentBytes ?? 0)
    if (received > 0) this.#receivedAt = now
    if (this.#work !== undefined) return
    const watches = isWatched && this.#peer.isPresent
    const sinceCheckMs = now - this.#checkedAt
    const isUnanswered = sent > keepAliveBytes && received <= 0
    if (this.#hasFailed) {
      const isWanted = watches || sent > keepAliveBytes
      if (received > 0 || (isWanted && sinceCheckMs > searchPauseMs)) this.#do(() => this.#check())
    } else if (isUnanswered || (watches && sinceCheckMs > watchEveryMs))
      this.#do(() => this.#check())
    else if (isRelayed(stats?.endpoint)) {
      const isDue = now - this.#upgradedAt > backoffMs(upgradeBackoff, this.#upgrades + 1)
      if (isDue && (watches || sent + received > inUseBytes)) this.#do(() => this.#upgrade(true))
    } else if (!watches && this.#mayHaveExpired(now)) this.#do(() => this.#take(this.#safeChoice()))
  }

  onProbe({ isSeenAt, punches }: Probe): void {
    // A NAT with random ports shows another one to each relay.
    if (hostOf(isSeenAt) !== hostOf(this.#seenAt)) this.#upgradeSoon()
    this.#seenAt = isSeenAt
    const isDue = performance.now() - this.#upgradedAt > upgradeBackoff.firstMs
    if (punches && isDue && this.#work === undefined) this.#do(() => this.#upgrade(false))
  }

  /** Also finds out whether packets of the full size arrive. */
  async measure(): Promise<void> {
    await this.#work
    if (this.#work === undefined && !this.#isClosed) this.#do(() => this.#check())
    await this.#work
    if (this.#hasFailed) return
    const { probes } = this.#parts
    const full = await probes.ask(this.#member, { waitMs: tryMs, isFull: true })
    this.#isMtuFaulty = full === undefined && (await this.#answers(tryMs))
  }

  /** Keeps the counters, so that the next tick sees all traffic. */
  noteEndpoint(endpoint: string | undefined): void {
    this.#stats &&= { ...this.#stats, endpoint }
  }

  show(now: number): MeshPath {
    const node = this.#member
    if (this.#hasFailed) return { node, kind: 'none' }
    if (now - Math.max(this.#receivedAt, this.#checkedAt) > idleMs) return { node, kind: 'idle' }
    const endpoint = this.#stats?.endpoint
    const measured = {
      latencyMs: this.#latencyMs && Math.round(this.#latencyMs * 10) / 10,
      ...(this.#isMtuFaulty && { isMtuFaulty: true }),
    }
    if (!isRelayed(endpoint)) return { node, kind: 'direct', endpoint, ...measured }
    return { node, kind: 'relayed', via: this.#parts.relay!.via(node), ...measured }
  }

  /** Returns the path if it is another one than at the last call. That it is idle is no news. */
  takeNews(now: number): MeshPath | undefined {
    if (this.#work !== undefined) return undefined
    const path = this.show(now)
    const summary = `${path.kind} ${path.via}`
    if (path.kind === 'idle' || summary === this.#told) return undefined
    this.#told = summary
    return path
  }

  /** A failed command means that the interface is gone, which the tunnel finds and repairs. */
  #do(work: () => Promise<void>): void {
    this.#work = work()
      .catch(() => undefined)
      .finally(() => {
        this.#work = undefined
      })
  }

  async #answers(waitMs: number, options: Omit<ProbeOptions, 'waitMs'> = {}): Promise<boolean> {
    const latencyMs = await this.#parts.probes.ask(this.#member, { waitMs, ...options })
    if (latencyMs !== undefined) this.#latencyMs = latencyMs
    return latencyMs !== undefined
  }

  async #check(): Promise<void> {
    const startedAt = performance.now()
    // Traffic may flow while the process that answers probes restarts.
    const works = (await this.#answers(checkMs)) || this.#receivedAt > startedAt + checkMs / 4
    if (!works) this.#hasFailed = true
    this.#hasFailed = !works && !(await this.#search())
    this.#checkedAt = performance.now()
  }

  async #search(): Promise<boolean> {
    const { device, relay } = this.#parts
    if (device === undefined || this.#isClosed) return false
    const endpoint = this.#stats?.endpoint
    const via = relay!.via(this.#member)
    const isCurrent = (choice: Choice): boolean =>
      'via' in choice ? isRelayed(endpoint) && choice.via === via : choice.endpoint === endpoint
    const choices = this.#choices()
    if (!isRelayed(endpoint)) this.#upgradeSoon()
    for (const choice of [
      ...choices.filter((each) => !isCurrent(each)),
      ...choices.filter(isCurrent),
    ]) {
      if (this.#isClosed) return false
      // WireGuard repeats a handshake only every five seconds, but a new peer begins one at once.
      await device.change([
        removePeer(this.#peer.key),
        setPeer(this.#peer, this.#endpointOf(choice)),
      ])
      if (await this.#answers(tryMs)) return true
    }
    return false
  }

  /** Both ends send to each other's endpoints, which opens their NATs. */
  async #upgrade(leads: boolean): Promise<void> {
    const { relay } = this.#parts
    if (relay === undefined || !isRelayed(this.#stats?.endpoint)) return
    this.#upgradedAt = performance.now()
    this.#upgrades++
    if (leads && !(await this.#answers(checkMs, { punches: true }))) return await this.#check()
    const waitMs = Math.max(upgradeMinMs, 3 * (this.#latencyMs ?? 0))
    let isDirect = false
    relay.hold(this.#member)
    try {
      const endpoint = await this.#punch(waitMs)
      if (endpoint === undefined) return
      await this.#take({ endpoint })
      // A relayed packet that was on its way may have moved the peer back to the relay. The second probe undoes that.
      isDirect = (await this.#answers(waitMs)) && (await this.#answers(waitMs))
      if (!isDirect) await this.#take({ via: relay.via(this.#member) })
    } finally {
      relay.release(this.#member, !isDirect)
    }
  }

  /**
   * Points WireGuard at each endpoint for just one probe, so that few other packets are lost. Relayed packets must be
   * held, so an answer has come directly. Resolves with the first endpoint that has answered.
   */
  async #punch(waitMs: number): Promise<string | undefined> {
    const endpoints = this.#endpoints()
    const answers: Promise<boolean>[] = []
    for (const endpoint of endpoints) {
      await this.#take({ endpoint })
      answers.push(this.#answers(waitMs, { isSingle: true }))
    }
    await this.#take({ via: this.#parts.relay!.via(this.#member) })
    return endpoints[(await Promise.all(answers)).indexOf(true)]
  }

  #upgradeSoon(): void {
    this.#upgrades = 0
  }

  /** The peer's NAT has forgotten an idle direct path, and the first packets on it would be lost. */
  #mayHaveExpired(now: number): boolean {
    const { endpoints, relays } = this.#peer
    const endpoint = this.#stats?.endpoint
    if (relays === undefined || endpoint === undefined || endpoints.includes(endpoint)) return false
    if (now - this.#receivedAt <= idleMs) return false
    this.#upgradeSoon()
    return true
  }

  #endpoints(): string[] {
    const { endpoints, relays } = this.#peer
    return [...new Set([...endpoints, ...(relays && this.#seenAt ? [this.#seenAt] : [])])]
  }

  /** Relays come first, because they work behind every NAT. */
  #choices(): Choice[] {
    const relayed = this.#parts.relay!.choices(this.#member).map((via) => ({ via }))
    return [...relayed, ...this.#endpoints().map((endpoint) => ({ endpoint }))]
  }

  /** Returns the path that is most likely to work without a probe. */
  #safeChoice(): Choice | undefined {
    const [endpoint] = this.#peer.endpoints
    return this.#peer.relays === undefined && endpoint ? { endpoint } : this.#choices()[0]
  }

  #endpointOf(choice: Choice): string {
    return 'via' in choice ? this.#parts.relay!.route(this.#member, choice.via) : choice.endpoint
  }

  async #take(choice: Choice | undefined): Promise<void> {
    if (choice === undefined || this.#isClosed) return
    const endpoint = this.#endpointOf(choice)
    await this.#parts.device!.change([setPeer(this.#peer, endpoint)])
    this.noteEndpoint(endpoint)
  }
}

function hostOf(endpoint: string | undefined): string | undefined {
  return endpoint?.slice(0, endpoint.lastIndexOf(':'))
}
