/**
 * Dials other agents by the rules of node/cluster/network/dialler.ts. There is one attempt at a time for each pair.
 * After a failure the next one waits 250 ms, then twice as long each time, up to 8 s. When two members both want a
 * link, one of them waits a little, so that only one is opened. Messages wait for the attempt, and are lost if it
 * fails.
 *
 * An attempt takes some round trips, in which packets may be lost, and work at both ends. A machine without an agent
 * refuses at once. One that is off or cut off does not answer: the packet is sent again after 1 s and 3 s, and the
 * attempt fails after 5 s.
 *
 * An agent makes only a few attempts at once. The others wait, and fail after 8 s in all. An agent with too
 * many connections or handshakes refuses new ones. With a CPU cost, the work waits in the event loops of both ends.
 */
import { mix32 } from '../../protocol/base/hash.ts'
import { networkLimits as limits } from '../base/limits.ts'
import { dialRoundTrips, dialWork } from '../base/measured.ts'
import { Delay } from '../base/quantile.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Connection, Payload } from './connection.ts'

/** Called when a link is open. `failures` is the number of attempts that failed before. */
type OnOpened = (from: Machine, to: Machine, failures: number) => void

interface Target {
  failures: number
  notBeforeUs: number
  state: 'idle' | 'scheduled' | 'dialling'
  /** True for a join address. It is dialled until it answers, whichever links the member wants to keep. */
  isJoinAddress?: boolean
  /** Messages that wait for the link. */
  readonly waiting: { payload: Payload; bytes: number }[]
}

interface Attempt {
  readonly from: Machine
  readonly to: Machine
  readonly target: Target
}

const work = new Delay(dialWork)
const redialMinUs = 250_000
const redialMaxUs = 8_000_000
/** How long the member that does not dial first waits, on average. */
const courtesyUs = 150_000
/** A link that closes after this time or later was a good one: it is dialled again without a back-off. */
const stableUs = 5_000_000
/** When a SYN without an answer is sent again, and when the attempt fails. */
const synAgainUs = [1_000_000, 3_000_000] as const
const attemptUs = 5_000_000
/** The time limit of an attempt together with its wait for others. */
const queuedAttemptUs = 8_000_000

export class Dialler {
  /**
   * `refused`: attempts at a machine without an agent. `timedOut`: attempts that nobody answered. `unreachable`:
   * messages that were dropped because there was no link. `overLimit`: attempts that the other end had no room for.
   */
  readonly counts = { attempts: 0, refused: 0, timedOut: 0, unreachable: 0, overLimit: 0 }
  readonly #simulator: Simulator
  readonly #onOpened: OnOpened
  /** For each machine, whom it dials, by index. */
  readonly #targets: Map<number, Target>[] = []
  /** For each machine, its attempts, the oldest first. The first `limits.parallelDials` are under way. */
  readonly #attempts: Attempt[][] = []
  /** For each machine, the attempts of others whose handshakes it has accepted. */
  readonly #accepted: Set<Attempt>[] = []

  constructor(simulator: Simulator, onOpened: OnOpened) {
    this.#simulator = simulator
    this.#onOpened = onOpened
  }

  /** Dials at once, because somebody asked for this link. */
  dial(from: Machine, to: Machine): void {
    this.#schedule(from, to, 0)
  }

  /** Dials until the other end answers, as an agent does with an address of `--join`. */
  join(from: Machine, to: Machine): void {
    this.#target(from, to).isJoinAddress = true
    this.dial(from, to)
  }

  /** Dials because the member wants to keep this link. The other end may dial as well, so one of them waits. */
  keep(from: Machine, to: Machine): void {
    this.#schedule(from, to, this.#courtesyUs(from, to))
  }

  /** Dials again after a link that the member wants to keep has closed. */
  redial(from: Machine, connection: Connection): void {
    const to = connection.other(from)
    const isStable = this.#simulator.nowUs - connection.openedUs >= stableUs
    if (isStable) return this.#schedule(from, to, this.#courtesyUs(from, to))
    const target = this.#target(from, to)
    target.failures = connection.failures
    this.#fail(from, target)
    this.#schedule(from, to, 0)
  }

  /** Dials in order to send a message. Returns false if the message is dropped. */
  demand(from: Machine, to: Machine, payload: Payload, bytes: number): boolean {
    if (from === to) return false
    const { waiting } = this.#target(from, to)
    if (waiting.length >= limits.heldMessages || !this.dialOnce(from, to)) {
      this.counts.unreachable++
      return false
    }
    waiting.push({ payload, bytes })
    return true
  }

  /** Makes one attempt, unless one is under way. Returns false during the back-off, or if too many wait. */
  dialOnce(from: Machine, to: Machine): boolean {
    const target = this.#target(from, to)
    if (target.state === 'dialling') return true
    const isFull = (this.#attempts[from.index]?.length ?? 0) >= limits.diallingTargets
    if (isFull || this.#simulator.nowUs < target.notBeforeUs) return false
    this.#attempt(from, to, target)
    return true
  }

  #schedule(from: Machine, to: Machine, delayUs: number): void {
    const target = this.#target(from, to)
    if (target.state !== 'idle') return
    target.state = 'scheduled'
    const inUs = Math.max(delayUs, target.notBeforeUs - this.#simulator.nowUs)
    this.#after(inUs, from, to, target, () => {
      if (target.state !== 'scheduled') return
      target.state = 'idle'
      if (this.#simulator.links.isOpen(from, to) || !isWanted(from, to, target))
        this.#forget(from, to)
      else this.#attempt(from, to, target)
    })
  }

  #attempt(from: Machine, to: Machine, target: Target): void {
    target.state = 'dialling'
    this.counts.attempts++
    const attempt = { from, to, target }
    this.#attempts[from.index] ??= []
    if (this.#attempts[from.index]!.push(attempt) <= limits.parallelDials) this.#connect(attempt, 0)
    else this.#failAfter(queuedAttemptUs, attempt, 'timedOut')
  }

  #connect(attempt: Attempt, tries: number): void {
    const { from, to } = attempt
    const { network, links } = this.#simulator
    const isThere = !to.isOff && network.connects(from.index, to.index)
    if (!isThere) return this.#connectAgain(attempt, tries)
    const refuse = (cause: 'refused' | 'overLimit'): void =>
      this.#failAfter(2 * network.latencyUs(from.index, to.index), attempt, cause)
    if (!to.isUp) return refuse('refused')
    this.#accepted[to.index] ??= new Set()
    const accepted = this.#accepted[to.index]!
    if (links.countOf(to) >= limits.connections || accepted.size >= limits.pendingHandshakes)
      return refuse('overLimit')
    accepted.add(attempt)
    this.#shakeHands(attempt)
  }

  #shakeHands(attempt: Attempt): void {
    const { from, to } = attempt
    const { network, options } = this.#simulator
    const { life } = to
    const workUs = options.cpuCost ? 0 : work.drawUs(network.randomOf(from.index))
    const openUs = network.openingUs(from.index, to.index, dialRoundTrips) + workUs
    // The kernel accepts the connection for a frozen agent, but the handshake gets no answer.
    if (openUs > attemptUs || to.isFrozen) return this.#failAfter(attemptUs, attempt, 'timedOut')
    if (options.cpuCost) this.#failAfter(attemptUs, attempt, 'timedOut')
    const end = (): void =>
      this.#end(attempt, to.isUp && to.life === life && network.connects(from.index, to.index))
    this.#during(attempt, openUs, () => from.handshake(() => to.handshake(end)))
  }

  /** Sends the next SYN, or ends the attempt after the last one. */
  #connectAgain(attempt: Attempt, tries: number): void {
    const { from, to } = attempt
    if (!to.isOff) this.#simulator.network.countBlocked(from.index, to.index)
    const waitUs = (synAgainUs[tries] ?? attemptUs) - (synAgainUs[tries - 1] ?? 0)
    if (tries === synAgainUs.length) this.#failAfter(waitUs, attempt, 'timedOut')
    else this.#during(attempt, waitUs, () => this.#connect(attempt, tries + 1))
  }

  #failAfter(delayUs: number, attempt: Attempt, cause: 'refused' | 'timedOut' | 'overLimit'): void {
    this.#during(attempt, delayUs, () => {
      this.counts[cause]++
      this.#end(attempt, false)
    })
  }

  /** Runs this later, unless the attempt has ended by then. */
  #during(attempt: Attempt, delayUs: number, run: () => void): void {
    const { from, to, target } = attempt
    this.#after(delayUs, from, to, target, () => {
      if (this.#attempts[from.index]!.includes(attempt)) run()
    })
  }

  /** Ends the attempt if it has not ended yet, and begins the next one that waits. */
  #end(attempt: Attempt, isOpen: boolean): void {
    const { from, to, target } = attempt
    const attempts = this.#attempts[from.index]!
    const at = attempts.indexOf(attempt)
    if (at < 0) return
    attempts.splice(at, 1)
    this.#accepted[to.index]?.delete(attempt)
    const next = attempts[limits.parallelDials - 1]
    if (at < limits.parallelDials && next !== undefined) this.#connect(next, 0)
    if (isOpen) this.#succeed(from, to, target)
    else this.#onFailure(from, to, target)
  }

  #succeed(from: Machine, to: Machine, target: Target): void {
    this.#forget(from, to)
    const { links } = this.#simulator
    if (!links.isOpen(from, to)) this.#onOpened(from, to, target.failures)
    for (const { payload, bytes } of target.waiting) links.send(from, to, payload, bytes)
  }

  #onFailure(from: Machine, to: Machine, target: Target): void {
    this.counts.unreachable += target.waiting.splice(0).length
    target.state = 'idle'
    this.#fail(from, target)
    if (this.#simulator.links.isOpen(from, to)) return this.#forget(from, to)
    if (isWanted(from, to, target)) this.#schedule(from, to, 0)
  }

  /** Counts a failure and sets the earliest time of the next attempt. */
  #fail(from: Machine, target: Target): void {
    const baseUs = Math.min(redialMaxUs, redialMinUs * 2 ** Math.min(target.failures++, 20))
    const spreadUs = this.#simulator.network.randomOf(from.index).below(baseUs + 1)
    target.notBeforeUs = this.#simulator.nowUs + Math.floor(baseUs / 2) + spreadUs
  }

  #courtesyUs(from: Machine, to: Machine): number {
    if (dialsFirst(from.index, to.index)) return 0
    const random = this.#simulator.network.randomOf(from.index)
    return courtesyUs / 2 + random.below(courtesyUs + 1)
  }

  #target(from: Machine, to: Machine): Target {
    this.#targets[from.index] ??= new Map()
    const targets = this.#targets[from.index]!
    const known = targets.get(to.index)
    if (known !== undefined) return known
    const target: Target = { failures: 0, notBeforeUs: 0, state: 'idle', waiting: [] }
    targets.set(to.index, target)
    return target
  }

  #forget(from: Machine, to: Machine): void {
    this.#targets[from.index]?.delete(to.index)
  }

  /** Forgets all attempts of the machine, whose agent has ended. */
  clear(machine: Machine): void {
    this.#targets[machine.index]?.clear()
    for (const attempt of this.#attempts[machine.index]?.splice(0) ?? [])
      this.#accepted[attempt.to.index]?.delete(attempt)
  }

  /** Runs this later, unless the agent has ended or has given the target up by then. */
  #after(delayUs: number, from: Machine, to: Machine, target: Target, run: () => void): void {
    const { life } = from
    const place = { destination: to.index, source: from.index }
    this.#simulator.schedule(delayUs, 'link', place, () => {
      const isKnown = this.#targets[from.index]?.get(to.index) === target
      if (isKnown && from.isUp && from.life === life) run()
    })
  }
}

function isWanted(from: Machine, to: Machine, target: Target): boolean {
  return from.network.wants(to) || target.isJoinAddress === true
}

/**
 * True if the first of two members that both want a link dials without waiting. Agents compare their ids, which are
 * hashes; so the simulator compares hashes as well, not indices.
 */
export function dialsFirst(from: number, to: number): boolean {
  return mix32(from) < mix32(to)
}
