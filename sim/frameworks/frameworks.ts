/** The frameworks of a scenario, with the doors at which they call, and what is measured of them. */
import type { Random } from '../../protocol/base/random.ts'
import { tasksIn } from '../../protocol/frameworks/records.ts'
import type { FrameworkShape } from '../scenario/workload-shape.ts'
import type { Simulator } from '../simulator/simulator.ts'
import { Doors, lookUs } from './doors.ts'
import { disorderOf, endOf, isUnheardOf, Truths, wrongsOf } from './judge.ts'
import { Scheduler } from './scheduler.ts'

export class PlayedFrameworks {
  readonly schedulers: Scheduler[] = []
  readonly #simulator: Simulator
  readonly #doors: Doors
  readonly #truths = new Truths()

  constructor(simulator: Simulator) {
    this.#simulator = simulator
    this.#doors = new Doors(simulator)
  }

  play(shape: FrameworkShape, random: Random): void {
    this.schedulers.push(new Scheduler(this.#simulator, this.#doors, shape, random))
    if (this.schedulers.length === 1) this.#look()
  }

  /** They launch nothing more, and wait for the ends of their tasks. */
  stop(): void {
    for (const scheduler of this.schedulers) scheduler.isStopped = true
  }

  get isAtRest(): boolean {
    const [witness] = this.#simulator.up()
    if (this.schedulers.length === 0 || witness === undefined) return true
    const isUp = (member: string) => this.#simulator.up().some(({ id }) => id === member)
    const open = tasksIn(witness.core.view()).filter(({ completedAt }) => completedAt === undefined)
    return (
      !open.some(({ member }) => isUp(member)) &&
      this.schedulers.every(({ unfinished }) => unfinished.every(isUnheardOf))
    )
  }

  violations(): string[] {
    return this.schedulers.flatMap(({ launched, errors }) => [
      ...errors.map((message) => `Mesos: a framework was told "${message}"`),
      ...[...launched.values()].flatMap((each) =>
        [...wrongsOf(each, this.#truths.of(each))].map(
          (text) => `Mesos: ${each.task.job}: ${text}`,
        ),
      ),
    ])
  }

  /** All are undefined if the scenario has no framework. */
  measures() {
    const { schedulers } = this
    const all = schedulers.flatMap(({ launched }) => [...launched.values()])
    const ended = (...states: string[]) =>
      all.filter((each) => states.includes(endOf(each)?.state ?? '')).length
    const uuids = all.flatMap(({ updates }) => updates.flatMap(({ uuid }) => uuid ?? []))
    const given = (count: number) => (schedulers.length > 0 ? count : undefined)
    return {
      'framework.tasks': given(all.length),
      'framework.finished': given(ended('TASK_FINISHED')),
      'framework.lost': given(ended('TASK_GONE', 'TASK_DROPPED')),
      'framework.updates': given(new Set(uuids).size),
      'framework.repeats': given(uuids.length - new Set(uuids).size),
      'framework.disorder': given(
        all.filter(({ updates }) => !disorderOf(updates).next().done).length,
      ),
      'framework.failovers': given(
        schedulers.reduce((sum, each) => sum + each.subscriptions - 1, 0),
      ),
    }
  }

  #look(): void {
    const simulator = this.#simulator
    const away = simulator.machines.filter((machine) => this.#truths.isAway(machine))
    const holders = this.schedulers.flatMap(({ stream }) => stream?.door.machine.index ?? [])
    for (const machine of simulator.machines) {
      const isReached = holders.every((holder) => simulator.network.connects(holder, machine.index))
      this.#truths.look(machine, isReached)
    }
    if (simulator.network.hasBarriers || away.length > 1) this.#truths.noteSplit(simulator.nowUs)
    for (const scheduler of this.schedulers) scheduler.look()
    this.#doors.look()
    simulator.schedule(lookUs, 'request', { destination: -1, source: -1 }, () => this.#look())
  }
}
