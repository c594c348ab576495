/** Remembers what is counted already of one task of an allocation. */
import type { TaskStatus } from '../../../protocol/records/allocation.ts'
import type { TaskUse } from '../../tasks/usage/own-usage.ts'

export class CountedTask {
  #restarts: number
  /**
   * What the present process has used. While it is undefined, the use up to the next look is not counted.
   */
  #cpuSeconds: number | undefined

  private constructor(restarts: number, cpuSeconds: number | undefined) {
    this.#restarts = restarts
    this.#cpuSeconds = cpuSeconds
  }

  /** To begin in the place of an allocation that has failed is a restart as well. */
  static begun(isAfterFailure: boolean): CountedTask {
    return new CountedTask(isAfterFailure ? -1 : 0, 0)
  }

  /** An earlier agent has counted what is there now. */
  static found({ restarts }: TaskStatus): CountedTask {
    return new CountedTask(restarts, undefined)
  }

  /** Returns what is new. The reading may be older than the status, and than what another reader has brought. */
  look(
    status: TaskStatus,
    use: TaskUse | undefined,
  ): { readonly restarts: number; readonly cpuSeconds: number } {
    const before = this.#restarts
    if (use !== undefined) this.#restartedUntil(use.task)
    const cpuSeconds = use === undefined ? 0 : this.#read(use)
    this.#restartedUntil(status)
    return { restarts: this.#restarts - before, cpuSeconds }
  }

  #restartedUntil({ restarts }: TaskStatus): void {
    if (restarts <= this.#restarts) return
    this.#restarts = restarts
    this.#cpuSeconds = 0
  }

  #read({ task, stats }: TaskUse): number {
    if (stats === undefined || task.restarts !== this.#restarts) return 0
    const counted = this.#cpuSeconds ?? stats.cpuSeconds
    this.#cpuSeconds = Math.max(counted, stats.cpuSeconds)
    return this.#cpuSeconds - counted
  }
}
