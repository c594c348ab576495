/**
 * The network of the protocol's tests, in memory and in virtual time: links that open on demand, break with their
 * process or go silent with a cable, and gossip that reaches whoever a path of open links leads to.
 */
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Random } from '../../../protocol/base/random.ts'
import { type Planned, VirtualTime } from './virtual-time.ts'

const redialMs = 500
const joinRetryMs = 500
/** A link over which nothing comes is given up after this. */
const silentCloseMs = 10_000

/** What runs on the network. */
export interface Handlers {
  /** When the member next has something to do by itself; undefined while it stands still. */
  deadline(member: MemberId): number | undefined
  wake(member: MemberId): void
  linkOpened?(at: MemberId, other: MemberId): void
  linkClosed?(at: MemberId, other: MemberId): void
  /** Whether `at` wants the link to be there. */
  wants?(at: MemberId, other: MemberId): boolean
}

export interface NetworkInit {
  readonly startMs?: number
  /** Of one hop. @default 10 */
  readonly latencyMs?: number
  /** Draws which packets are lost, and delays that are up to twice the latency. */
  readonly random?: Random
}

export class Network extends VirtualTime {
  readonly latencyMs: number
  readonly #handlers: Handlers
  readonly #random: Random | undefined
  /** How often each member was started. */
  readonly #lives = new Map<MemberId, number>()
  /** Sorted. */
  #running: readonly MemberId[] = []
  readonly #mute = new Set<MemberId>()
  readonly #cuts = new Set<string>()
  readonly #links = new Map<MemberId, Set<MemberId>>()
  readonly #dialling = new Set<string>()

  constructor(
    handlers: Handlers,
    { startMs = 1_000_000, latencyMs = 10, random }: NetworkInit = {},
  ) {
    super(startMs)
    this.#handlers = handlers
    this.latencyMs = latencyMs
    this.#random = random
  }

  isRunning(member: MemberId): boolean {
    return this.#running.includes(member)
  }

  running(): readonly MemberId[] {
    return this.#running
  }

  start(member: MemberId): void {
    if (!this.isRunning(member)) this.#running = [...this.#running, member].sort()
    this.#mute.delete(member)
    this.#lives.set(member, (this.#lives.get(member) ?? 0) + 1)
  }

  /** Happens only if the member has lived on until then. */
  afterInLife(member: MemberId, delayMs: number, run: () => void): void {
    const life = this.#lives.get(member)
    this.after(delayMs, () => {
      if (this.isRunning(member) && this.#lives.get(member) === life) run()
    })
  }

  /** Dials them all, again and again while the member has no link. */
  join(member: MemberId, others: () => readonly MemberId[]): void {
    if (this.#linksOf(member).size === 0)
      for (const other of others()) if (other !== member) this.dial(member, other)
    this.afterInLife(member, joinRetryMs, () => this.join(member, others))
  }

  /** The process ends and its sockets are reset. */
  kill(member: MemberId): void {
    this.#running = this.#running.filter((other) => other !== member)
    for (const other of this.linkedTo(member)) {
      this.#unlink(member, other)
      const noticedMs = this.connects(member, other) ? this.latencyMs : silentCloseMs
      this.after(noticedMs, () => this.#notifyClosed(other, member))
    }
  }

  /** The machine is gone; nobody is told. */
  silence(member: MemberId): void {
    this.#mute.add(member)
    for (const other of this.linkedTo(member)) this.#closeIfSilent(member, other)
  }

  cut(a: MemberId, b: MemberId): void {
    this.#cuts.add(pair(a, b))
    this.#closeIfSilent(a, b)
  }

  /** Cuts everyone of one side from everyone of the others. */
  partition(...sides: readonly (readonly MemberId[])[]): void {
    for (const side of sides)
      for (const other of sides)
        if (side !== other) for (const a of side) for (const b of other) this.cut(a, b)
  }

  heal(a: MemberId, b: MemberId): void {
    this.#cuts.delete(pair(a, b))
  }

  healAll(): void {
    this.#cuts.clear()
    this.#mute.clear()
  }

  /** Whether packets get from one machine to the other, and back. */
  connects(a: MemberId, b: MemberId): boolean {
    return !this.#mute.has(a) && !this.#mute.has(b) && !this.#cuts.has(pair(a, b))
  }

  linkedTo(member: MemberId): MemberId[] {
    return [...this.#linksOf(member)].sort()
  }

  /** One packet, of which `loss` in a thousand are lost. */
  hop(from: MemberId, to: MemberId, deliver: () => void, loss = 0): void {
    if (this.#random?.chance(loss, 1000)) return
    const delayMs = this.#random?.below(this.latencyMs + 1) ?? 0
    this.after(this.latencyMs + delayMs, () => {
      if (this.#reaches(from, to)) deliver()
    })
  }

  /** Over the link, which is opened first if need be. */
  send(from: MemberId, to: MemberId, deliver: () => void): void {
    if (this.#isLinked(from, to)) return this.hop(from, to, deliver)
    this.dial(from, to)
    this.after(this.#dialMs + this.latencyMs, () => {
      if (this.#isLinked(from, to) && this.#reaches(from, to)) deliver()
    })
  }

  dial(from: MemberId, to: MemberId): void {
    const name = pair(from, to)
    if (this.#isLinked(from, to) || this.#dialling.has(name)) return
    this.#dialling.add(name)
    this.after(this.#dialMs, () => {
      this.#dialling.delete(name)
      if (this.#reaches(from, to)) this.#open(from, to)
      else this.after(redialMs, () => this.#dialIfWanted(from, to))
    })
  }

  /** The kernel of its machine takes a connection, whatever its process does. */
  takesConnection(from: MemberId, to: MemberId): boolean {
    return this.#reaches(from, to)
  }

  /** Whom gossip from the member reaches now. */
  reachableFrom(member: MemberId): MemberId[] {
    const reached = new Set([member])
    for (const at of reached)
      for (const other of this.linkedTo(at)) if (this.#reaches(at, other)) reached.add(other)
    return [...reached].filter((other) => other !== member).sort()
  }

  get #dialMs(): number {
    return 3 * this.latencyMs
  }

  protected override nextWake(): Planned | undefined {
    let earliest = Number.POSITIVE_INFINITY
    let first: MemberId | undefined
    for (const member of this.#running) {
      const at = this.#handlers.deadline(member)
      if (at === undefined || at >= earliest) continue
      earliest = at
      first = member
    }
    if (first === undefined) return undefined
    const member = first
    return { at: earliest, run: () => this.#handlers.wake(member) }
  }

  #dialIfWanted(from: MemberId, to: MemberId): void {
    if (this.isRunning(from) && this.#handlers.wants?.(from, to)) this.dial(from, to)
  }

  #open(a: MemberId, b: MemberId): void {
    if (this.#isLinked(a, b)) return
    this.#linksOf(a).add(b)
    this.#linksOf(b).add(a)
    this.#handlers.linkOpened?.(a, b)
    this.#handlers.linkOpened?.(b, a)
  }

  #closeIfSilent(a: MemberId, b: MemberId): void {
    this.after(silentCloseMs, () => {
      if (this.connects(a, b) || !this.#isLinked(a, b)) return
      this.#unlink(a, b)
      this.#notifyClosed(a, b)
      this.#notifyClosed(b, a)
    })
  }

  #notifyClosed(at: MemberId, other: MemberId): void {
    if (!this.isRunning(at) || this.#isLinked(at, other)) return
    this.#handlers.linkClosed?.(at, other)
    this.#dialIfWanted(at, other)
  }

  #linksOf(member: MemberId): Set<MemberId> {
    const links = this.#links.get(member) ?? new Set()
    this.#links.set(member, links)
    return links
  }

  #isLinked(a: MemberId, b: MemberId): boolean {
    return this.#linksOf(a).has(b)
  }

  #unlink(a: MemberId, b: MemberId): void {
    this.#linksOf(a).delete(b)
    this.#linksOf(b).delete(a)
  }

  #reaches(a: MemberId, b: MemberId): boolean {
    return this.isRunning(a) && this.isRunning(b) && this.connects(a, b)
  }
}

function pair(a: MemberId, b: MemberId): string {
  return a < b ? `${a} ${b}` : `${b} ${a}`
}
