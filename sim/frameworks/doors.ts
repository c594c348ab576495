/** Plays the door for Mesos in every agent. Each runs `protocol/frameworks/`, as the real door does. */
import type { Command, Problem } from '../../protocol/contract/request.ts'
import { Frameworks } from '../../protocol/frameworks/frameworks.ts'
import type { Holder, StreamEvent } from '../../protocol/frameworks/holder.ts'
import { isUsed } from '../../protocol/frameworks/records.ts'
import type { Machine } from '../machine/machine.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** An agent looks as often while it is busy, and in addition after each call. */
export const lookUs = 100_000

/** The door of one life of an agent. */
export class Door {
  readonly machine: Machine
  readonly frameworks: Frameworks
  readonly listeners = new Map<Holder, (event: StreamEvent) => void>()
  readonly #life: number
  #looks = 0

  constructor(machine: Machine) {
    this.machine = machine
    this.#life = machine.life
    this.frameworks = new Frameworks(machine.core.view())
  }

  get isThere(): boolean {
    return this.machine.isUp && this.machine.life === this.#life
  }

  /** `onAnswer` gets the problem if the write is refused. It is never called if the agent dies first. */
  write(command: Command, onAnswer: (problem: Problem | undefined) => void): void {
    this.machine.request(command, (reply) => {
      const isMade = reply.ok || reply.problem.code === 'too-few-copies'
      const problem = isMade ? undefined : reply.problem
      // The answer comes in the middle of a step.
      this.machine.after(1, () => this.isThere && onAnswer(problem), 'request')
    })
  }

  look(): void {
    // The time of a view is that of the last step, and a member that is alone makes few.
    if (++this.#looks % 5 === 0) this.machine.receive({ type: 'tick' })
    const { events, commands } = this.frameworks.look(this.machine.core.view())
    let left = commands.length
    for (const command of commands)
      this.write(command, () => --left === 0 && this.frameworks.written())
    for (const [holder, event] of events) this.listeners.get(holder)?.(event)
  }
}

export class Doors {
  readonly #simulator: Simulator
  readonly #doors = new Map<Machine, Door>()

  constructor(simulator: Simulator) {
    this.#simulator = simulator
  }

  /** The agent has to be up. */
  of(machine: Machine): Door {
    if (!this.#doors.get(machine)?.isThere) this.#doors.set(machine, new Door(machine))
    return this.#doors.get(machine)!
  }

  look(): void {
    for (const machine of this.#simulator.up())
      if (!machine.isFrozen && isUsed(machine.core.view())) this.of(machine).look()
  }
}
