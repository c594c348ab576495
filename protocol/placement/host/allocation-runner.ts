/**
 * Runs one allocation of this member: reserves its ports, lets its tasks go on, and ends it. Everything that happens is
 * first noted in the state. Then `advance` asks for whatever the state lacks.
 *
 * An allocation goes on until it has a planned end. It ends when it is certain that none of its tasks runs, and not
 * before, because its resources count as taken until then. That is what keeps a node within its capacity.
 */

import { earliest } from '../../base/deadline.ts'
import {
  type AllocationId,
  type EffectId,
  type Millis,
  millisOf,
  type Stamp,
} from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { isSameContent, type Value } from '../../base/value.ts'
import type { GivenValues } from '../../contract/effect.ts'
import type { EffectFailed, ObservedTask } from '../../contract/event.ts'
import { type AllocationBody, isEnded } from '../../records/allocation.ts'
import { withReason } from '../../records/cause.ts'
import type { Handoff } from '../../records/job/handoff.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { Reservation } from '../../records/job/reservation.ts'
import { add, subtract } from '../../records/job/resources.ts'
import type { TaskSpec } from '../../records/job/task.ts'
import type { Reason } from '../../records/reasons.ts'
import type { LeaseVoters } from '../../records/voters.ts'
import { StopDelay } from '../job/stop-delay.ts'
import { haveVanished, isOnTrial, withNodeLoss } from '../quarantine/losses.ts'
import type { Conversion } from '../strict/leases.ts'
import type { Examined } from '../tasks/conditions.ts'
import type { CheckReport } from '../tasks/health.ts'
import { type PlannedEnd, plannedEndOf } from '../tasks/planned-end.ts'
import type { RunStep, Step } from '../tasks/step.ts'
import { notDurableRetryMs } from '../tasks/task-answers.ts'
import { type Owner, TaskGroup } from '../tasks/task-group.ts'
import type { Ended, Kind } from '../tasks/task-state.ts'
import type { FoundTasks } from './found-tasks.ts'
import { recordLost } from './lost-records.ts'
import { PortReservation, wantedPorts } from './port-reservation.ts'
import { notInTime, Proof, type SteadyClock } from './proof.ts'

/** What the allocation was started for. `spec` is undefined if that is not known any more. */
interface Version {
  readonly spec: JobSpec | undefined
  readonly given: GivenValues
}

const workIsDone: PlannedEnd = { state: 'complete', reason: null }

export class AllocationRunner implements Owner {
  #spec: JobSpec | undefined
  #body: AllocationBody
  readonly #tasks: TaskGroup
  readonly #ports: PortReservation
  #plannedEnd: PlannedEnd | undefined
  #wasUp: boolean
  #isReviving = false
  readonly #proof: Proof
  readonly #stopDelay = new StopDelay()
  readonly given: GivenValues
  readonly #clock: SteadyClock
  /** No task is started before this steady time, and why that is. A corrected clock must not end the wait. */
  #steadyHeldUntil: Millis = Number.NEGATIVE_INFINITY
  #heldBecause: Reason | null = null

  /** `writtenAt` is the time of the record that an earlier agent has left. */
  constructor(
    body: AllocationBody,
    { spec, given }: Version,
    clock: SteadyClock,
    now: Millis,
    writtenAt = now,
  ) {
    this.#spec = spec
    this.#clock = clock
    this.given = given
    this.#body = body
    this.#tasks = new TaskGroup(this)
    this.#ports = new PortReservation(body.id)
    this.#wasUp = body.state === 'running'
    this.#proof = new Proof(body, clock, now)
    if (spec !== undefined) this.#stopDelay.noteServices(spec)
    if (body.state === 'stopping') this.stop(plannedEndOf(body), writtenAt)
  }

  /** What the allocation's record should say. It is another object whenever something has changed. */
  get body(): AllocationBody {
    return this.#body
  }

  get spec(): JobSpec | undefined {
    return this.#spec
  }

  get hasEnded(): boolean {
    return isEnded(this.#body.state)
  }

  get plannedEnd(): PlannedEnd | undefined {
    return this.#plannedEnd
  }

  get isStopping(): boolean {
    return this.#plannedEnd !== undefined
  }

  get hasProved(): boolean {
    return this.#proof.hasProved
  }

  /** True while a runtime has not said yet which of the tasks run. */
  get isUnobserved(): boolean {
    return this.#tasks.isUnobserved
  }

  /** Starts no task before `until`. Another member may have the same slot, and needs time to tell us. */
  hold(until: Millis, because: Reason | null = null): void {
    this.#steadyHeldUntil = this.#clock.steadyTime(until)
    this.#heldBecause = because
  }

  get #heldUntil(): Millis {
    return this.#steadyHeldUntil - this.#clock.steadyTime(0)
  }

  /** From now on its record says that it needs a lease, and from which voters. */
  needLease(voters: LeaseVoters | undefined, { convertedFrom, rulesOut }: Conversion): void {
    if (!this.#body.isStrict) this.#change({ isStrict: true })
    if (convertedFrom !== undefined && convertedFrom !== this.#body.convertedFrom)
      this.#change({ convertedFrom })
    if (rulesOut !== this.#body.rulesOut) {
      const { rulesOut: _, ...body } = this.#body
      this.#body = rulesOut === undefined ? body : { ...body, rulesOut }
    }
    if (voters !== undefined && voters !== this.#body.voters) this.#change({ voters })
  }

  /** Like `hold`, but an earlier hold that lasts longer stays. */
  holdAtLeast(until: Millis, because: Reason): void {
    this.hold(Math.max(until, this.#heldUntil), because)
  }

  /** Whether some of its tasks may run. */
  get mayRun(): boolean {
    return this.#tasks.mayRun
  }

  /** True if clients may have found the allocation by a service. */
  get hasService(): boolean {
    return this.#stopDelay.hasService
  }

  stopDelayMs(task: TaskSpec | undefined, now: Millis): Millis {
    return this.#stopDelay.leftMs(task, now)
  }

  get mayHaveClients(): boolean {
    return this.#stopDelay.mayHaveClients
  }

  /** Takes over an edit of the job. Only its services concern an allocation of another version. */
  useSpec(spec: JobSpec, isCurrent: boolean): void {
    if (isCurrent && spec !== this.#spec) {
      this.#spec = spec
      this.#tasks.useImages(spec)
    }
    this.#stopDelay.noteServices(spec)
  }

  /**
   * Plans the end of the allocation. The first plan stays: an allocation that is failing does not complete because
   * somebody asks for a stop, too. A batch that is stopped has failed, since `complete` would say that its work is
   * done.
   */
  stop(end: PlannedEnd, now: Millis): void {
    if (this.isStopping || this.hasEnded) return
    this.#plannedEnd = { ...end, state: this.#isBatch ? 'failed' : end.state }
    const isFailure = end.state === 'failed'
    if (!isFailure && this.#body.runningSince !== null) this.#stopDelay.begin(now)
  }

  /** The allocation has to be stopping. */
  kill(): void {
    this.#tasks.kill()
  }

  /** Stops it to make room for a slot of another job. */
  preempt(preemptedFor: { job: string; slot: number }, reason: Reason, now: Millis): void {
    if (this.isStopping || this.hasEnded) return
    this.stop({ state: 'complete', reason }, now)
    this.#change({ preemptedFor })
  }

  /** Fails a batch with a try that the journal lacks. */
  loseTry(now: Millis): void {
    if (this.isStopping || this.hasEnded) return
    this.#countTries(1)
    this.stop({ state: 'failed', reason: recordLost }, now)
  }

  /** It keeps only this much for other jobs from now on. */
  keep(reservation: Reservation): void {
    const own = subtract(this.#body.resources, this.#body.reservation!)
    this.#change({ reservation, resources: add(own, reservation) })
  }

  setHandoff(handoff: Handoff | undefined): void {
    if (isSameContent((handoff ?? null) as Value, (this.#body.handoff ?? null) as Value)) return
    const { handoff: _, ...body } = this.#body
    this.#body = handoff === undefined ? body : { ...body, handoff }
  }

  /** The driver may have dropped requests to watch the checks, while the disk refused writes. */
  repeatWatches(): void {
    this.#tasks.repeatWatches()
  }

  /** Goes on with the tasks that an earlier agent has left running. */
  reattach(found: FoundTasks, unanswered: readonly Kind[], { now, out }: Step): void {
    this.#tasks.reattach(found, unanswered, now)
    const running = [...found.values()].find((task) => task.running)
    if (running !== undefined || this.isUnobserved) {
      this.#ports.hold()
      this.#learnPorts(running?.ports ?? {})
    } else if (Object.keys(this.#body.ports).length > 0) this.#ports.startOver(out)
    if (this.#body.state === 'pending' && running !== undefined) this.#change({ state: 'starting' })
  }

  /**
   * To be called after `reattach`. Notes that the machine went down while the allocation was unproven, and returns
   * true then.
   */
  noteNodeLoss(found: FoundTasks, stampNow: () => Stamp): boolean {
    if (this.isUnobserved || !haveVanished(this.#body, found)) return false
    const stamp = stampNow()
    if (!isOnTrial(this.#body, millisOf(stamp))) return false
    this.#change({ nodeLosses: withNodeLoss(this.#body, stamp), tasks: this.#tasks.statuses })
    return true
  }

  noteEarlierLoss(followsLoss: AllocationId | undefined): void {
    if (followsLoss !== undefined && followsLoss !== this.#body.followsLoss)
      this.#change({ followsLoss })
  }

  /** To be called when the agent is back. Others may have replaced a service whose tasks are down. */
  noteReturn(): void {
    if (this.#spec?.type === 'service' && !this.isUnobserved && !this.#hasMainTask)
      this.#isReviving = true
  }

  /** To be called after `advance`. The stamp is taken at the start, because a wrong clock is corrected by then. */
  noteRevival(stampNow: () => Stamp | undefined): void {
    if (!this.#isReviving || !this.mayRun) return
    this.#isReviving = false
    const revivedStamp = stampNow()
    if (revivedStamp !== undefined) this.#change({ revivedStamp })
  }

  get isReviving(): boolean {
    return this.#isReviving
  }

  /** A task was stopped for a new image, so it is down although it has not died. */
  get isChangingImage(): boolean {
    return this.#tasks.statuses.some(
      ({ state, cause }) => state === 'backing-off' && cause?.code === 'image-changed',
    )
  }

  get #hasMainTask(): boolean {
    return this.#tasks.statuses.some(
      ({ role = 'main', state }) =>
        role === 'main' && (state === 'running' || state === 'starting'),
    )
  }

  /** An earlier agent has told the others of this end, but not its own disk. No task may run. */
  endAs(body: AllocationBody, out: Step['out']): void {
    this.#ports.release(out)
    this.#body = body
  }

  onPortsReserved(id: EffectId, ports: AllocationBody['ports']): void {
    if (!this.#ports.isAnsweredBy(id)) return
    this.#ports.hold()
    this.#learnPorts(ports)
  }

  onTaskStarted(id: EffectId, found: Pick<ObservedTask, 'pid' | 'containerId'>, now: Millis): void {
    this.#tasks.onStarted(id, found, now)
  }

  onTaskStopped(id: EffectId, exitCode: number | null, now: Millis): void {
    this.#tasks.onStopped(id, exitCode, now)
  }

  onTaskExited(task: string, end: Ended, now: Millis): void {
    this.#tasks.onExited(task, end, now)
  }

  onCheckReported(task: string, check: number, report: CheckReport): void {
    this.#tasks.onCheckReported(task, check, report)
  }

  onTaskExamined(examined: Examined): void {
    this.#tasks.onExamined(examined)
  }

  onEffectFailed(event: EffectFailed, now: Millis): void {
    if (this.#ports.isAnsweredBy(event.id)) this.#onPortsRefused(event, now)
    else this.#countTries(-this.#tasks.onEffectFailed(event, now))
  }

  /** Asks for whatever the state lacks. */
  advance(step: RunStep): void {
    if (this.hasEnded) return
    if (!this.isStopping && this.#proof.isLate(this.#spec, step.now))
      this.stop({ state: 'failed', reason: notInTime(this.#body) }, step.now)
    if (!this.isStopping) this.#goOn(step)
    if (this.#plannedEnd !== undefined) this.#windDown(this.#plannedEnd, step)
    this.#describe(step.now)
  }

  /** When `advance` has something to do, if nothing happens before. */
  deadline(now: Millis): Millis | undefined {
    if (this.hasEnded) return undefined
    if (this.isStopping) return earliest(...this.#tasks.moments())
    const proofAt = this.#proof.deadline(this.#spec, now)
    const heldUntil = now < this.#heldUntil ? this.#heldUntil : undefined
    // Until then `advance` does nothing else, so an earlier deadline would stay due.
    if (heldUntil !== undefined && this.#body.state === 'pending')
      return earliest(heldUntil, proofAt)
    if (this.#ports.isWaiting) return earliest(this.#ports.retryAt, proofAt)
    const moments = this.#tasks.moments()
    return earliest(proofAt, heldUntil, ...moments.map((at) => Math.max(at, heldUntil ?? at)))
  }

  #goOn(step: RunStep): void {
    const isNew = this.#body.state === 'pending'
    if (isNew && step.now < this.#heldUntil) return this.#wait(this.#heldBecause)
    if (!this.#reservePorts(step)) return
    if (isNew) this.#change({ state: 'starting' })
    const tries = this.#tasks.goOn(step, this.#heldUntil)
    const { missing, failure } = this.#tasks
    const isHeld = step.now < this.#heldUntil && !this.mayRun
    this.#wait(missing ?? (isHeld ? this.#heldBecause : null))
    this.#countTries(tries)
    if (failure !== null) return this.stop({ state: 'failed', reason: failure }, step.now)
    if (this.#tasks.isDone) this.#plannedEnd = workIsDone
    else this.#noteUp(step.now)
  }

  #wait(because: Reason | null): void {
    if ((because?.message ?? null) !== this.#body.reason) this.#explain(because)
  }

  /** Returns true when the tasks may start. */
  #reservePorts(step: Step): boolean {
    return this.#ports.isHeld || this.#ports.reserve(wantedPorts(this.#spec, this.#body), step)
  }

  #windDown(planned: PlannedEnd, step: RunStep): void {
    const end = this.#isBatch && this.#tasks.isDone ? workIsDone : planned
    // A runtime that has not told what it runs would answer a stop as if the task had ended.
    if (!(this.#body.isStrict && this.isUnobserved)) this.#tasks.windDown(end, step)
    if (this.#tasks.isOver && !this.#ports.isRequested) this.#end(end, step)
    else if (this.#body.state !== 'stopping') {
      this.#change({ state: 'stopping' })
      this.#explain(end.reason)
    }
  }

  #end({ state, reason }: PlannedEnd, { out }: Step): void {
    invariant(
      !this.#tasks.mayRun,
      'an allocation gave back its resources while a task of it may run',
    )
    this.#tasks.unwatch(out)
    this.#ports.release(out)
    const { preemptedFor, tries = 0, tasks } = this.#body
    const hasBegun = tries > 0 && tasks.some(({ startedAt }) => startedAt !== null)
    if (preemptedFor && hasBegun && state === 'failed') this.#countTries(-1)
    this.#change({ state, healthy: false })
    this.#explain(reason)
  }

  #noteUp(now: Millis): void {
    const { isUp } = this.#tasks
    if (isUp && !this.#wasUp) this.#change({ state: 'running', runningSince: now })
    this.#wasUp = isUp
  }

  #isHealthy(): boolean {
    return this.#body.state === 'running' && !this.isStopping && this.#tasks.isHealthy
  }

  #countTries(begun: number): void {
    if (this.#isBatch && begun !== 0) this.#change({ tries: (this.#body.tries ?? 0) + begun })
  }

  #onPortsRefused({ code, detail }: EffectFailed, now: Millis): void {
    const isPutOff = code === 'not-durable'
    this.#ports.refuse(isPutOff ? now + notDurableRetryMs : null)
    if (isPutOff) return
    this.stop({ state: 'failed', reason: { code: 'port-taken', message: `ports: ${detail}` } }, now)
  }

  get #isBatch(): boolean {
    return this.#spec?.type === 'batch'
  }

  /** Brings the body up to date with the tasks. It stays the same object where nothing differs. */
  #describe(now: Millis): void {
    const healthy = this.#isHealthy()
    const proven = this.#proof.isProven(healthy, this.#spec, now)
    if (healthy !== this.#body.healthy)
      this.#change(healthy ? { healthy } : { healthy, wasHealthy: true })
    const isStandby = this.#tasks.isStandby
    if (isStandby !== (this.#body.isStandby ?? false)) this.#change({ isStandby })
    if (this.#body.proven && (this.isStopping || !proven)) this.#change({ wasProven: true })
    if (!this.#isBatch && proven !== this.#body.proven) this.#change({ proven })
    if (!this.#isBatch && proven && this.#body.nodeLosses !== undefined) {
      const { nodeLosses: _, ...cleared } = this.#body
      this.#body = cleared
    }
    const tasks = this.#tasks.statuses
    if (tasks !== this.#body.tasks) this.#change({ tasks })
  }

  #learnPorts(ports: AllocationBody['ports']): void {
    const held = this.#body.ports
    const isNews = Object.entries(ports).some(([name, port]) => held[name] !== port)
    if (isNews) this.#change({ ports: { ...held, ...ports } })
  }

  #explain(reason: Reason | null): void {
    this.#body = withReason(this.#body, reason)
  }

  #change(change: Partial<AllocationBody>): void {
    this.#body = { ...this.#body, ...change }
  }
}
