/**
 * Tells how much CPU a task takes now, from the CPU time that it has taken since it started. Several readers may ask at
 * any time, so the interval begins with a reading that is at least some seconds old, and not with the last one.
 */

interface Reading {
  /** Monotonic time. */
  readonly atMs: number
  readonly cpuSeconds: number
}

/** CPU time is counted in steps of up to 10 ms, which are 0.2 % of this. */
const intervalMinMs = 5000

export class CpuMeter {
  #newer: Reading
  #older: Reading

  /** `livedMs` is for how long the task has run. Its first interval begins with its start. */
  constructor(livedMs: number, now = performance.now()) {
    this.#newer = { atMs: now - Math.max(0, livedMs), cpuSeconds: 0 }
    this.#older = this.#newer
  }

  /** Returns millicores over the last interval. */
  read(cpuSeconds: number, now = performance.now()): number {
    if (now - this.#newer.atMs >= intervalMinMs) {
      this.#older = this.#newer
      this.#newer = { atMs: now, cpuSeconds }
    }
    const elapsedMs = Math.max(1, now - this.#older.atMs)
    const usedMs = Math.max(0, cpuSeconds - this.#older.cpuSeconds) * 1000
    return Math.round((usedMs / elapsedMs) * 1000)
  }
}
