/** Measures from the samples of a run whether the work of lost nodes ran elsewhere, and how soon. */

const allPpm = 1_000_000

export class Recovery {
  /** The smallest share of the instances that ran just before lost nodes returned. */
  beforeRepairPpm: number | undefined
  #longestUs: number | undefined
  #lostAtUs: number | undefined
  #mostUp = 0
  #last = { atUs: 0, up: 0, runningPpm: allPpm }

  /** Undefined while the cluster has not recovered. */
  get longestUs(): number | undefined {
    return this.#lostAtUs === undefined ? this.#longestUs : undefined
  }

  note(atUs: number, up: number, runningPpm: number): void {
    const last = this.#last
    if (up < last.up && runningPpm < allPpm) this.#lostAtUs ??= last.atUs
    if (up > last.up && last.up < this.#mostUp)
      this.beforeRepairPpm = Math.min(last.runningPpm, this.beforeRepairPpm ?? allPpm)
    if (runningPpm === allPpm && this.#lostAtUs !== undefined) {
      this.#longestUs = Math.max(atUs - this.#lostAtUs, this.#longestUs ?? 0)
      this.#lostAtUs = undefined
    }
    this.#mostUp = Math.max(up, this.#mostUp)
    this.#last = { atUs, up, runningPpm }
  }
}
