/**
 * Carries out the faults of a scenario. Which machines they strike and when is drawn from the seed. Each fault counts
 * its strikes and its effect, so that a run can show that every fault did something.
 */
import type { Random } from '../../protocol/base/random.ts'
import { even, exponential } from '../base/distribution.ts'
import { durationRangeUs, durationUs } from '../base/quantity.ts'
import type { Machine } from '../machine/machine.ts'
import type { Topology } from '../network/topology.ts'
import type { FaultName, FaultShape } from '../scenario/fault-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { restart, restartWithoutJoin, retryJoin, strike, type Undo } from './strike.ts'
import { machinesOf } from './target.ts'

export interface Tally {
  readonly fault: FaultName
  strikes: number
  /** The number of struck machines, over all strikes. */
  struck: number
  /** How much happened only because of the fault: messages that were stopped, machines that died, and so on. */
  effect: number
}

const overAtOnce: readonly FaultName[] = [
  'destroy',
  'replace',
  'add-members',
  'jump-clock',
  'skip-time',
]

export class Nemesis {
  readonly tallies: Tally[] = []
  /** Broken promises that the faults themselves have found. */
  readonly violations: string[] = []
  readonly #simulator: Simulator
  readonly #topology: Topology
  readonly #random: Random
  readonly #standing = new Set<Undo>()
  /** Those of them that disturb the members. */
  readonly #disturbing = new Set<Undo>()
  #disturbedUs = Number.NEGATIVE_INFINITY
  #isStopped = false

  constructor(simulator: Simulator, topology: Topology, random: Random) {
    this.#simulator = simulator
    this.#topology = topology
    this.#random = random
  }

  /** When a fault last held. A drain is no fault in this sense. */
  get disturbedUs(): number {
    return this.#disturbing.size > 0 ? this.#simulator.nowUs : this.#disturbedUs
  }

  /** Schedules the faults. Their times count from now. */
  start(faults: readonly FaultShape[]): void {
    for (const fault of faults) {
      const tally: Tally = { fault: fault.fault, strikes: 0, struck: 0, effect: 0 }
      this.tallies.push(tally)
      const firstUs = durationUs(fault.at)
      const startUs = this.#simulator.nowUs
      this.#after(firstUs, () => this.#recur(fault, tally, startUs))
    }
  }

  /** Ends all faults, repairs everything and starts every machine that is down. */
  heal(): void {
    for (const undo of this.#standing) this.#end(undo)
    this.#isStopped = true
    for (const machine of this.#simulator.machines) restart(this.#simulator, machine, this.#random)
    restartWithoutJoin(this.#simulator, this.#random)
    for (const machine of this.#simulator.machines) retryJoin(this.#simulator, machine)
  }

  #recur(fault: FaultShape, tally: Tally, startUs: number): void {
    const { until, times = Number.POSITIVE_INFINITY } = fault
    if (until !== undefined && this.#simulator.nowUs - startUs > durationUs(until)) return
    this.#strike(fault, tally)
    const gapUs = this.#gapUs(fault)
    if (gapUs !== undefined && tally.strikes < times)
      this.#after(gapUs, () => this.#recur(fault, tally, startUs))
  }

  #gapUs({ every, mean }: FaultShape): number | undefined {
    if (every !== undefined) return Math.max(1, durationUs(every))
    return mean === undefined ? undefined : exponential(this.#random, durationUs(mean))
  }

  /** Strikes all targets at once, or one after the other if the fault has a `within`. */
  #strike(fault: FaultShape, tally: Tally): void {
    const targets = 'target' in fault ? this.#machines(fault.target) : []
    const within = 'within' in fault ? fault.within : undefined
    tally.strikes++
    tally.struck += targets.length
    if (within === undefined) return this.#strikeAll(fault, tally, targets)
    const gapUs = Math.floor(durationUs(within) / Math.max(1, targets.length))
    targets.forEach((machine, i) => {
      this.#after(i * gapUs, () => this.#strikeAll(fault, tally, [machine]))
    })
  }

  #strikeAll(fault: FaultShape, tally: Tally, targets: readonly Machine[]): void {
    const undo = strike(fault, {
      simulator: this.#simulator,
      random: this.#random,
      targets,
      others: this.#others(fault),
      tally,
      after: (delayUs, run) => this.#after(delayUs, run),
      complain: (violation) => this.violations.push(violation),
    })
    this.#standing.add(undo)
    if (fault.fault !== 'drain') this.#disturbedUs = this.#simulator.nowUs
    if (!overAtOnce.includes(fault.fault) && fault.fault !== 'drain') this.#disturbing.add(undo)
    const lasts = 'for' in fault ? fault.for : undefined
    if (lasts === undefined) return
    this.#after(even(this.#random, durationRangeUs(lasts)), () => this.#end(undo))
  }

  #end(undo: Undo): void {
    if (this.#disturbing.delete(undo)) this.#disturbedUs = this.#simulator.nowUs
    if (this.#standing.delete(undo)) undo()
  }

  #others(fault: FaultShape): readonly Machine[] {
    if (!('other' in fault) || fault.other === undefined) return this.#simulator.machines
    return this.#machines(fault.other)
  }

  #machines(target: Parameters<typeof machinesOf>[0]): Machine[] {
    return machinesOf(target, this.#simulator.machines, this.#topology, this.#random)
  }

  #after(delayUs: number, run: () => void): void {
    const place = { destination: -1, source: -1 }
    this.#simulator.schedule(Math.max(1, delayUs), 'fault', place, () => {
      if (!this.#isStopped) run()
    })
  }
}
