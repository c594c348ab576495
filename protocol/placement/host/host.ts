/**
 * The side of placement that runs things. A host takes slots or declines them, runs the allocations of its own node,
 * stops those that have to end, places system jobs for itself, and forgets what ended long ago. It decides nothing for
 * other members, and no other member decides anything here.
 *
 * Invariant: no task is started before `tasks-observed` has told which tasks run already.
 */

import type { Config } from '../../base/config.ts'
import { Deadlines, earliest } from '../../base/deadline.ts'
import { type AllocationId, type MemberId, type Millis, millisOf } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { isPresent } from '../../base/member-state.ts'
import type { Random } from '../../base/random.ts'
import type { EffectSink } from '../../contract/effect.ts'
import type { Event, TasksObserved } from '../../contract/event.ts'
import { isEnded } from '../../records/allocation.ts'
import { readReason, reasonFields } from '../../records/cause.ts'
import { type Resources, subtract } from '../../records/job/resources.ts'
import { kinds } from '../../records/kinds.ts'
import type { NodeBody } from '../../records/node.ts'
import { missingDocument } from '../job/documents.ts'
import { securityViolation } from '../job/security-level.ts'
import { refusalOfNeighbours } from '../neighbours/host-rules.ts'
import type { Availability } from '../state/availability.ts'
import type { PlacementContext } from '../state/context.ts'
import type { Inventory, InventoryChange } from '../state/inventory.ts'
import type { BeginResponse, PlaceRequest, PlaceResponse, StopRequest } from '../state/message.ts'
import type { Placed } from '../state/placed.ts'
import type { Step } from '../tasks/step.ts'
import { fitsInstead, ineligibility, type OwnState } from './admission.ts'
import { LocalJobs, type LocalJobsInit } from './local-jobs.ts'
import { LostRecords } from './lost-records.ts'
import { Orphans } from './orphans.ts'
import { OwnAllocations, type OwnAllocationsInit } from './own-allocations.ts'
import { type Claimed, OwnAvailability } from './own-availability.ts'
import { PartialJobs } from './partial-jobs.ts'
import { isOutdated, PlaceRequests } from './place-requests.ts'

export interface HostInit
  extends Omit<OwnAllocationsInit, 'hooks'>,
    Claimed,
    Pick<LocalJobsInit, 'permit'> {
  readonly random: Random
  readonly node: NodeBody
}

/**
 * `observing`: the runtimes have not told yet which tasks run. `kept`: the agent is leaving, and the tasks go on for
 * the next one.
 */
type Phase = 'new' | 'observing' | 'working' | 'kept'

/** While the disk refuses writes, it is asked again after this time. */
const storageRetryMs = 1000

export class Host {
  readonly #config: Config
  readonly #context: PlacementContext
  readonly #inventory: Inventory
  readonly #recordOf: HostInit['recordOf']
  readonly #quarantines: HostInit['quarantines']
  readonly allocations: OwnAllocations
  readonly #jobs: LocalJobs
  readonly #placeRequests: PlaceRequests
  readonly #availability: OwnAvailability
  readonly #orphans: Orphans
  readonly #lost: LostRecords
  readonly #partialJobs: PartialJobs
  /** `work` for what a step had no time for, and `storage` while the disk refuses writes. */
  readonly #deadlines = new Deadlines()
  #node: NodeBody
  #phase: Phase = 'new'
  /** By when all tasks have to stop, because the agent is about to end. Undefined while it stays. */
  #leavesAt: Millis | undefined
  /** How many allocations and jobs this step may still look at. */
  #budget: number = limits.allocationsPerStep

  constructor(init: HostInit) {
    const { config, context, inventory, node, recordOf } = init
    this.#config = config
    this.#context = context
    this.#inventory = inventory
    this.#recordOf = recordOf
    this.#quarantines = init.quarantines
    this.#node = node
    this.#availability = new OwnAvailability(context.self, init)
    const ownState = (): OwnState => this.ownState()
    this.allocations = new OwnAllocations({
      ...init,
      hooks: {
        capacity: () => this.#node.capacity,
        leavesAt: () => this.#leavesAt,
        ineligible: (spec, now) => ineligibility(spec, ownState(), now),
        fitsInstead: (spec, body) => fitsInstead(spec, body, ownState()),
        ended: (body, now) => this.#jobs.onEnded(body, now),
      },
    })
    this.#jobs = new LocalJobs({ ...init, allocations: this.allocations, ownState })
    const [{ ended }, { allocations }] = [this.#jobs, this]
    this.#placeRequests = new PlaceRequests({ inventory, allocations, ended, ownState })
    this.#orphans = new Orphans({
      isRunning: (id) => this.allocations.roster.get(id) !== undefined,
      isRecorded: (id) => ended.has(id),
    })
    this.#lost = new LostRecords(this.#orphans)
    this.#partialJobs = new PartialJobs(context)
  }

  start(now: Millis): void {
    this.#phase = 'observing'
    this.#partialJobs.start(now)
    this.allocations.restoreVolumes(now)
    for (const placed of this.#inventory.allocationsOn(this.#context.self))
      this.#restore(placed, now)
    for (const id of this.#inventory.jobIds()) this.#jobs.onJobChanged(id)
  }

  onTasksObserved(observed: TasksObserved, now: Millis, out: EffectSink): void {
    if (this.#phase !== 'observing' && this.#phase !== 'working') return
    const isFirst = this.#phase === 'observing'
    if (isFirst) this.allocations.volumes.reviewAll(now, out)
    this.allocations.reattach(observed, isFirst, now, out)
    this.#phase = 'working'
    for (const task of observed.tasks) this.#orphans.onTaskObserved(task, this.#step(now, out))
    this.#lost.onTasksObserved(observed)
    this.#failLost(now, out)
    this.#settle(now, out)
  }

  onPlaceRequest(request: PlaceRequest, now: Millis, out: EffectSink): PlaceResponse {
    const { allocation, reason } = this.#placeRequests.answer(request, now, out)
    this.#settle(now, out)
    const { job, slot, allocation: requested } = request
    const record =
      allocation && this.#recordOf(kinds.allocation.key(this.#context.self, allocation))
    return {
      type: 'place-response',
      job,
      slot,
      requested,
      allocation,
      ...reasonFields(reason),
      availability: this.availability(now),
      records: record ? [record] : [],
    }
  }

  onStopRequest(request: StopRequest, now: Millis, out: EffectSink): void {
    const runner = this.allocations.roster.get(request.allocation)
    if (isOutdated(request, runner?.body, this.#inventory)) return
    if (runner && this.allocations.claims.defersStop(runner.body, request.winner, now)) return
    const admitted = runner && this.allocations.handoffs.admit(runner, request, now)
    if (runner !== undefined && admitted !== undefined) {
      runner.stop({ state: 'complete', reason: readReason('stop', admitted) }, now)
      if (request.isKill) runner.kill()
    }
    this.allocations.touch(request.allocation)
    this.#settle(now, out)
  }

  onBeginResponse(from: MemberId, response: BeginResponse, now: Millis, out: EffectSink): void {
    this.allocations.onBeginResponse(from, response, now)
    this.#settle(now, out)
  }

  onSystemPermit(now: Millis, out: EffectSink): void {
    this.#jobs.touchSystemJobs()
    this.#settle(now, out)
  }

  onInventoryChanged(change: InventoryChange, now: Millis, out: EffectSink): void {
    if (this.#phase === 'new') return
    for (const id of change.jobs) {
      const before = change.before.jobs.get(id)
      if (before !== undefined) this.allocations.claims.waves.onJobChanged(before, now)
      else this.#partialJobs.onLearned(id)
      this.#jobs.onJobChanged(id)
      this.allocations.touchJob(id)
      this.allocations.volumes.review(id, now, out)
    }
    for (const id of change.allocations) this.#onAllocationChanged(id, now, out)
    if (change.members.includes(this.#context.self)) this.#touchAll()
    else if (change.members.length > 0) this.#lookForSuccessors()
    // This member's own writes come back in the step that made them. That step has used its budget.
    if (this.#isEcho(change)) this.#work(now, out)
    else this.#settle(now, out)
  }

  onMembersChanged(changed: readonly MemberId[], now: Millis, out: EffectSink): void {
    for (const member of changed.filter((each) => each !== this.#context.self))
      for (const { body } of this.#inventory.allocationsOn(member))
        this.allocations.touchSlot(body.job, body.slot)
    // Its own entry changes when this member refutes its death.
    if (changed.includes(this.#context.self)) {
      this.allocations.records.markOld()
      this.allocations.touchAll()
    }
    this.#lookForSuccessors()
    this.#settle(now, out)
  }

  /** An agent that is about to end waits for others only as long as there are any that stay. */
  #lookForSuccessors(): void {
    if (this.#leavesAt !== undefined) this.allocations.touchAll()
  }

  /** Returns true if the event was about this member's tasks. */
  onEvent(event: Event, now: Millis, out: EffectSink): boolean {
    if (!this.allocations.onEvent(event, now) && !this.#isForOrphans(event, now, out)) return false
    if (event.type === 'effect-failed' && event.code === 'not-durable')
      this.#deadlines.setEarliest('storage', now + storageRetryMs)
    this.#settle(now, out)
    return true
  }

  /** The work waits for a deadline, because the inventory may still lack the records of this step. */
  onNodeChanged(node: NodeBody, now: Millis): void {
    this.#node = node
    this.#touchAll()
    if (this.#phase === 'working') this.#deadlines.set('work', now)
  }

  setUsed(used: Resources): void {
    this.#availability.setUsed(used)
  }

  leave(keepTasks: boolean, now: Millis, out: EffectSink): void {
    this.#leavesAt = now + this.#config.handoverMs
    if (keepTasks) {
      this.#phase = 'kept'
      return
    }
    this.allocations.touchAll()
    this.#settle(now, out)
  }

  /** True when the agent may end: nothing of this member runs, or its tasks are left to the next agent. */
  isQuiet(): boolean {
    return this.#phase === 'kept' || (this.#phase === 'working' && !this.allocations.roster.size)
  }

  availability(now: Millis): Availability {
    if (!this.#context.canPersist()) this.#deadlines.setEarliest('storage', now + storageRetryMs)
    const time = now - this.#context.toNow(0)
    return this.#availability.entry(this.#node.capacity, this.allocations.volumes.committed, time)
  }

  deadline(): Millis | undefined {
    if (this.#phase !== 'working') return undefined
    const next = earliest(this.#deadlines.next(), this.allocations.deadline())
    return earliest(next, this.#jobs.deadline(), this.#orphans.deadline())
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    if (this.#phase !== 'working') return
    for (const key of this.#deadlines.due(now)) if (key === 'storage') this.#onStorageDue(now, out)
    this.#jobs.onDeadlines(now)
    this.allocations.onDeadlines(now)
    this.#orphans.onDeadlines(this.#step(now, out))
    this.#settle(now, out)
  }

  #isForOrphans(event: Event, now: Millis, out: EffectSink): boolean {
    if (!this.#orphans.onEvent(event, now, out)) return false
    this.#failLost(now, out)
    if (this.#orphans.isEmpty) this.#touchAll()
    return true
  }

  /**
   * Repeats the requests that the driver may have dropped while the disk refused writes. Repeating them does no harm.
   */
  #onStorageDue(now: Millis, out: EffectSink): void {
    if (!this.#context.canPersist()) {
      this.#deadlines.set('storage', now + storageRetryMs)
      return
    }
    this.allocations.repeatWatches()
    this.allocations.volumes.removals.repeat(out)
    for (const id of this.#jobs.ended.withPorts())
      out.push({ type: 'release-ports', allocation: id })
  }

  /** Looks at the allocations and jobs that were touched, as many as one step may. */
  #settle(now: Millis, out: EffectSink): void {
    this.#budget = limits.allocationsPerStep
    this.#work(now, out)
  }

  #work(now: Millis, out: EffectSink): void {
    if (this.#phase !== 'working') return
    while (this.#budget > 0 && this.#hasWork) {
      this.#budget = this.allocations.work(this.#budget, now, out)
      if (this.#budget === 0 || !this.#jobs.hasWork) continue
      this.#budget -= 1
      this.#jobs.reviewNext(now, out)
    }
    if (this.#hasWork) this.#deadlines.set('work', now)
    this.allocations.records.writeList(now)
  }

  get #hasWork(): boolean {
    return this.allocations.hasWork || this.#jobs.hasWork
  }

  ownState(): OwnState {
    const { self } = this.#context
    const { roster, volumes, addresses } = this.allocations
    return {
      member: self,
      node: this.#node,
      isLeaving: this.#leavesAt !== undefined,
      isDraining: this.#inventory.isDraining(self),
      isCordoned: this.#inventory.isCordoned(self),
      isSettled: this.#phase === 'working' && this.#orphans.isEmpty,
      mayLackRecordsOf: (job, now) => this.#partialJobs.has(job, now),
      canPersist: this.#context.canPersist(),
      lacksRoomFor: (kind) => this.#context.lacksRoomFor?.(kind) ?? false,
      free: subtract(this.#node.capacity, this.#availability.withClaims(volumes.committed)),
      hostPorts: () => roster.hostPorts(),
      reservations: roster.reservations,
      isOnThisMachine: (member) =>
        member !== self &&
        isPresent(this.#context.stateOf(member)) &&
        this.#inventory.node(member)?.host === this.#node.host,
      allocationsOf: (job) => this.#inventory.allocationsOf(job),
      missingDocument: (version) =>
        securityViolation(version, this.#context) ?? missingDocument(version, this.#context),
      quarantineOf: (id, { specHash }, now) => {
        const job = this.#inventory.job(id)
        return job?.specHash === specHash ? this.#quarantines.refusalOfHost(job, now) : undefined
      },
      refusalOfNeighbours: (spec, slot) =>
        refusalOfNeighbours(spec, slot, {
          member: self,
          node: this.#node,
          jobs: this.#inventory,
          runners: () => roster.runners(),
        }),
      volumes,
      addresses,
    }
  }

  #restore(placed: Placed, now: Millis): void {
    const { body, stamp } = placed
    if (!isEnded(body.state)) return this.allocations.restore(placed, now)
    this.#lost.drop(body.id)
    this.allocations.records.restore(body)
    this.#jobs.restoreEnded(body, Math.min(millisOf(stamp), now))
  }

  /** The node has changed or has more room, so each allocation and each system job is looked at again. */
  #touchAll(): void {
    this.allocations.touchAll()
    this.#jobs.touchSystemJobs()
  }

  #isEcho({ jobs, members, allocations }: InventoryChange): boolean {
    const { self } = this.#context
    const isOwn = (id: AllocationId) => (this.#inventory.allocation(id)?.member ?? self) === self
    return jobs.length + members.length === 0 && allocations.every(isOwn)
  }

  #onAllocationChanged(id: AllocationId, now: Millis, out: EffectSink): void {
    const placed = this.#inventory.allocation(id)
    if (placed === undefined && this.allocations.roster.get(id)) this.allocations.touch(id)
    if (placed === undefined) return
    const { job, slot } = placed.body
    if (placed.member !== this.#context.self) return this.allocations.touchSlot(job, slot)
    const hasEnded = isEnded(placed.body.state)
    if (this.allocations.roster.get(id) && hasEnded) this.allocations.touch(id)
    const { records } = this.allocations
    const isObserving = this.#phase === 'observing'
    if (!records.has(id) && (isObserving || hasEnded)) return this.#restore(placed, now)
    if (records.has(id) && (hasEnded || !records.isContradicted(id))) return
    this.#lost.add(placed.body)
    if (!isObserving) this.#failLost(now, out)
  }

  #failLost(now: Millis, out: EffectSink): void {
    for (const body of this.#lost.takeFailed()) {
      this.allocations.records.write(body, out)
      this.#jobs.onEnded(body, now)
    }
    if (this.#phase === 'working')
      this.allocations.volumes.freeUnheld((id) => this.#lost.mayHaveTasks(id))
  }

  #step(now: Millis, out: EffectSink): Step {
    return { now, out, issue: () => this.#context.nextEffectId() }
  }
}
