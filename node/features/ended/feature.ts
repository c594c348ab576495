/** Keeps the logs and the usage of this node's ended instances for seven days. */

import { join } from 'node:path'
import { millisOf } from '../../../protocol/base/id.ts'
import type { AllocationView } from '../../../protocol/contract/view.ts'
import { isEnded } from '../../../protocol/records/allocation.ts'
import { shownStopReason } from '../../../protocol/records/shown-reason.ts'
import type { AgentEvent } from '../../api/backend.ts'
import type { Context, Feature } from '../../api/feature.ts'
import { type Lines, readInstance } from '../../api/instance-logs.ts'
import { sumByTime } from '../../base/amounts.ts'
import { Controller } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import type { Route } from '../../http/route.ts'
import { bytesPerMib } from '../../tasks/runtime/runtime.ts'
import type { TaskHooks } from '../../tasks/task-hooks.ts'
import { EndedFiles } from './files.ts'
import { endedRoutes } from './routes.ts'
import { type Ended, type EndedUsage, endedLimits } from './shapes.ts'

/** The removal of an allocation waits so long for the copy of its log. */
const patienceMs = 30_000

interface Waiting {
  readonly allocation: AllocationView
  readonly tried: PromiseWithResolvers<void>
}

export function endedFeature(context: Context, mibMax: number): Feature {
  return new EndedInstances(context, mibMax)
}

class EndedInstances implements Feature {
  readonly routes: readonly Route[]
  /** A key is an allocation. The empty key only prunes. */
  readonly #controller = new Controller({
    name: 'ended-instances',
    resyncMs: 60_000,
    reconcile: (key, signal) => this.#reconcile(key, signal),
  })
  readonly controllers = [this.#controller]
  readonly taskHooks: TaskHooks = {
    destroy: async (id) => {
      const waiting = this.#waiting.get(id)
      if (waiting !== undefined) await within(waiting.tried.promise, patienceMs, () => undefined)
      this.#waiting.delete(id)
    },
  }
  readonly #context: Context
  readonly #files: EndedFiles
  readonly #waiting = new Map<string, Waiting>()
  #isKeeping: boolean
  #isOpen = false

  constructor(context: Context, mibMax: number) {
    this.#context = context
    this.#isKeeping = mibMax > 0
    this.#files = new EndedFiles(join(context.dataDir, 'ended'), mibMax * bytesPerMib)
    this.routes = endedRoutes(context.backend, this.#files, () => this.#isOpen)
  }

  start(): void {
    const { view, self } = this.#context
    for (const allocation of view().allocations({ member: self })) this.#note(allocation)
  }

  stop(): void {
    this.#isKeeping = false
    for (const { tried } of this.#waiting.values()) tried.resolve()
  }

  onEvent({ notification }: AgentEvent): void {
    const { view, self } = this.#context
    if (notification.type !== 'allocation-changed' || notification.member !== self) return
    const allocation = view().allocation(notification.allocation)
    if (allocation !== undefined) this.#note(allocation)
  }

  #note(allocation: AllocationView): void {
    const { id, job, slot, state, tasks } = allocation.body
    if (!this.#isKeeping || !isEnded(state) || this.#waiting.has(id)) return
    if (this.#waiting.size >= endedLimits.waiting) return
    if (tasks.every(({ startedAt }) => startedAt === null)) return
    const isRoutine = state === 'complete' && slot >= endedLimits.batchSlots
    if (isRoutine && this.#context.view().job(job)?.spec.type === 'batch') return
    this.#waiting.set(id, { allocation, tried: Promise.withResolvers() })
    this.#controller.enqueue(id)
  }

  async #reconcile(id: string, signal: AbortSignal): Promise<void> {
    const waiting = this.#waiting.get(id)
    try {
      if (!this.#isOpen) await this.#files.open()
      this.#isOpen = true
      if (waiting !== undefined) await this.#save(waiting.allocation, signal)
      this.#waiting.delete(id)
    } finally {
      waiting?.tried.resolve()
    }
    await this.#files.prune(this.#context.view().time())
  }

  async #save(allocation: AllocationView, signal: AbortSignal): Promise<void> {
    const { id, job, slot, version, state, reason, createdStamp, tasks } = allocation.body
    if (this.#files.has(job, id)) return
    const ended: Ended = {
      allocation: id,
      job,
      slot,
      version,
      node: this.#context.nodeName,
      nodeId: this.#context.self,
      state,
      reason: shownStopReason(allocation.body)?.message ?? reason,
      createdAt: millisOf(createdStamp),
      endedAt: Math.floor(this.#context.view().time()),
      tasks: tasks.map(({ name }) => name),
    }
    await this.#files.save(ended, this.#usageOf(ended), this.#logOf(allocation, ended, signal))
  }

  #usageOf({ allocation, tasks }: Ended): EndedUsage {
    const all = tasks.flatMap((task) => this.#context.backend.samples({ allocation, task }, 0))
    return { samples: sumByTime(all) }
  }

  async *#logOf(view: AllocationView, ended: Ended, signal: AbortSignal): Lines {
    const started = view.body.tasks.filter(({ startedAt }) => startedAt !== null)
    const tasks = started.map(({ name }) => name)
    const query = { stream: 'both', follow: false, tail: endedLimits.lines, tasks } as const
    try {
      yield* readInstance(this.#context.backend, view, query, signal)
    } catch (error) {
      const { allocation, slot, node, endedAt: at } = ended
      const text = `the log could not be read: ${(error as Error).message}`
      yield [{ at, allocation, slot, node, task: tasks[0]!, stream: 'notice', position: '', text }]
    }
    // The next agent copies the whole log.
    signal.throwIfAborted()
  }
}
