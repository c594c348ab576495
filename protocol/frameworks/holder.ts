/** The member that holds the stream of a framework: what it sends, and what it makes of the framework's calls. */

import type { MemberId, Millis } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import type { Change } from './changes.ts'
import type { Executor } from './executors.ts'
import { type ExecutorEnd, HeldExecutors } from './held-executors.ts'
import { frameworkLimits, frameworkTimes } from './limits.ts'
import { type Offer, Offers } from './offers.ts'
import { type Operation, type OperationUpdate, OperationUpdates } from './operations.ts'
import type { Presence } from './presence.ts'
import {
  type Framework,
  frameworkName,
  frameworkOf,
  put,
  stored,
  type Task,
  taskName,
} from './records.ts'
import type { Rooms } from './room.ts'
import { isLater, isUnawareOf } from './streams.ts'
import { byMaster, patienceOf, type Update, Updates } from './updates.ts'

export type StreamEvent =
  | Update
  | ExecutorEnd
  | OperationUpdate
  | { readonly type: 'offers'; readonly offers: readonly Offer[] }
  | { readonly type: 'rescind'; readonly offer: string }
  | { readonly type: 'member-lost'; readonly member: MemberId }
  | { readonly type: 'heartbeat' }
  /** This is the last event of its stream. */
  | { readonly type: 'error'; readonly message: string }

export interface Surroundings {
  readonly view: ClusterView
  readonly presence: Presence
  /** These are the written tasks of the framework. */
  readonly tasks: readonly Task[]
  readonly executors: readonly Executor[]
  readonly operations: readonly Operation[]
  rooms(): Rooms
}

interface Asked extends Pick<Task, 'id' | 'kill'> {
  readonly member?: MemberId | undefined
}

/** A contested stream gets only heartbeats. */
type Standing = 'current' | 'contested' | 'replaced' | 'removed'

export class Holder {
  /** This is what the framework's document should say. */
  framework: Framework
  readonly offers: Offers
  readonly executors = new HeldExecutors()
  readonly #operations = new OperationUpdates()
  readonly #updates = new Updates()
  /** These are the tasks by their ids, as of the last look. Of two with one id it is the later. */
  #tasks = new Map<string, Task>()
  /** These are accepted, and their write has not been seen yet. */
  readonly #staged = new Map<string, Task>()
  readonly #asked = new Map<string, Asked>()
  #isAskedForAll = false
  #answersAt: Millis = 0
  #heartbeatAt: Millis = 0
  /** These members were here during this stream, and the framework has not been told of their loss. */
  readonly #met = new Set<MemberId>()
  /** Until this time the holder may lack what an earlier one has written. It is undefined once it has caught up. */
  #behindUntil: Millis | undefined
  #contestedSince: Millis | undefined
  closedAt: Millis | undefined

  constructor(framework: Framework, mayBeBehind: boolean) {
    this.framework = framework
    this.offers = new Offers(framework.stream.id)
    if (mayBeBehind) this.#behindUntil = framework.stream.since + frameworkTimes.catchUpMs
  }

  get staged(): Task[] {
    return [...this.#staged.values()]
  }

  /** Whether all that the framework has said of its tasks is written. */
  get isWritten(): boolean {
    return this.#updates.isWritten
  }

  /** Returns the task with this id, unless it has completed. */
  task(id: string): Task | undefined {
    const task = this.#staged.get(id) ?? this.#tasks.get(id)
    return task && !this.#updates.isCompleted(task) ? task : undefined
  }

  get liveTasks(): Task[] {
    const written = [...this.#tasks.values()].filter(({ id }) => !this.#staged.has(id))
    return [...written, ...this.staged].filter(({ completedAt }) => completedAt === undefined)
  }

  /** From now on the task takes its id and its room, and can be killed. */
  stage(task: Task): void {
    this.#staged.set(task.id, task)
  }

  /** The task will not be written. */
  unstage({ id }: Task): void {
    this.#staged.delete(id)
  }

  isKilled(task: Task): boolean {
    return this.#updates.isKilled(task)
  }

  acknowledge(view: ClusterView, id: string, uuid: string): void {
    const known = this.#tasks.get(id)
    const task = known && stored<Task>(view, taskName(known))
    if (task && task.completedAt === undefined) this.#updates.acknowledge(view, task, uuid)
  }

  /** Mesos answers the kill of a task that it does not know as it answers a reconciliation. */
  kill(asked: Asked, kill: NonNullable<Task['kill']>): void {
    const task = this.task(asked.id)
    if (task !== undefined) this.#updates.kill(task, kill)
    else if (this.#asked.size < frameworkLimits.tasksPerFramework)
      this.#asked.set(asked.id, { ...asked, kill })
  }

  /** Without any, all tasks are meant that have not completed. */
  reconcile(tasks: readonly Asked[]): void {
    if (tasks.length === 0) this.#isAskedForAll = true
    for (const asked of tasks)
      if (this.#asked.size < frameworkLimits.tasksPerFramework && !this.#asked.has(asked.id))
        this.#asked.set(asked.id, asked)
  }

  /** Call `written` when all of the result is answered. */
  changes(view: ClusterView, tasks: readonly Task[]): Change[] {
    const live = tasks.filter(({ completedAt }) => completedAt === undefined)
    const changes = this.#updates.changes(view, live)
    const written = frameworkOf(view, this.framework.key)
    if (
      this.closedAt !== undefined ||
      written === undefined ||
      this.#standingIn(written) !== 'current'
    )
      return changes
    changes.push(...this.executors.changes(), ...this.#operations.changes)
    // Somebody has written of an earlier stream, or has taken this one for dead.
    if (written.stream.id !== this.framework.stream.id || written.disconnectedAt !== undefined)
      changes.push({ documents: [put(frameworkName(written.key), this.framework)], steps: [] })
    return changes
  }

  written(): void {
    this.#updates.written()
  }

  look(around: Surroundings): StreamEvent[] {
    const { view, presence, tasks } = around
    const now = view.time()
    this.#learn(tasks)
    if (this.closedAt !== undefined) return []
    const written = frameworkOf(view, this.framework.key)
    if (written !== undefined) this.#overtake(written, now)
    const standing = written === undefined ? 'current' : this.#standingIn(written)
    const message = this.#endOf(standing, now)
    if (message !== undefined) return [{ type: 'error', message }]
    const events: StreamEvent[] = []
    if (now >= this.#heartbeatAt) {
      this.#heartbeatAt = now + frameworkTimes.heartbeatMs
      events.push({ type: 'heartbeat' })
    }
    if (standing === 'contested' || !this.#hasCaughtUp(view)) return events
    const live = [...tasks.filter(({ completedAt }) => completedAt === undefined), ...this.staged]
    // A holder that has just met the others again may not have heard yet that it is replaced.
    for (const task of presence.isSure ? tasks : [])
      if (task.completedAt === undefined && this.#tasks.get(task.id) !== task)
        this.#updates.dismiss(task, now)
    events.push(
      ...this.#updates.look(view, this.framework, live, presence),
      ...this.#answers(view, presence),
    )
    events.push(...this.executors.look(view, around.executors))
    events.push(...this.#operations.look(view, around.operations))
    if (!this.offers.isDue(now)) return events
    const { rescinded, made } = this.offers.look(this.framework, around.rooms(), now)
    for (const { id } of rescinded) events.push({ type: 'rescind', offer: id })
    const offers = made.map((offer) => {
      return { ...offer, executors: this.executors.on(view, offer.member).map(({ id }) => id) }
    })
    if (offers.length > 0) events.push({ type: 'offers', offers })
    return [...events, ...this.#losses(presence)]
  }

  #learn(tasks: readonly Task[]): void {
    this.#tasks = new Map()
    for (const task of tasks) {
      if (this.#staged.get(task.id)?.key === task.key) this.#staged.delete(task.id)
      const other = this.#tasks.get(task.id)
      if (other === undefined || this.#supersedes(task, other)) this.#tasks.set(task.id, task)
    }
  }

  /** Schedulers on both sides of a partition can launch the same id. Then the task of this stream counts. */
  #supersedes(task: Task, other: Task): boolean {
    const [end, otherEnd] = [task.completedAt ?? Infinity, other.completedAt ?? Infinity]
    if (end !== otherEnd) return end > otherEnd
    const isOwn = ({ stream }: Task) => Number(stream === this.framework.stream.id)
    return (isOwn(task) - isOwn(other) || task.launchedAt - other.launchedAt) > 0
  }

  /**
   * A stream that seems to begin in the future was there before this one, and this member's clock is behind. It has
   * heard of that stream only after its own subscription.
   */
  #overtake({ stream }: Framework, now: Millis): void {
    const own = this.framework.stream
    const isNew = now < own.since + frameworkTimes.catchUpMs && own.since <= now
    if (isNew && stream.id !== own.id && stream.since > now + frameworkTimes.catchUpMs)
      this.framework = { ...this.framework, stream: { ...own, since: stream.since + 1 } }
  }

  /**
   * The time alone cannot order two streams that began without knowing of each other, because a clock may be wrong. So
   * the later one displaces this one only while it is open. If it was wrongly taken for dead, it writes itself back.
   */
  #standingIn({ removedAt, disconnectedAt, stream }: Framework): Standing {
    if (removedAt !== undefined) return 'removed'
    const own = this.framework.stream
    if (!isLater(stream, own)) return 'current'
    if (!isUnawareOf(stream, own)) return 'replaced'
    return disconnectedAt === undefined ? 'contested' : 'current'
  }

  /** A contest is lost once the other stream's keeper has had time to record an end, and has recorded none. */
  #endOf(standing: Standing, now: Millis): string | undefined {
    this.#contestedSince = standing === 'contested' ? (this.#contestedSince ?? now) : undefined
    if (standing === 'removed') return 'Framework has been removed'
    const isLost = now >= (this.#contestedSince ?? Infinity) + frameworkTimes.contestMs
    return standing === 'replaced' || isLost ? 'Framework failed over' : undefined
  }

  #hasCaughtUp(view: ClusterView): boolean {
    if (this.#behindUntil === undefined) return true
    const now = view.time()
    if (now < this.#behindUntil && view.apartMs() >= now - this.framework.stream.since) return false
    this.#behindUntil = undefined
    return true
  }

  #answers(view: ClusterView, { isSure }: Presence): Update[] {
    const now = view.time()
    if (now < this.#answersAt) return []
    if (this.#isAskedForAll)
      for (const { id } of this.liveTasks) if (!this.#asked.has(id)) this.#asked.set(id, { id })
    this.#isAskedForAll = false
    const asked = [...this.#asked.values()].slice(0, frameworkLimits.updatesPerLook)
    if (asked.length > 0) this.#answersAt = now + frameworkTimes.reconcileMs
    return asked.flatMap((each) => {
      this.#asked.delete(each.id)
      if (isSure || this.#staged.has(each.id) || this.#tasks.has(each.id))
        return this.#answer(view, each) ?? []
      // The task may run beyond a partition, so the question waits.
      this.#asked.set(each.id, each)
      return []
    })
  }

  #answer(view: ClusterView, asked: Asked): Update | undefined {
    const { id, member, kill } = asked
    // The task was not known when it was killed, because this holder was behind.
    if (kill && this.task(id)) return void this.kill(asked, kill)
    const task = this.#staged.get(id) ?? this.#tasks.get(id)
    const told = { ...byMaster(view.time()), reason: 'REASON_RECONCILIATION' }
    if (task === undefined) {
      const isHere = member !== undefined && view.memberState(member) === 'alive'
      const state = isHere ? 'TASK_GONE' : 'TASK_UNKNOWN'
      const message = `Reconciliation: Task is unknown${isHere ? ' to the agent' : ''}`
      return { type: 'update', task: { id, member }, status: { state, ...told, message } }
    }
    const { state, healthy } = this.#updates.standing(view, task)
    const message = 'Reconciliation: Latest task state'
    return { type: 'update', task, status: { state, healthy, ...told, message } }
  }

  #losses(presence: Presence): StreamEvent[] {
    for (const { id, state } of presence.nodes.values()) if (state === 'alive') this.#met.add(id)
    if (!presence.isSure) return []
    const patienceMs = patienceOf(this.framework)
    const lost = [...this.#met].filter((member) => (presence.awayMs(member) ?? -1) >= patienceMs)
    for (const member of lost) this.#met.delete(member)
    return lost.map((member) => ({ type: 'member-lost', member }))
  }
}
