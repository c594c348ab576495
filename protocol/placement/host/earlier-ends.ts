/**
 * An earlier agent may have told the others that an allocation has ended, while the journal says that it runs. That is
 * so if the journal is a backup, or if the disk refused writes. A new record would replace the one that says so, and
 * the work of a batch would be done again. So the others get some time to tell of it, and at least until
 * this node has compared its records with theirs.
 */

import type { AllocationId, Millis } from '../../base/id.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { isLastTry } from '../job/batch.ts'
import { isAlone } from '../state/context.ts'
import type { AllocationRunner } from './allocation-runner.ts'
import type { FoundTasks } from './found-tasks.ts'
import { failedAsLost } from './lost-records.ts'
import type { OwnAllocationsInit } from './own-allocations.ts'
import { type RivalSources, rivalsOf } from './rivals.ts'

type Init = Pick<OwnAllocationsInit, 'config'> & RivalSources

const syncCheckMs = 100

export class EarlierEnds {
  readonly #init: Init
  /** Until when each one waits, in steady time. */
  readonly #awaited = new SparseMap<AllocationId, Millis>()
  /** The batches of the journal that may have run since it was written, and have not run in this life. */
  readonly #doubted = new SparseSet<AllocationId>()

  constructor(init: Init) {
    this.#init = init
  }

  /** Waits for news of a batch if one of its tasks has not started, or has gone without an exit code. */
  onFound({ spec, body }: AllocationRunner, found: FoundTasks, now: Millis): void {
    const { config, context } = this.#init
    if (spec?.type !== 'batch') return
    const mayHaveEnded = body.tasks.some(({ name, state }) => {
      const task = found.get(name)
      if (task?.running || state === 'exited') return false
      return state === 'pending' || (task?.exitCode ?? null) === null
    })
    if (!mayHaveEnded) return
    this.#doubted.add(body.id)
    if (!isAlone(context))
      this.#awaited.set(body.id, context.steadyTime(now) + config.unknownMemberMs)
  }

  /**
   * Whether a newer disk may have used the last try. The record of that try is no help, because a node that starts
   * without its peers replaces it.
   */
  mayHaveUsedLastTry({ spec, body, mayRun }: AllocationRunner): boolean {
    if (mayRun || spec === undefined || !this.#doubted.has(body.id)) return false
    return isLastTry(spec, body) && this.#init.context.disk?.().wasRolledBack === true
  }

  /** To be called when the allocation runs or has ended. */
  forget(id: AllocationId): void {
    this.#doubted.delete(id)
  }

  /** Returns the record of the end if it has come, or else until when it is waited for. `written` is in the journal. */
  of(
    runner: AllocationRunner,
    written: AllocationBody,
    now: Millis,
  ): AllocationBody | Millis | undefined {
    const { body, mayRun } = runner
    const placed = mayRun ? undefined : this.#init.inventory.allocation(body.id)
    // After a refused start, the runner has taken back a try that the journal still has.
    const journaled = hasBegun(written) ? written : body
    const isOwn = placed?.member === this.#init.context.self
    const end = isOwn ? endBy(placed.body, journaled) : undefined
    const steadyUntil = this.#awaited.get(body.id)
    if (steadyUntil !== undefined) {
      const { context } = this.#init
      const { disk = 'current', followsUncheckedLife } = context.disk?.() ?? {}
      // Time alone proves nothing, because the agent may have been stalled.
      const leastMs = disk === 'current' || isAlone(context) ? 0 : syncCheckMs
      const until = now + Math.max(leastMs, steadyUntil - context.steadyTime(now))
      // Whoever has taken the slot over knows of no end, and waits to hear whether the old record is true.
      if (end === undefined && now < until && rivalsOf(body, this.#init).length === 0) return until
      this.#awaited.delete(body.id)
      // The peers' record has not been replaced, so it shows all tries.
      if (disk === 'current' && !followsUncheckedLife) this.forget(body.id)
      // The allocation has to be judged once more before it starts, when its record says that it does not run.
      runner.hold(Math.max(until, now + 1))
    }
    return end
  }
}

/** A try that the journal lacks was lost with the newer disk. It has failed, and counts like any other. */
function endBy(newest: AllocationBody, journaled: AllocationBody): AllocationBody | undefined {
  if (isEnded(newest.state)) return newest
  const isAhead = hasBegun(newest) && (newest.tries ?? 0) > (journaled.tries ?? 0)
  return isAhead ? failedAsLost(newest) : undefined
}

function hasBegun({ tasks }: AllocationBody): boolean {
  return tasks.some(({ state }) => state !== 'pending')
}
