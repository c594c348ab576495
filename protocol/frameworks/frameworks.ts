/**
 * All that one member does for frameworks. Like the core, it does no IO: the door and the simulator call `look` often,
 * send its events, and write its commands. It reads the core's view, and changes the cluster only as a client would.
 */

import type { Millis } from '../base/id.ts'
import type { Command } from '../contract/request.ts'
import type { ClusterView } from '../contract/view.ts'
import { batchesOf, type Change, commandOf } from './changes.ts'
import { comingExecutors, type Executor, executorName, executorsIn } from './executors.ts'
import { Holder, type StreamEvent } from './holder.ts'
import { comingReservations, freeLots, holdingsOf } from './holdings.ts'
import {
  awaiting,
  dismantling,
  forgetting,
  keeperOf,
  removedSince,
  rewriting,
  sweeping,
} from './keeper.ts'
import { frameworkTimes } from './limits.ts'
import { type Operation, operationName, operationsIn } from './operations.ts'
import { Presence } from './presence.ts'
import {
  type Framework,
  frameworkOf,
  frameworksIn,
  isUsed,
  put,
  type Task,
  tasksIn,
  usedName,
} from './records.ts'
import { Reporter } from './reporter.ts'
import { givingUp, type Reservation, reservationsIn } from './reservations.ts'
import { Rooms, unplaced } from './room.ts'
import { streamAfter } from './streams.ts'

export interface Outcome {
  readonly events: readonly (readonly [Holder, StreamEvent])[]
  /** There are no further ones until `written` is called, which is due when each is answered in any way. */
  readonly commands: readonly Command[]
}

export type Subscription = Omit<Framework, 'stream' | 'registeredAt'> & { readonly stream: string }

export class Frameworks {
  readonly #reporter = new Reporter()
  /** A holder stays after the end of its stream, until what it knows is written. */
  readonly #holders = new Set<Holder>()
  readonly #subscribing = new Set<Holder>()
  readonly #presence: Presence
  #isWriting = false
  #digest = ''
  #frameworks: readonly Framework[] = []
  #removedSince: Millis = 0
  #tasks: readonly Task[] = []
  #tasksOf: ReadonlyMap<string, readonly Task[]> = new Map()
  #executors: readonly Executor[] = []
  #operations: readonly Operation[] = []
  #reservations: readonly Reservation[] = []
  #nodesAt: Millis = 0
  /** The records have changed, or a second has passed. Until then the reporter and the keeper have nothing to do. */
  #hasNews = true
  #sweepAt: Millis

  constructor(view: ClusterView) {
    this.#presence = new Presence(view.time(), isUsed(view))
    this.#sweepAt = view.time() + frameworkTimes.sweepMs
  }

  /** These are the tasks of all frameworks, as of the last look. */
  get tasks(): readonly Task[] {
    return this.#tasks
  }

  get executors(): readonly Executor[] {
    return this.#executors
  }

  /** Whether something may happen within moments, so that looks should be frequent. */
  isBusy({ self }: ClusterView): boolean {
    const isOwn = (task: Task) => task.member === self && task.completedAt === undefined
    return this.#holders.size > 0 || this.#tasks.some(isOwn)
  }

  /** The stream begins, with `hold`, once the command has succeeded. The newest stream wins, so the time has to be known. */
  subscribing(view: ClusterView, asked: Subscription): { holder: Holder; command: Command } {
    const [now, before] = [view.time(), frameworkOf(view, asked.key)]
    const stream = streamAfter(before?.stream, { member: view.self, id: asked.stream }, now)
    const framework = { ...asked, stream, registeredAt: before?.registeredAt ?? now }
    const used = { documents: isUsed(view) ? [] : [put(usedName, {})], steps: [] }
    const holder = new Holder(framework, before !== undefined && before.stream.member !== view.self)
    this.#subscribing.add(holder)
    return { holder, command: commandOf([rewriting(framework), used]) }
  }

  /** This follows each `subscribing`. */
  hold(holder: Holder, isWritten: boolean): void {
    this.#subscribing.delete(holder)
    if (isWritten) this.#holders.add(holder)
  }

  /** Returns the room of all members as it is now. */
  rooms(view: ClusterView): Rooms {
    this.#read(view)
    const written = new Set(this.#tasks.map(({ key }) => key))
    const staged = [...this.#holders].flatMap((holder) => holder.staged)
    const tasks = [...this.#tasks, ...staged.filter(({ key }) => !written.has(key))]
    const nodes = new Map(view.nodes().map((node) => [node.id, node]))
    const executors = [...this.#holders].flatMap((holder) => holder.executors.staged)
    const coming = [
      ...unplaced(view, tasks),
      ...comingExecutors(view, this.#executors, executors),
      ...comingReservations(view, this.#reservations),
    ]
    const on = Map.groupBy(this.#reservations, ({ member }) => member)
    return new Rooms(view, nodes, coming, (id) => freeLots(holdingsOf(view, id, on.get(id) ?? [])))
  }

  look(view: ClusterView): Outcome {
    const now = view.time()
    this.#read(view)
    const kept = [this.#frameworks, this.#tasks, this.#reservations]
    // A task that was given up for a timeout cannot be taken back, so nothing is decided by a time that may be wrong.
    if (!view.isTimeKnown() || kept.every(({ length }) => length === 0))
      return { events: [], commands: [] }
    if (Math.abs(now - this.#nodesAt) >= frameworkTimes.allocationMs) {
      this.#nodesAt = now
      this.#hasNews = true
      this.#presence.look(view.nodes(), now)
    }
    let known: Rooms | undefined
    const rooms = () => (known ??= this.rooms(view))
    const events = [...this.#holders].flatMap((holder) => {
      const tasks = this.#tasksOf.get(holder.framework.key) ?? []
      const more = this.#othersOf(holder.framework)
      const own = holder.look({ view, presence: this.#presence, tasks, rooms, ...more })
      if (own.some(({ type }) => type === 'error')) holder.closedAt = now
      return own.map((event) => [holder, event] as const)
    })
    return { events, commands: this.#isWriting ? [] : this.#commands(view) }
  }

  written(): void {
    this.#isWriting = false
    for (const holder of this.#holders) holder.written()
  }

  #read(view: ClusterView): void {
    if (view.digest() === this.#digest) return
    this.#digest = view.digest()
    this.#hasNews = true
    this.#frameworks = frameworksIn(view)
    this.#removedSince = removedSince(this.#frameworks)
    this.#tasks = tasksIn(view)
    this.#tasksOf = Map.groupBy(this.#tasks, ({ framework }) => framework)
    this.#executors = executorsIn(view)
    this.#operations = operationsIn(view)
    this.#reservations = reservationsIn(view)
  }

  #othersOf({ key }: Framework) {
    const isOwn = ({ framework }: Executor | Operation) => framework === key
    return { executors: this.#executors.filter(isOwn), operations: this.#operations.filter(isOwn) }
  }

  #commands(view: ClusterView): Command[] {
    const held = new Map<string, Change[]>()
    // Two holders of one framework must not write the same task at once. The older one comes first.
    for (const holder of this.#holders) {
      const { key } = holder.framework
      if (!held.get(key)?.length) held.set(key, holder.changes(view, this.#tasksOf.get(key) ?? []))
    }
    const kept = this.#frameworks.flatMap((each) =>
      held.get(each.key)?.length ? held.get(each.key)! : this.#keep(view, each),
    )
    this.#dropHolders(view)
    if (view.time() >= this.#sweepAt && this.#presence.isSure) {
      this.#sweepAt = view.time() + frameworkTimes.sweepMs
      kept.push(...sweeping(view, this.#tasks))
    }
    if (this.#presence.isSure) kept.push(...givingUp(view, this.#reservations))
    const reports = this.#hasNews ? this.#reporter.changes(view, this.#tasks) : []
    this.#hasNews = false
    const commands = [
      ...batchesOf(kept).map((batch) => commandOf(batch)),
      // A report is its member's own word, like an allocation, so it needs no copies.
      ...batchesOf(reports).map((batch) => commandOf(batch, 1)),
    ]
    this.#isWriting = commands.length > 0
    return commands
  }

  #keep(view: ClusterView, framework: Framework): Change[] {
    if (!this.#hasNews || keeperOf(framework, this.#presence) !== view.self) return []
    const { key, stream, removedAt } = framework
    const tasks = this.#tasksOf.get(key) ?? []
    const old = forgetting(view, tasks)
    if (removedAt !== undefined) {
      const { executors, operations } = this.#othersOf(framework)
      const names = [...executors.map(executorName), ...operations.map(operationName)]
      const rest = names.map((name) => ({ documents: [put(name, null)], steps: [] }))
      return [...dismantling(view, framework, tasks, this.#removedSince), ...rest, ...old]
    }
    const holder = [...this.#holders].find((each) => each.framework.stream.id === stream.id)
    const isComing = [...this.#subscribing].some((each) => each.framework.key === key)
    if (isComing || (holder && holder.closedAt === undefined) || !this.#presence.isSure) return old
    return [...awaiting(framework, holder?.closedAt, view.time()), ...old]
  }

  #dropHolders(view: ClusterView): void {
    for (const holder of this.#holders) {
      if (holder.closedAt === undefined) continue
      const { stream, disconnectedAt, removedAt } = frameworkOf(view, holder.framework.key) ?? {}
      const isNoted = stream?.id !== holder.framework.stream.id || disconnectedAt || removedAt
      const isLate = view.time() > holder.closedAt + frameworkTimes.catchUpMs
      if (isNoted && (holder.isWritten || isLate)) this.#holders.delete(holder)
    }
  }
}
