/**
 * Finds the cluster. While this agent is linked to nobody, it tries the join addresses, in random order and with
 * jittered pauses. While it is linked, it still tries those that have never answered. Otherwise, if a cluster is
 * started while part of the network is down, its two halves would never find each other.
 */
import { dialable, toDial } from '../wire/address.ts'
import { Refusal } from '../wire/refusal.ts'
import { resolveAll, shuffled } from '../wire/resolve.ts'
import { backOffMs, timing } from '../wire/timing.ts'
import { type JoinProblem, joinProblem } from './problem.ts'
import type { JoinReport } from './report.ts'

/** Addresses that are dialled at the same time, as one that drops our packets must not hold up the rest. */
const parallel = 4

export interface JoinInit {
  readonly links: {
    /** Members that are linked. */
    readonly count: number
    dialAddress(address: string): Promise<void>
  }
  /** The operator's addresses. If one cannot be joined, the operator is told. */
  readonly given: readonly string[]
  /** Turns an address into multiaddrs. By default only the DNS is asked. */
  readonly find?: ((address: string) => Promise<string[]>) | undefined
  /** Addresses at which other members were when this agent last ran. */
  readonly remembered: readonly string[]
  /**
   * Addresses at which this agent was. One that answers there with our identity is a duplicate
   * (duplicate-agents.ts).
   */
  readonly former: readonly string[]
  readonly report: JoinReport
}

export class JoinLoop {
  /** Resolves when the former addresses were tried, and somebody is linked or nobody has answered. */
  readonly firstRound: Promise<void>
  readonly #init: JoinInit
  readonly #addresses: readonly string[]
  readonly #answered = new Set<string>()
  readonly #endFirstRound: () => void
  readonly #linked = Promise.withResolvers<void>()
  #rounds = 0
  #running = false
  #timer: NodeJS.Timeout | undefined
  #stopped = false

  constructor(init: JoinInit) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.firstRound = promise
    this.#endFirstRound = resolve
    this.#init = init
    const isDialable = (address: string) => dialable([toDial(address)]).length > 0
    this.#addresses = [...new Set([...init.given, ...init.remembered.filter(isDialable)])]
  }

  start(): void {
    this.#schedule(0)
  }

  /** Must be called when the last link has closed. The next round begins almost at once. */
  onAlone(): void {
    this.#rounds = 0
    if (!this.#running)
      this.#schedule(backOffMs(0, { minMs: timing.yieldMs, maxMs: timing.yieldMs }))
  }

  stop(): void {
    this.#stopped = true
    clearTimeout(this.#timer)
    this.#endFirstRound()
  }

  #schedule(delayMs: number): void {
    if (this.#addresses.length + this.#init.former.length === 0) this.#endFirstRound()
    else if (!this.#stopped) this.#arm(delayMs)
  }

  #arm(delayMs: number): void {
    clearTimeout(this.#timer)
    this.#timer = setTimeout(() => void this.#round(), delayMs)
  }

  async #round(): Promise<void> {
    this.#running = true
    const { links, former } = this.#init
    const alone = links.count === 0
    const targets = this.#addresses.filter((address) => alone || !this.#answered.has(address))
    const askedFormer = Promise.allSettled(
      alone ? former.map((address) => links.dialAddress(address)) : [],
    )
    const tried = this.#tryAll(shuffled(targets), alone)
    const joinedOrTried = Promise.race([tried, this.#linked.promise])
    void Promise.all([joinedOrTried, askedFormer]).then(() => this.#endFirstRound())
    await tried
    this.#running = false
    if (alone !== (links.count === 0)) this.#rounds = 0
    const bounds =
      links.count > 0
        ? { minMs: timing.joinOthersMs, maxMs: timing.joinAgainMs }
        : { minMs: timing.joinMinMs, maxMs: timing.joinMaxMs }
    this.#schedule(backOffMs(this.#rounds++, bounds))
  }

  async #tryAll(addresses: string[], alone: boolean): Promise<void> {
    for (let i = 0; i < addresses.length && !this.#stopped; i += parallel) {
      await Promise.all(addresses.slice(i, i + parallel).map((address) => this.#try(address)))
      if (alone && this.#init.links.count > 0) return
    }
  }

  async #try(address: string): Promise<void> {
    const since = Date.now()
    const { error, targets } = await this.#dialAny(address)
    const isOwn = isOurselves(error)
    if (error === undefined || isOwn) this.#answered.add(address)
    if (error === undefined) this.#onJoined(address)
    // Operators give all agents the same list, so our own address is often on it. Only alone it is a mistake.
    else if (!isOwn || this.#init.given.length === 1)
      this.#onFailed(address, joinProblem(error), since, targets)
  }

  /**
   * Tries all IP addresses behind the address. Resolves with them, and with the error if none could be linked.
   * If only some of them are our own, the errors of the others count.
   */
  async #dialAny(address: string): Promise<{ targets: string[]; error?: unknown }> {
    let targets: string[] = []
    try {
      targets = await (this.#init.find ?? resolveAll)(address)
      await Promise.any(targets.map((target) => this.#init.links.dialAddress(target)))
      return { targets }
    } catch (error) {
      if (!(error instanceof AggregateError)) return { targets, error }
      const others = error.errors.filter((each) => !isOurselves(each))
      return { targets, error: others.length > 0 ? new AggregateError(others) : error.errors[0] }
    }
  }

  #onJoined(address: string): void {
    this.#linked.resolve()
    this.#init.report.onJoined(address)
  }

  #onFailed(address: string, problem: JoinProblem, since: number, targets: string[]): void {
    const { given, links, report } = this.#init
    if (!this.#stopped && given.includes(address))
      report.onFailed(address, problem, { isAlone: links.count === 0, since, targets })
  }
}

function isOurselves(error: unknown): boolean {
  return error instanceof Refusal && error.stranger === 'ourselves'
}
