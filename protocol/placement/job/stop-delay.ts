/**
 * How long the tasks of an allocation go on once it is to stop. Clients find it by its services until they have heard
 * of the end, so its record says first that it stops, and the stop signals follow `stopDelay` later.
 */
import type { Millis } from '../../base/id.ts'
import type { JobSpec } from '../../records/job/job.ts'
import { stopDelayDefaultMs, stopDelayMs, type TaskSpec } from '../../records/job/task.ts'

export class StopDelay {
  #hasService = false
  #since: Millis | undefined

  /** Whether clients may have found the allocation by a service, of this version of the job or of another. */
  get hasService(): boolean {
    return this.#hasService
  }

  /** Whether it stops in good order, while clients of its services may have requests open. */
  get mayHaveClients(): boolean {
    return this.#hasService && this.#since !== undefined
  }

  noteServices({ services }: Pick<JobSpec, 'services'>): void {
    if (services.length > 0) this.#hasService = true
  }

  /** The allocation stops since then. If this is not called, nobody has to hear of the end before the tasks do. */
  begin(since: Millis): void {
    this.#since = since
  }

  /**
   * What is left of the task's delay. After a restart of the agent, or a failure of the disk, others may have heard of
   * the end only now. So they get the usual time again, but never the whole of a long delay. A sidecar goes on
   * until the main tasks have ended, and the delay is over by then.
   */
  leftMs(task: TaskSpec | undefined, now: Millis): Millis {
    if (this.#since === undefined) return 0
    const fullMs = stopDelayMs(task, this.#hasService)
    const leastMs = task?.role === 'sidecar' ? 0 : stopDelayDefaultMs
    return Math.min(fullMs, Math.max(this.#since + fullMs - now, leastMs))
  }
}
