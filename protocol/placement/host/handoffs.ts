/**
 * Delays planned stops until the task's `handoff` command has succeeded. The instance serves as usual meanwhile.
 *
 * The host sees a scale-down by itself. For a restart it ignores the steward's stop requests, which are repeated, until
 * the command has succeeded. So the stop always rests on a current decision of the steward.
 */

import type { Config } from '../../base/config.ts'
import type { AllocationId, EffectId, Millis } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { type Handoff, handoffMessageMax, handoffTaskOf } from '../../records/job/handoff.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import { madeWayForChange, stopCodeOf } from '../job/stop-reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { StopRequest } from '../state/message.ts'
import type { Step } from '../tasks/step.ts'
import type { AllocationRunner } from './allocation-runner.ts'

export interface HandoffsInit {
  readonly config: Pick<Config, 'waitingRetryMs'>
  readonly context: Pick<PlacementContext, 'stateOf' | 'canPersist'>
  readonly inventory: Pick<Inventory, 'job' | 'allocationsOf'>
}

export interface HandoffResult {
  readonly id: EffectId
  readonly exitCode: number | null
  readonly output: string
}

type Goal = Pick<Handoff, 'action' | 'count'>

interface Progress {
  /** The effect of the command that runs now. */
  running: EffectId | undefined
  nextRunAt: Millis
  /** Until then the steward is taken to want a restart. */
  askedUntil: Millis
  asked?: StopRequest
  /** Until then the last success allows a restart. */
  allowedUntil: Millis
}

const refusedExitCode = 3

export class Handoffs {
  readonly #init: HandoffsInit
  readonly #progress = new SparseMap<AllocationId, Progress>()

  constructor(init: HandoffsInit) {
    this.#init = init
  }

  /**
   * Returns the request to follow now, or undefined if the stop has to wait. An unhealthy instance never waits, because
   * the restart may be what it needs.
   */
  admit(runner: AllocationRunner, request: StopRequest, now: Millis): StopRequest | undefined {
    const { id, healthy, handoff } = runner.body
    if (!healthy || !this.#taskOf(runner)) return request
    const progress = this.#progressOf(id)
    // A user skips the handoff. With any other reason than the steward's, the slot would get its old version back.
    if (stopCodeOf(request) === 'stopped-by-user' && now < progress.askedUntil)
      return progress.asked
    const isAllowed = handoff?.action === 'restart' && now < progress.allowedUntil
    if (isAllowed || !madeWayForChange(request)) return request
    progress.asked = request
    progress.askedUntil = now + this.#twoRequestsMs
    return undefined
  }

  /** Whether the allocation keeps a slot that its job no longer has. */
  delaysRemoval(runner: AllocationRunner): boolean {
    const { handoff } = runner.body
    if (handoff?.action === 'remove' && handoff.state === 'done') return false
    return this.#removalOf(runner) !== undefined
  }

  /** Runs the command if that is due. Returns when to call this again. */
  review(runner: AllocationRunner, step: Step): Millis | undefined {
    const { id, handoff } = runner.body
    const task = this.#taskOf(runner)
    const goal = task && !runner.isStopping ? this.#goalOf(runner, step.now) : undefined
    if (this.#progress.get(id)?.running !== undefined && !runner.isStopping) return undefined
    if (goal === undefined) {
      this.forget(id)
      runner.setHandoff(this.#interruptionOf(runner))
      return undefined
    }
    const progress = this.#progressOf(id)
    if (handoff?.action !== goal.action || handoff.count !== goal.count) {
      runner.setHandoff({ ...goal, state: 'pending' })
      progress.nextRunAt = step.now
    }
    if (step.now < progress.nextRunAt) return progress.nextRunAt
    const message = this.#obstacle(runner.body, goal)
    if (message !== undefined) {
      runner.setHandoff({ ...goal, state: 'pending', message })
      return step.now + this.#init.config.waitingRetryMs
    }
    progress.running = step.issue()
    const args = goal.count === undefined ? [goal.action] : [goal.action, String(goal.count)]
    step.out.push({ type: 'run-handoff', id: progress.running, allocation: id, task: task!, args })
    return undefined
  }

  /** Returns false if the effect was no handoff. */
  onResult(runner: AllocationRunner, result: HandoffResult, now: Millis): boolean {
    const { id, handoff } = runner.body
    const progress = this.#progress.get(id)
    if (progress?.running !== result.id) return false
    const isDone = result.exitCode === 0
    const allowsRestart = isDone && handoff!.action === 'restart'
    progress.running = undefined
    progress.allowedUntil = allowsRestart ? now + this.#twoRequestsMs : 0
    progress.nextRunAt = Math.max(progress.allowedUntil, now + this.#init.config.waitingRetryMs)
    const state = isDone ? 'done' : result.exitCode === refusedExitCode ? 'refused' : 'working'
    runner.setHandoff({ ...handoff!, state, message: shortened(result.output) })
    return true
  }

  forget(id: AllocationId): void {
    this.#progress.delete(id)
  }

  /** The record of an instance that ends during its removal says so, unless a user wanted that. */
  #interruptionOf(runner: AllocationRunner): Handoff | undefined {
    const reason = runner.plannedEnd?.reason
    if (!reason || reason.code === 'stopped-by-user' || reason.code === 'scaled-down')
      return undefined
    const removal = this.#removalOf(runner)
    return removal && { ...removal, state: 'interrupted', message: shortened(reason.message) }
  }

  #goalOf(runner: AllocationRunner, now: Millis): Goal | undefined {
    const { id, handoff } = runner.body
    const removal = this.#removalOf(runner)
    if (removal !== undefined) return removal
    const isCancelling = handoff?.action === 'cancel' && handoff.state !== 'done'
    if (handoff?.action === 'remove' || isCancelling) return { action: 'cancel' }
    return now < (this.#progress.get(id)?.askedUntil ?? 0) ? { action: 'restart' } : undefined
  }

  /** With a count of 0, nobody could take anything over. A restarted instance may have data before it runs. */
  #removalOf(runner: AllocationRunner): Goal | undefined {
    const { job, slot } = runner.body
    if (this.#taskOf(runner) === undefined) return undefined
    const count = this.#init.inventory.job(job)?.count ?? 0
    return count > 0 && slot >= count ? { action: 'remove', count } : undefined
  }

  /** Says why the command cannot run yet. The highest instance goes first, but one that is down may never return. */
  #obstacle(body: AllocationBody, { action }: Goal): string | undefined {
    const { inventory, context } = this.#init
    if (body.state !== 'running') return 'waiting for the instance to start'
    // The next agent would not know that there is something to cancel.
    if (!context.canPersist()) return 'the node cannot write to its disk'
    if (action !== 'remove') return undefined
    const all = inventory.allocationsOf(body.job)
    const highest = all.findLast(
      (each) => !isEnded(each.body.state) && isPresent(context.stateOf(each.member)),
    )
    const slot = highest?.body.slot ?? 0
    return slot > body.slot ? `waiting for instance ${slot}` : undefined
  }

  #taskOf({ spec, body }: AllocationRunner): TaskSpec | undefined {
    return handoffTaskOf(spec ?? this.#init.inventory.job(body.job)?.spec)
  }

  get #twoRequestsMs(): Millis {
    return 2 * this.#init.config.waitingRetryMs
  }

  #progressOf(id: AllocationId): Progress {
    const fresh = { running: undefined, nextRunAt: 0, askedUntil: 0, allowedUntil: 0 }
    if (!this.#progress.has(id)) this.#progress.set(id, fresh)
    return this.#progress.get(id)!
  }
}

function shortened(message: string): string {
  return message.slice(0, handoffMessageMax).toWellFormed()
}
