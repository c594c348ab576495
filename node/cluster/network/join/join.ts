/**
 * Finds the cluster. While this agent is linked to nobody, it tries the join addresses, in random order and with
 * jittered pauses. While it is linked, it still tries those that do not lead to a live member. They may lead to the
 * other side of a network partition, of whose nodes this side has no records.
 */
import type { MemberId } from '../../../../protocol/base/id.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { dialable, toDial } from '../wire/address.ts'
import { isOurselves } from '../wire/refusal.ts'
import { sampled, shuffled } from '../wire/resolve.ts'
import { backOffMs, timing } from '../wire/timing.ts'
import { type JoinProblem, joinProblem } from './problem.ts'
import type { JoinReport } from './report.ts'

/** Addresses that are dialled at the same time, as one that drops our packets must not hold up the rest. */
const parallel = 4
/** After so many rounds with a link, only about `seekers` agents of the cluster take part in each round. */
const eagerRounds = 8
const seekers = 3

export interface JoinInit {
  readonly links: {
    /** Members that are linked. */
    readonly count: number
    dialAddress(address: string): Promise<MemberId>
  }
  /** The members that are linked or alive. */
  readonly present: () => readonly MemberId[]
  /** The operator's addresses. If one cannot be joined, the operator is told. */
  readonly given: readonly string[]
  /** Turns an address into multiaddrs. */
  readonly find: (address: string) => Promise<string[]>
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
  readonly controller = new Controller({ name: 'join', reconcile: () => this.#round() })
  /** Resolves when the former addresses were tried, and somebody is linked or nobody has answered. */
  readonly firstRound: Promise<void>
  readonly #init: JoinInit
  readonly #addresses: readonly string[]
  readonly #answered = new Set<string>()
  /** For each address, who has answered at the IP addresses behind it. null stands for this agent. */
  readonly #found = new Map<string, Map<string, MemberId | null>>()
  readonly #endFirstRound: () => void
  readonly #linked = Promise.withResolvers<void>()
  #rounds = 0
  #running = false

  constructor(init: JoinInit) {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.firstRound = promise
    this.#endFirstRound = resolve
    this.#init = init
    const isDialable = (address: string) => dialable([toDial(address)]).length > 0
    this.#addresses = [...new Set([...init.given, ...init.remembered.filter(isDialable)])]
  }

  /** Must be called when the last link has closed. The next round begins almost at once. */
  onAlone(): void {
    this.#rounds = 0
    if (!this.#running)
      this.controller.enqueue('', backOffMs(0, { minMs: timing.yieldMs, maxMs: timing.yieldMs }))
  }

  stop(): void {
    this.controller.stop()
    this.#endFirstRound()
  }

  async #round(): Promise<Result> {
    if (this.#addresses.length + this.#init.former.length === 0) return this.#endFirstRound()
    this.#running = true
    const { links, former } = this.#init
    const alone = links.count === 0
    const targets = alone ? this.#addresses : this.#dueWhileLinked()
    const askedFormer = Promise.allSettled(
      alone ? former.map((address) => links.dialAddress(address)) : [],
    )
    const tried = this.#tryAll(shuffled([...targets]), alone)
    const joinedOrTried = Promise.race([tried, this.#linked.promise])
    void Promise.allSettled([joinedOrTried, askedFormer]).then(() => this.#endFirstRound())
    await tried
    this.#running = false
    if (alone !== (links.count === 0)) this.#rounds = 0
    const bounds =
      links.count > 0
        ? { minMs: timing.joinOthersMs, maxMs: timing.joinAgainMs }
        : { minMs: timing.joinMinMs, maxMs: timing.joinMaxMs }
    return { requeueAfterMs: backOffMs(this.#rounds++, bounds) }
  }

  #dueWhileLinked(): readonly string[] {
    const { given, present } = this.#init
    const hasTurn = Math.random() * new Set(present()).size < seekers
    return this.#addresses.filter((address) =>
      this.#answered.has(address)
        ? hasTurn && given.includes(address)
        : hasTurn || this.#rounds < eagerRounds,
    )
  }

  async #tryAll(addresses: string[], alone: boolean): Promise<void> {
    for (let i = 0; i < addresses.length && !this.controller.isStopped; i += parallel) {
      await Promise.all(addresses.slice(i, i + parallel).map((address) => this.#try(address)))
      if (alone && this.#init.links.count > 0) return
    }
  }

  async #try(address: string): Promise<void> {
    const since = Date.now()
    const { error, targets } = await this.#dialAny(address)
    // The node behind an address may be gone for good. That is no problem for an agent that has joined through it.
    if (error !== undefined && this.#answered.has(address) && this.#init.links.count > 0) return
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
      targets = sampled(await this.#init.find(address))
      await Promise.any(this.#dialUnknown(address, targets))
      return { targets }
    } catch (error) {
      if (!(error instanceof AggregateError)) return { targets, error }
      const others = error.errors.filter((each) => !isOurselves(each))
      return { targets, error: others.length > 0 ? new AggregateError(others) : error.errors[0] }
    }
  }

  /** While this agent is linked, an IP address that has led to a live member is not dialled again. */
  #dialUnknown(address: string, targets: readonly string[]): Promise<void>[] {
    const { links, present } = this.#init
    const earlier =
      links.count > 0 && this.#answered.has(address) ? this.#found.get(address) : undefined
    const found = new Map<string, MemberId | null>()
    this.#found.set(address, found)
    return targets.map(async (target) => {
      const known = earlier?.get(target)
      if (known === null || (known && present().includes(known)))
        return void found.set(target, known)
      try {
        found.set(target, await links.dialAddress(target))
      } catch (error) {
        if (isOurselves(error)) found.set(target, null)
        throw error
      }
    })
  }

  #onJoined(address: string): void {
    this.#linked.resolve()
    this.#init.report.onJoined(address)
  }

  #onFailed(address: string, problem: JoinProblem, since: number, targets: string[]): void {
    const { given, links, report } = this.#init
    if (!this.controller.isStopped && given.includes(address))
      report.onFailed(address, problem, { isAlone: links.count === 0, since, targets })
  }
}
