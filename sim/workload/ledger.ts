/** Records what users were told, for the checkers: which writes were acknowledged, and what should run since. */
import type { AllocationId, JobId } from '../../protocol/base/id.ts'
import type { Command } from '../../protocol/contract/request.ts'

export interface Acknowledged {
  readonly job: JobId
  readonly type: Command['type']
  readonly atUs: number
  readonly copies: number
}

export class Ledger {
  readonly acknowledged: Acknowledged[] = []
  refused = 0
  /** Jobs whose deletion was asked for, whether it was acknowledged or not. */
  readonly deletes = new Set<JobId>()
  /** When each batch is removed at the earliest, in time that includes skips. */
  readonly expiresUs = new Map<JobId, number>()
  /** The acknowledged number of slots of each service. */
  readonly wanted = new Map<JobId, number>()
  readonly #stoppedByHand = new Set<AllocationId>()
  /** When a job was last written, or under `folder/` its quota. */
  readonly #changedUs = new Map<string, number>()

  /** Notes a command that was given, whatever its answer will be. */
  noteGiven(command: Command, nowUs: number): void {
    if (command.type === 'write-together')
      for (const step of command.steps) this.noteGiven(step, nowUs)
    else if (command.type === 'stop-allocation') this.#stoppedByHand.add(command.allocation)
    else if (command.type === 'set-quota') this.#changedUs.set(`${command.folder}/`, nowUs)
    else if (command.type === 'submit-job')
      this.#changedUs.set((command.spec as { id: JobId }).id, nowUs)
    else if ('job' in command) this.#changedUs.set(command.job, nowUs)
  }

  wasStoppedByHand(allocation: AllocationId): boolean {
    return this.#stoppedByHand.has(allocation)
  }

  changedUs(name: string): number {
    return this.#changedUs.get(name) ?? Number.NEGATIVE_INFINITY
  }

  /** Jobs whose submission was acknowledged with at least so many copies, and whose deletion was never asked for. */
  mustExist(copies: number, isKept = (_: Acknowledged): boolean => true): JobId[] {
    const sure = this.acknowledged.filter(
      (each) => each.type === 'submit-job' && each.copies >= copies && isKept(each),
    )
    return [...new Set(sure.map((each) => each.job))].filter((job) => !this.deletes.has(job)).sort()
  }
}
