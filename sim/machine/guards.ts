/**
 * The guards of the tasks in strict slots. Each kills its tasks when the lease of their slot has ended, whatever the
 * agent does.
 */
import type { AllocationId } from '../../protocol/base/id.ts'
import { SparseMap } from '../../protocol/base/sparse.ts'
import type { TaskMachine } from './runtime.ts'

export class Guards {
  /** How many allocations they had to kill. */
  killed = 0
  readonly #machine: TaskMachine
  /** Returns false if nothing ran any more. */
  readonly #kill: (allocation: AllocationId) => boolean
  /** In simulated time, because a new agent reads the clock anew. */
  readonly #untilUs = new SparseMap<AllocationId, number>()
  readonly #watching = new Set<AllocationId>()

  constructor(machine: TaskMachine, kill: (allocation: AllocationId) => boolean) {
    this.#machine = machine
    this.#kill = kill
  }

  /** A task begins. Returns false if it must not, because the lease has ended meanwhile. */
  begin(allocation: AllocationId, until: number): boolean {
    this.extend(allocation, until)
    if (this.#leftUs(allocation) <= 0) return false
    if (!this.#watching.has(allocation)) this.#watch(allocation)
    return true
  }

  extend(allocation: AllocationId, until: number): void {
    const { nowUs, clockMs } = this.#machine
    const untilUs = nowUs + 1000 * (until - clockMs)
    this.#untilUs.set(allocation, Math.max(untilUs, this.#untilUs.get(allocation) ?? untilUs))
  }

  /** The machine's clock has advanced at once. */
  skip(us: number): void {
    for (const allocation of [...this.#untilUs.keys()])
      this.#untilUs.set(allocation, this.#untilUs.get(allocation)! - us)
    for (const allocation of this.#watching) this.#watch(allocation)
  }

  #leftUs(allocation: AllocationId): number {
    return (this.#untilUs.get(allocation) ?? 0) - this.#machine.nowUs
  }

  #watch(allocation: AllocationId): void {
    this.#watching.add(allocation)
    this.#machine.after(Math.max(1, this.#leftUs(allocation)), () => {
      if (this.#leftUs(allocation) > 0) return this.#watch(allocation)
      this.#watching.delete(allocation)
      this.#untilUs.delete(allocation)
      if (this.#kill(allocation)) this.killed++
    })
  }
}
