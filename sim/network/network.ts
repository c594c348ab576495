/**
 * The network between the machines. Latency depends on how near two machines are; each pair has its own, and jitter
 * comes on top. Packets queue at the sender's port and are lost, directions are cut, and slow machines read late. On a
 * connection a lost packet only makes a message late, as TCP sends it again (tcp.ts). Datagrams are really lost, and
 * some arrive twice; only the SWIM baseline sends any.
 *
 * Each machine has its own stream of random numbers, so that what one machine sends does not change what happens to
 * others. Not modelled: queues inside the network, routes that change, and congestion control; a flow gets all its
 * bandwidth at once.
 */
import { mix32 } from '../../protocol/base/hash.ts'
import { Random } from '../../protocol/base/random.ts'
import { networkLimits as limits } from '../base/limits.ts'
import type { Range } from '../base/quantity.ts'
import type { LinkPlan, NetworkPlan } from '../scenario/plan.ts'
import type { Nat } from './nat.ts'
import type { Topology } from './topology.ts'

export interface NetworkKnobs {
  readonly latencyMinUs: number
  readonly latencyMaxUs: number
  /** Per thousand packets. */
  readonly lossPermille: number
  /** Per thousand datagrams. */
  readonly duplicatePermille: number
}

/** Stops what one group of machines sends to another. A network that is cut in both directions has two barriers. */
export class Barrier {
  readonly from: Set<number>
  readonly to: Set<number>
  /** How many messages it has stopped. */
  blocked = 0

  constructor(from: ReadonlySet<number>, to: ReadonlySet<number>) {
    this.from = new Set(from)
    this.to = new Set(to)
  }

  stops(from: number, to: number): boolean {
    return this.from.has(from) && this.to.has(to)
  }
}

/** Where each machine is, and what links are like, depending on how near two machines are. */
export interface Geography {
  readonly topology: Topology
  readonly plan: NetworkPlan
}

/**
 * Linux waits for a round trip and 200 ms before it sends a packet again, and twice as long each further time, up to
 * two minutes. While it has not measured a round trip it waits a second (RFC 6298, 2.1).
 */
const rtoUs = 200_000
const synRtoUs = 1_000_000
const rtoMaxUs = 120_000_000
/** The payload of one packet. */
const packetBytes = 1448
/** The random states of 2^10 machines lie in one array. */
const randomsBits = 10
const million = 1_000_000

export class Network {
  /** Undefined if no region is behind NAT. */
  nat: Nat | undefined
  readonly #links: (from: number, to: number) => LinkPlan
  readonly #seed: number
  /** The states of the machines' random streams. Every message draws from one, so they lie close together in memory. */
  readonly #randoms: Int32Array[] = []
  readonly #barriers = new Set<Barrier>()
  /** Machines whose links lose more packets than others, in parts per million. */
  readonly #lossy = new Map<number, number>()
  readonly #lag = new Map<number, Range>()
  /** When each machine's port will have sent all that it was given. */
  readonly #freeAtUs: number[] = []
  /**
   * `sent`: messages. `bytes`: their size, where it matters. `lost`: packets that were lost and sent again.
   * `lostByFault`: those of them that a fault lost. `late`: messages delayed by that. `cut`: messages stopped by a
   * barrier. `lagged`: messages that a slow machine read late. `queued`: messages that waited at the sender's port.
   * `queueFull`: messages dropped there.
   */
  readonly counts = {
    sent: 0,
    bytes: 0,
    lost: 0,
    lostByFault: 0,
    late: 0,
    cut: 0,
    lagged: 0,
    queued: 0,
    queueFull: 0,
  }
  /** True if some link has a bandwidth, so that the size of a message makes a difference. */
  readonly looksAtBytes: boolean
  readonly datagrams = { sent: 0, lost: 0, doubled: 0 }

  constructor(knobs: NetworkKnobs, random: Random, geography?: Geography) {
    this.#seed = random.uint32()
    const same = uniform(knobs)
    const plans = geography === undefined ? [same] : Object.values(geography.plan)
    this.looksAtBytes = plans.some((plan) => plan.bytesPerSecond !== undefined)
    this.#links =
      geography === undefined
        ? () => same
        : (from, to) => geography.plan[geography.topology.nearness(from, to)]
  }

  raise(barrier: Barrier): void {
    this.#barriers.add(barrier)
  }

  /** Puts a new machine on the side of each barrier on which the other one is. */
  placeBeside(machine: number, other: number): void {
    for (const { from, to } of this.#barriers)
      for (const side of [from, to]) if (side.has(other)) side.add(machine)
  }

  lower(barrier: Barrier): void {
    this.#barriers.delete(barrier)
  }

  /** Sets the loss on all links of the machine; undefined ends that. */
  setLoss(machine: number, ppm: number | undefined): void {
    if (ppm === undefined) this.#lossy.delete(machine)
    else this.#lossy.set(machine, ppm)
  }

  /** Lets the machine read and send each message later by a time in this range; undefined ends that. */
  setLag(machine: number, delayUs: Range | undefined): void {
    if (delayUs === undefined) this.#lag.delete(machine)
    else this.#lag.set(machine, delayUs)
  }

  get hasBarriers(): boolean {
    return this.#barriers.size > 0 || this.nat?.isDisturbed === true
  }

  reaches(from: number, to: number): boolean {
    if (this.nat?.needsRelay(from, to) && !this.nat.carries(from, to)) return false
    if (this.#barriers.size === 0) return true
    for (const barrier of this.#barriers) if (barrier.stops(from, to)) return false
    return true
  }

  /** True if messages pass in both directions, as a connection needs it. */
  connects(a: number, b: number): boolean {
    return this.reaches(a, b) && this.reaches(b, a)
  }

  /** Counts a message that a barrier has stopped. */
  countBlocked(from: number, to: number): void {
    this.counts.cut++
    for (const barrier of this.#barriers) if (barrier.stops(from, to)) barrier.blocked++
  }

  /** Draws the one-way latency of a packet. */
  latencyUs(from: number, to: number): number {
    return this.#latencyUs(this.#links(from, to), from, to)
  }

  /** The machine's own stream of random numbers. */
  randomOf(machine: number): Random {
    this.#randoms[machine >> randomsBits] ??= new Int32Array(4 << randomsBits)
    const words = this.#randoms[machine >> randomsBits]!
    const seed = mix32(this.#seed ^ Math.imul(machine + 1, 0x9e3779b1))
    return new Random(seed, words, 4 * (machine & ((1 << randomsBits) - 1)))
  }

  /**
   * Draws the time of a message from program to program over a connection: the wait at the port, the latency,
   * retransmissions, and slow machines. Infinity means that the connection would be given up first; undefined that the
   * port's queue is full and the message is dropped.
   */
  transitUs(from: number, to: number, bytes: number, nowUs: number): number | undefined {
    this.counts.sent++
    this.counts.bytes += bytes
    const link = this.#links(from, to)
    const queueUs = link.bytesPerSecond === undefined ? 0 : this.#queueUs(from, bytes, link, nowUs)
    if (queueUs === undefined) {
      this.counts.queueFull++
      return undefined
    }
    const latencyUs = this.#latencyUs(link, from, to)
    const packets = Math.max(1, Math.ceil(bytes / packetBytes))
    const lateUs = this.#retransmissionUs(link, from, to, {
      packets,
      waitUs: rtoUs + 2 * latencyUs,
    })
    if (lateUs > 0) this.counts.late++
    const lagUs = this.#lag.size === 0 ? 0 : this.#lagUs(from) + this.#lagUs(to)
    return queueUs + latencyUs + lateUs + lagUs
  }

  /** Draws the time to open a connection that takes so many round trips. The first of them is TCP's handshake. */
  openingUs(from: number, to: number, roundTrips: number): number {
    const link = this.#links(from, to)
    const roundTripUs = 2 * this.#latencyUs(link, from, to)
    let us = roundTrips * roundTripUs
    for (let packet = 0; packet < 2 * roundTrips; packet++) {
      const waitUs = packet < 2 ? synRtoUs : rtoUs + roundTripUs
      us += this.#retransmissionUs(link, from, to, { packets: 1, waitUs })
    }
    return us
  }

  /** Sends a datagram. Calls `arrive` for each copy of it that arrives: none, one or two. */
  datagram(from: number, to: number, arrive: (delayUs: number) => void): void {
    this.datagrams.sent++
    const link = this.#links(from, to)
    if (!this.reaches(from, to)) return this.countBlocked(from, to)
    if (this.#isLost(link, from, to, 1)) {
      this.datagrams.lost++
      return
    }
    arrive(this.#latencyUs(link, from, to))
    if (link.duplicatePpm === 0 || !this.randomOf(from).chance(link.duplicatePpm, million)) return
    this.datagrams.doubled++
    arrive(this.#latencyUs(link, from, to))
  }

  /** The wait at the sender's port and the time to send; undefined if the port's queue is full. */
  #queueUs(
    from: number,
    bytes: number,
    { bytesPerSecond = 1 }: LinkPlan,
    nowUs: number,
  ): number | undefined {
    const waitUs = Math.max(0, (this.#freeAtUs[from] ?? 0) - nowUs)
    if ((waitUs / million) * bytesPerSecond > limits.portQueueBytes) return undefined
    const sendUs = Math.ceil((bytes * million) / bytesPerSecond)
    if (waitUs > 0) this.counts.queued++
    this.#freeAtUs[from] = nowUs + waitUs + sendUs
    return waitUs + sendUs
  }

  /** Draws how late retransmissions make these packets. The first one comes after `waitUs`. */
  #retransmissionUs(
    link: LinkPlan,
    from: number,
    to: number,
    { packets, waitUs }: { packets: number; waitUs: number },
  ): number {
    if (link.lossPpm === 0 && this.#lossy.size === 0) return 0
    let [left, wait, lateUs] = [packets, waitUs, 0]
    for (; this.#isLost(link, from, to, left); left = 1) {
      lateUs += wait
      if (lateUs > limits.silentCloseUs) return Number.POSITIVE_INFINITY
      wait = Math.min(rtoMaxUs, 2 * wait)
    }
    return lateUs
  }

  #isLost(link: LinkPlan, from: number, to: number, packets: number): boolean {
    const random = this.randomOf(from)
    if (link.lossPpm > 0 && random.chance(Math.min(million, link.lossPpm * packets), million)) {
      this.counts.lost++
      return true
    }
    if (this.#lossy.size === 0) return false
    const ppm = Math.max(this.#lossy.get(from) ?? 0, this.#lossy.get(to) ?? 0)
    if (ppm === 0 || !random.chance(Math.min(million, ppm * packets), million)) return false
    this.counts.lost++
    this.counts.lostByFault++
    return true
  }

  #lagUs(machine: number): number {
    const range = this.#lag.get(machine)
    if (range === undefined) return 0
    this.counts.lagged++
    return range.min + this.randomOf(machine).below(range.max - range.min + 1)
  }

  #latencyUs(link: LinkPlan, from: number, to: number): number {
    const relay = this.nat?.needsRelay(from, to) ? this.nat.relayOf(from, to)?.index : undefined
    if (relay === undefined) return this.#hopUs(link, from, to)
    return this.latencyUs(from, relay) + this.latencyUs(relay, to)
  }

  /** The latency of the pair, which is the same in both directions, and jitter. */
  #hopUs({ latencyMinUs, latencyMaxUs, jitterUs }: LinkPlan, from: number, to: number): number {
    const spread = latencyMaxUs - latencyMinUs + 1
    const pair = Math.imul(Math.min(from, to) + 1, 0x9e3779b1) ^ Math.max(from, to)
    const own = spread === 1 ? 0 : mix32(this.#seed ^ mix32(pair)) % spread
    const jitter = jitterUs === 0 ? 0 : this.randomOf(from).below(jitterUs + 1)
    return latencyMinUs + own + jitter
  }
}

function uniform(knobs: NetworkKnobs): LinkPlan {
  const { latencyMinUs, latencyMaxUs, lossPermille, duplicatePermille } = knobs
  return {
    latencyMinUs,
    latencyMaxUs,
    jitterUs: 0,
    bytesPerSecond: undefined,
    lossPpm: 1000 * lossPermille,
    duplicatePpm: 1000 * duplicatePermille,
  }
}
