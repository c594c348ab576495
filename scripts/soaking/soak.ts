/** One soak, in rounds. Each has faults and load, and then a rest in which the cluster has to converge. */
import { setTimeout as sleep } from 'node:timers/promises'
import { Random } from '../../protocol/base/random.ts'
import { type LocalAgent, until } from '../cluster/cluster.ts'
import type { Bed } from './bed.ts'
import { brokenAtRest, brokenNow } from './checks.ts'
import type { Fault } from './faults.ts'
import { type Footprint, footprintOf, growths } from './footprint.ts'
import type { StatefulJobs } from './stateful.ts'
import { Users } from './users.ts'

/** A strict slot moves 45 s after its host was last heard, and a job whose starts have failed pauses for a while. */
const restMs = 240_000
const longestFaultMs = 12_000

export interface SoakInit {
  readonly bed: Bed
  readonly faults: readonly Fault[]
  readonly stateful?: StatefulJobs | undefined
  readonly seed: number
  readonly everyMs: number
  readonly say: (line: string) => void
}

export class Soak {
  readonly broken = new Set<string>()
  readonly strikes = new Map<string, number>()
  readonly users: Users
  readonly #init: SoakInit
  readonly #random: Random
  readonly #struck = new Map<LocalAgent, Promise<void>>()
  /** Each fault has its turn before any has a second one. */
  #deck: Fault[] = []
  readonly #footprints: Footprint[][] = []

  constructor(init: SoakInit) {
    this.#init = init
    this.#random = new Random(init.seed)
    this.users = new Users(init.bed, new Random(init.seed + 1))
  }

  async run(rounds: number, roundMs: number): Promise<void> {
    const watch = setInterval(() => this.#watch(), 500)
    try {
      await this.users.begin()
      await this.#init.stateful?.submit()
      for (let round = 1; round <= rounds && this.broken.size === 0; round++) {
        await this.#torment(roundMs)
        if (this.broken.size === 0) await this.#rest(round)
      }
    } finally {
      clearInterval(watch)
    }
    // The first round loads code and fills caches, so it is the measure for the last.
    const [first, last] = [this.#footprints[0], this.#footprints.at(-1)]
    if (first && last)
      for (const [i, { name }] of this.#init.bed.agents.entries())
        this.#note(growths(name, first[i]!, last[i]!))
  }

  async #torment(forMs: number): Promise<void> {
    const endAt = performance.now() + forMs
    const isOver = () => performance.now() > endAt || this.broken.size > 0
    const played = this.users.play(isOver)
    while (!isOver()) {
      this.#strike()
      await sleep(this.#random.below(2 * this.#init.everyMs))
    }
    await Promise.all([played, ...this.#struck.values()])
  }

  /** Up to half of the agents suffer at a time, and each from one fault. */
  #strike(): void {
    const { bed, faults, say } = this.#init
    const random = this.#random
    if (this.#struck.size >= bed.agents.length / 2) return
    if (this.#deck.length === 0) this.#deck = random.sample([...faults], faults.length)
    const fault = this.#deck.at(-1)!
    const agent = random.pick(
      bed.agents.slice(fault.restarts ? 1 : 0).filter((each) => !this.#struck.has(each)),
    )
    if (agent === undefined) return
    this.#deck.pop()
    const forMs = fault.forMs ?? 200 + random.below(longestFaultMs)
    say(`${fault.name} of ${agent.name} for ${(forMs / 1000).toFixed(1)} s`)
    this.strikes.set(fault.name, (this.strikes.get(fault.name) ?? 0) + 1)
    const over = fault
      .strike({ bed, agent, random: new Random(random.uint32()), forMs })
      .catch((error) => this.#note([`${fault.name}: ${error.message}`]))
      .finally(() => this.#struck.delete(agent))
    this.#struck.set(agent, over)
  }

  async #rest(round: number): Promise<void> {
    const { bed, say, stateful } = this.#init
    stateful?.mark()
    let left: string[] = []
    const look = async () => {
      const undeleted = (await this.users.tidy()).map((job) => `${job} cannot be deleted`)
      const ofData = (await stateful?.brokenAtRest(bed.agents[0]!)) ?? []
      return [...undeleted, ...(await brokenAtRest(bed.agents, this.users.ledger)), ...ofData]
    }
    const isAtRest = async () => {
      const [before] = left
      left = await look().catch((error) => [`no answer: ${error.message}`])
      if (left[0] !== undefined && left[0] !== before) say(`waits: ${left[0]}`)
      return left.length === 0 || this.broken.size > 0
    }
    const ms = await until(isAtRest, 'rest', restMs, 1000).catch(() => this.#note(left))
    if (ms === undefined || this.broken.size > 0) return
    const footprints = await Promise.all(bed.agents.map(footprintOf))
    this.#footprints.push(footprints)
    const all = (what: keyof Footprint) => footprints.map((each) => each[what]).join(' ')
    say(
      `round ${round}: at rest after ${Math.round(ms / 1000)} s, with ${footprints[0]!.records} records`,
    )
    say(
      `  memory ${all('memoryMiB')} MiB, descriptors ${all('descriptors')}, disk ${all('diskMiB')} MiB`,
    )
  }

  #watch(): void {
    const { agents, absent } = this.#init.bed
    const ended = agents.filter((agent) => !agent.isRunning && !absent.has(agent))
    this.#note(
      ended.map(
        ({ name, child }) =>
          `${name} has ended by itself (${child?.exitCode ?? child?.signalCode})`,
      ),
    )
    this.#note(brokenNow(agents))
    this.#note(this.#init.stateful?.brokenNow() ?? [])
  }

  #note(found: readonly string[]): undefined {
    for (const text of found) {
      if (!this.broken.has(text)) this.#init.say(`BROKEN: ${text}`)
      this.broken.add(text)
    }
  }
}
