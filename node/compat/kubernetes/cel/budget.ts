/**
 * Bounds the work that users' expressions and patterns cause. Work is counted and not timed, so every agent gives the
 * same answer. A unit is about 50 ns.
 */

/** One expression or one match runs without a pause, so this bounds how long it blocks the event loop. */
const stepUnits = 1_000_000
const requestUnits = 20_000_000

export class OverBudget extends Error {}

export class Budget {
  #left = requestUnits
  #leftOfStep = stepUnits
  /** CEL goes on after some errors, and making a new one for each item of a list would take long. */
  #exceeded: OverBudget | undefined

  /** Runs work that has no pause in it. Throws OverBudget, also if the work has caught that. */
  step<T>(work: () => T): T {
    this.#leftOfStep = stepUnits
    this.#exceeded = undefined
    const result = work()
    this.charge(0)
    return result
  }

  charge(units: number): void {
    this.#left -= units
    this.#leftOfStep -= units
    if (this.#exceeded === undefined && this.#left >= 0 && this.#leftOfStep >= 0) return
    this.#exceeded ??= new OverBudget(
      'the checks exceed their cost budget: simplify the rule or pattern, or make the object smaller',
    )
    throw this.#exceeded
  }
}
