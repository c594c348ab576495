/**
 * Delays planned stops until the task's `handoff` command has succeeded. The instance serves as usual meanwhile.
 *
 * The host sees a scale-down by itself. For a restart it ignores the steward's stop requests, which are repeated, until
 * the command has succeeded. So the stop always rests on a current decision of the steward.
 *
 * A system job has no steward. Its hosts take turns by the handoffs in each other's records.
 */

import type { Config } from '../../base/config.ts'
import type { AllocationId, EffectId, Millis } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type AllocationBody, isComingUp, isEnded } from '../../records/allocation.ts'
import { durationMs } from '../../records/job/duration.ts'
import { type Handoff, handoffMessageMax, handoffTaskOf } from '../../records/job/handoff.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason, ReasonCode } from '../../records/reasons.ts'
import { isCurrent } from '../job/job.ts'
import { madeWayForChange, stopCodeOf } from '../job/stop-reasons.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory } from '../state/inventory.ts'
import type { StopRequest } from '../state/message.ts'
import type { Placed } from '../state/placed.ts'
import type { Step } from '../tasks/step.ts'
import type { OwnVolumes } from '../volumes/own-volumes.ts'
import type { AllocationRunner } from './allocation-runner.ts'
import { drainEndsAt } from './rivals.ts'

export interface HandoffsInit {
  readonly config: Pick<Config, 'waitingRetryMs' | 'placementSettleMs'>
  readonly context: PlacementContext
  readonly inventory: Pick<Inventory, 'job' | 'node' | 'allocationsOf'>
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
  /** Another node had the turn during the current run, so the result may be out of date. */
  isOvertaken?: boolean
}

const refusedExitCode = 3

const plannedSelfStops: readonly ReasonCode[] = [
  'system-job-updated',
  'mesh-changed',
  'node-draining',
  'constraint-unmet',
]

export class Handoffs {
  readonly #init: HandoffsInit
  readonly #volumes: OwnVolumes
  readonly #progress = new SparseMap<AllocationId, Progress>()

  constructor(init: HandoffsInit, volumes: OwnVolumes) {
    this.#volumes = volumes
    this.#init = init
  }

  /**
   * Returns the request to follow now, or undefined if the stop has to wait. An unhealthy instance never waits, because
   * the restart may be what it needs.
   */
  admit(runner: AllocationRunner, request: StopRequest, now: Millis): StopRequest | undefined {
    const { id, healthy } = runner.body
    if (!healthy || !this.#taskOf(runner)) return request
    const progress = this.#progressOf(id)
    // A user skips the handoff. With any other reason than the steward's, the slot would get its old version back.
    if (stopCodeOf(request) === 'stopped-by-user' && now < progress.askedUntil)
      return progress.asked ?? request
    if (!madeWayForChange(request) || this.#askForRestart(runner, now)) return request
    progress.asked = request
    return undefined
  }

  /** The same for a system job, whose host decides the stop. */
  delaysSelfStop(runner: AllocationRunner, { code }: Reason, now: Millis): boolean {
    const { body } = runner
    if (!body.healthy || !this.#taskOf(runner) || !this.#isOfSystemJob(body)) return false
    const isOverdue = now >= (drainEndsAt(this.#init.context) ?? Number.POSITIVE_INFINITY)
    if (isOverdue || !plannedSelfStops.includes(code)) return false
    if (this.#aheadOf(body, now) !== undefined) {
      const progress = this.#progressOf(body.id)
      progress.allowedUntil = 0
      progress.isOvertaken = true
    }
    return !this.#askForRestart(runner, now)
  }

  /** Whether the instance is stopping because its removal has finished, or because a user has skipped it. */
  #isRemoved(runner: AllocationRunner): boolean {
    const reason = runner.plannedEnd?.reason
    if (reason?.code === 'scaled-down') return reason.count !== 0
    return reason?.code === 'stopped-by-user' && this.#removalOf(runner) !== undefined
  }

  /** Whether the allocation keeps a slot that its job no longer has. */
  delaysRemoval(runner: AllocationRunner): boolean {
    const { handoff } = runner.body
    if (handoff?.action === 'remove' && handoff.state === 'done') return false
    return this.#removalOf(runner) !== undefined
  }

  /** Runs the command if that is due. Returns when to call this again. */
  review(runner: AllocationRunner, step: Step): Millis | undefined {
    if (this.#isRemoved(runner)) this.#volumes.noteRemoval(runner.body)
    const task = this.#taskOf(runner)
    const nextAt = this.#advance(runner, task, step)
    if (task && !runner.isStopping) this.#volumes.noteHandoff(runner.body)
    return nextAt
  }

  #advance(runner: AllocationRunner, task: TaskSpec | undefined, step: Step): Millis | undefined {
    const { id, handoff } = runner.body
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
      // Another node of a system job may have asked at the same moment.
      const settleMs = this.#isOfSystemJob(runner.body) ? this.#init.config.placementSettleMs : 0
      progress.nextRunAt = step.now + settleMs
    }
    if (step.now < progress.nextRunAt) return progress.nextRunAt
    const message = this.#obstacle(runner.body, goal, step.now)
    if (message !== undefined) {
      runner.setHandoff({ ...goal, state: 'pending', message })
      return step.now + this.#init.config.waitingRetryMs
    }
    progress.running = step.issue()
    progress.isOvertaken = false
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
    const allowsRestart = isDone && handoff!.action === 'restart' && !progress.isOvertaken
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

  /** Returns true if a recent success allows the restart. */
  #askForRestart({ body }: AllocationRunner, now: Millis): boolean {
    const progress = this.#progressOf(body.id)
    if (body.handoff?.action === 'restart' && now < progress.allowedUntil) return true
    progress.askedUntil = now + this.#twoRequestsMs
    return false
  }

  /** The instance of a system job that has the turn before this one. A turn lasts until the replacement is healthy. */
  #aheadOf(own: AllocationBody, now: Millis): Placed | undefined {
    const { inventory, context } = this.#init
    const job = inventory.job(own.job)!
    const deadlineMs = durationMs(job.spec.update.healthyDeadline)
    return inventory.allocationsOf(job.id).find(({ member, body }) => {
      const isStarting = isCurrent(job, body) && isComingUp(body, deadlineMs, now)
      const isAhead =
        isStarting || body.state === 'stopping' || (body.handoff && member < context.self)
      return isAhead && !isEnded(body.state) && isPresent(context.stateOf(member))
    })
  }

  #isOfSystemJob({ job }: AllocationBody): boolean {
    return this.#init.inventory.job(job)?.spec.type === 'system'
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
    const isCancelling =
      handoff?.action === 'cancel'
        ? handoff.state !== 'done'
        : this.#volumes.isInRemoval(runner.body)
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
  #obstacle(body: AllocationBody, { action }: Goal, now: Millis): string | undefined {
    const { inventory, context } = this.#init
    if (body.state !== 'running') return 'waiting for the instance to start'
    // The next agent would not know that there is something to cancel.
    if (!context.canPersist()) return 'the node cannot write to its disk'
    const ahead = this.#isOfSystemJob(body) && this.#aheadOf(body, now)
    if (ahead) return `waiting for ${inventory.node(ahead.member)?.name ?? ahead.member}`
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
