/** The connection of a framework to one agent. What is under way is lost when it ends. */
import type { Random } from '../../protocol/base/random.ts'
import type { Holder, StreamEvent } from '../../protocol/frameworks/holder.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Door } from './doors.ts'

const latencyUsMax = 20_000
/** An agent that is cut off from the framework needs so long to see that the stream is dead. */
const resetUs = 60_000_000

export class Stream {
  readonly door: Door
  readonly holder: Holder
  heardAtUs: number
  readonly #simulator: Simulator
  /** The framework is in the network where this machine is. */
  readonly #home: number
  readonly #latencyUs: number
  readonly #waiting: (() => void)[] = []
  #isClosed = false

  constructor(simulator: Simulator, door: Door, holder: Holder, home: number, random: Random) {
    this.#simulator = simulator
    this.door = door
    this.holder = holder
    this.#home = home
    this.#latencyUs = 1 + random.below(latencyUsMax)
    this.heardAtUs = simulator.nowUs
  }

  /** Whether the machine has said that the agent is gone. One without power says nothing. */
  get isReset(): boolean {
    return !this.door.isThere && !this.door.machine.isOff && this.#isConnected
  }

  get #isConnected(): boolean {
    return this.#simulator.network.connects(this.#home, this.door.machine.index)
  }

  listen(listener: (event: StreamEvent) => void): void {
    this.door.listeners.set(this.holder, (event) =>
      this.call(() => {
        this.heardAtUs = this.#simulator.nowUs
        listener(event)
      }),
    )
  }

  /** `arrive` is called at the other end. All arrives in its order, and waits while it cannot get through. */
  call(arrive: () => void): void {
    this.#after(this.#latencyUs, () => {
      this.#waiting.push(arrive)
      this.flush()
    })
  }

  flush(): void {
    const { door } = this
    while (!this.#isClosed && door.isThere && !door.machine.isFrozen && this.#isConnected) {
      const arrive = this.#waiting.shift()
      if (arrive === undefined) return
      arrive()
    }
  }

  close(): void {
    this.#isClosed = true
    this.door.listeners.delete(this.holder)
    this.#after(this.#isConnected ? this.#latencyUs : resetUs, () => {
      if (this.door.isThere) this.holder.closedAt ??= this.door.machine.core.view().time()
    })
  }

  #after(delayUs: number, run: () => void): void {
    this.#simulator.schedule(delayUs, 'request', { destination: -1, source: -1 }, run)
  }
}
