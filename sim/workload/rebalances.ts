/**
 * Plays the operator who rebalances, and measures what comes of it. The measures are taken from the machines, so they
 * do not depend on what agents believe.
 */
import type { MemberId } from '../../protocol/base/id.ts'
import type { Command } from '../../protocol/contract/request.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import {
  automaticMoves,
  type Move,
  movesOf,
  theRebalance,
} from '../../protocol/records/rebalance.ts'
import type { Machine } from '../machine/machine.ts'
import { Uptime } from '../metrics/uptime.ts'
import type { RebalanceShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** No automatic rebalance follows another one sooner than this. */
const lookUs = 5_000_000

export class Rebalances {
  readonly #simulator: Simulator
  readonly #uptime: Uptime
  /** This is where each slot ran when the first rebalance was asked for. */
  #before: ReadonlyMap<string, MemberId> | undefined
  readonly #planned = new Map<string, MemberId>()

  constructor(simulator: Simulator) {
    this.#simulator = simulator
    this.#uptime = new Uptime(simulator)
  }

  play({ load: _, at: __, every, ...options }: RebalanceShape, machine: Machine): void {
    const view = machine.core.view()
    if (this.#before === undefined) this.#beginToMeasure(machine)
    const ask = (command: Command) => machine.request(command, () => {})
    if (every !== undefined) {
      const policy = { ...options, every, maxMoves: options.maxMoves ?? automaticMoves }
      return ask({ type: 'automate-rebalance', policy, copies: null })
    }
    const { moves } = view.planRebalance(options)
    this.#note(moves)
    if (moves.length > 0) ask({ type: 'begin-rebalance', moves, options, copies: null })
  }

  /** All are undefined if nobody has asked for a rebalance. */
  measures() {
    const before = this.#before
    const places = before && this.#places()
    const planned = [...this.#planned]
    const made = planned.filter(([slot, to]) => places?.get(slot) === to)
    const isOther = ([slot, at]: [string, MemberId]) =>
      !this.#planned.has(slot) && (places?.get(slot) ?? at) !== at
    const ppm = (part: number, all: number) => Math.floor((1_000_000 * part) / Math.max(1, all))
    return {
      'rebalance.planned': before && ppm(planned.length, before.size),
      'rebalance.made': before && ppm(made.length, planned.length),
      'rebalance.others': before && [...before].filter(isOther).length,
      'rebalance.below': before && this.#uptime.shortfalls().length,
    }
  }

  #beginToMeasure({ core }: Machine): void {
    this.#before = this.#places()
    const services = core.view().jobs()
    const whole = services.filter((job) => job.spec.type === 'service' && job.waiting === 0)
    this.#uptime.begin(whole.map(({ spec, minHealthy }) => ({ spec, wanted: minHealthy })))
    this.#look()
  }

  #look(): void {
    this.#uptime.follow()
    const key = kinds.automaticRebalance.key(theRebalance)
    const record = this.#simulator.up()[0]?.core.view().record(key)
    const plan = kinds.automaticRebalance.read(record?.body ?? null)
    if (plan !== undefined) this.#note(movesOf(plan))
    this.#simulator.schedule(lookUs, 'request', { destination: -1, source: -1 }, () => this.#look())
  }

  #note(moves: readonly Move[]): void {
    for (const { job, slot, to } of moves) this.#planned.set(`${job} ${slot}`, to)
  }

  #places(): Map<string, MemberId> {
    return new Map(
      this.#simulator.machines.flatMap(({ id, runtime }) =>
        runtime.running().map(({ job, slot }) => [`${job} ${slot}`, id] as const),
      ),
    )
  }
}
