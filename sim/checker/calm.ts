/**
 * Tells whether the cluster is free of faults. S9 and quota limits are promised only while the members see each other,
 * because each side of a network partition decides for itself.
 */
import type { Nemesis } from '../nemesis/nemesis.ts'
import type { Simulator } from '../simulator/simulator.ts'

/** After a fault the members find each other and compare their records within this time. */
const settleUs = 15_000_000

export class Calm {
  readonly #simulator: Simulator
  readonly #nemesis: Nemesis
  #downUs = Number.NEGATIVE_INFINITY

  constructor(simulator: Simulator, nemesis: Nemesis) {
    this.#simulator = simulator
    this.#nemesis = nemesis
  }

  /** Tasks take machines down, too, and the nemesis does not know of that. */
  look(): void {
    const { machines, nowUs } = this.#simulator
    if (machines.some(({ isUp, isDestroyed }) => !isUp && !isDestroyed)) this.#downUs = nowUs
  }

  /** Whether there was no fault since that time, and none shortly before it. */
  holdsSince(us: number): boolean {
    this.look()
    return us - Math.max(this.#downUs, this.#nemesis.disturbedUs) >= settleUs
  }
}
