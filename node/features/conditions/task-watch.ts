/**
 * Examines the running tasks of this node, and tells the core when their conditions differ from their records. It keeps
 * no memory of what it has told, so it also finds what happened while no agent ran.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  areSameConditions,
  type Condition,
  conditionOf,
  observedConditions,
} from '../../../protocol/records/condition.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import type { TaskSpec } from '../../../protocol/records/job/task.ts'
import type { Context } from '../../api/feature.ts'
import { Controller } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import { readProcess } from '../../tasks/runtime/process-identity.ts'
import type { TaskFacts, TaskRef } from '../../tasks/runtime/runtime.ts'
import { type RunningTask, runningTasks } from '../../tasks/usage/own-usage.ts'
import { reachedFileLimit } from './file-limit.ts'
import { staleAddressOf } from './stale-address.ts'

export type TaskWatchInit = Pick<Context, 'machine' | 'runtimes' | 'view' | 'tell'>

const resyncMs = 5000
/** On a node with more tasks they take turns. */
const tasksPerLook = 200
const tasksAtOnce = 16
const processesPerTask = 16
/** A busy engine is not waited for. */
const patienceMs = 2000
/** Debuggers and `cpulimit` stop a process for a moment. */
const stoppedMs = 1000
const pathLength = 256

export class TaskWatch {
  /** The key `all` is for the start of the agent, and for a change of the node's address. */
  readonly controller = new Controller({
    name: 'task-conditions',
    startDelayMs: resyncMs,
    resyncMs,
    concurrency: 2,
    reconcile: (key) => this.#reconcile(key),
  })
  readonly #init: TaskWatchInit
  #next = 0

  constructor(init: TaskWatchInit) {
    this.#init = init
  }

  async #reconcile(key: string): Promise<void> {
    const all = runningTasks(this.#init.view())
    if (key === 'all') return await this.#examineAll(all)
    const first = this.#next < all.length ? this.#next : 0
    this.#next = first + tasksPerLook
    await this.#examineAll(all.slice(first, this.#next))
  }

  async lookAt({ allocation: id, task: name }: TaskRef): Promise<void> {
    const allocation = this.#init.view().allocation(id)?.body
    const task = allocation?.tasks.find((each) => each.name === name && each.state === 'running')
    if (allocation && task) await this.#examineAll([{ allocation, task }])
  }

  async #examineAll(tasks: readonly RunningTask[]): Promise<void> {
    for (let i = 0; i < tasks.length; i += tasksAtOnce) {
      // A task may end meanwhile, and its engine may be away.
      await Promise.allSettled(tasks.slice(i, i + tasksAtOnce).map((each) => this.#examine(each)))
      await nextTurn()
    }
  }

  async #examine(running: RunningTask): Promise<void> {
    const { runtimes, tell } = this.#init
    const { allocation, task } = running
    const ref = { allocation: allocation.id, task: task.name }
    const facts = await within(runtimes.examine(ref), patienceMs, () => undefined)
    if (facts === undefined) return
    const found = [
      await this.#address(running, facts),
      await paused(facts),
      counted(running, 'oom-kill', facts.cgroup.outOfMemoryKills()),
      counted(running, 'process-limit', facts.cgroup.refusedProcesses()),
      await fileLimit(facts),
      hiddenVolume(facts),
    ]
    const conditions = found.filter((each) => each !== undefined)
    if (!areSameConditions(conditions, observedConditions(task)))
      tell({ type: 'task-examined', ...ref, restarts: task.restarts, conditions })
  }

  /** A batch keeps its work. Its address matters only if a service leads to it. */
  async #address(
    { allocation, task }: RunningTask,
    facts: TaskFacts,
  ): Promise<Condition | undefined> {
    // Placement replaces an allocation whose mesh address is out of date.
    if (allocation.host !== undefined) return undefined
    const { view, machine } = this.#init
    const jobOf = (): JobSpec | undefined => view().specs(allocation.job)?.activeSpec
    const specOf = (): TaskSpec | undefined => jobOf()?.tasks.find(({ name }) => name === task.name)
    const stale = await staleAddressOf(specOf, allocation.ports, facts, machine)
    if (stale === undefined) return undefined
    const job = jobOf()
    if (job?.type === 'batch' && job.services.length === 0) return undefined
    return {
      code: 'address-gone',
      message: `the task uses ${stale}, which is no longer the node's address`,
    }
  }
}

async function paused({ isPaused, pid }: TaskFacts): Promise<Condition | undefined> {
  if (isPaused) return { code: 'paused', message: 'the task is paused' }
  const isStopped = (): boolean => pid !== undefined && readProcess(pid)?.state === 'T'
  if (!isStopped()) return undefined
  await new Promise((resolve) => setTimeout(resolve, stoppedMs).unref())
  return isStopped()
    ? { code: 'paused', message: 'the main process was stopped by a signal' }
    : undefined
}

function hiddenVolume({ hiddenPaths: [path] = [] }: TaskFacts): Condition | undefined {
  if (path === undefined) return undefined
  const message =
    `the image declares ${path.slice(0, pathLength).toWellFormed()} as a VOLUME, ` +
    'so its files are not in the volume around it. They are in no backup, and are lost when the container is replaced'
  return { code: 'volume-hidden', message }
}

const happenings = {
  'oom-kill': 'a process of the task was OOM-killed',
  'process-limit': 'the task could not create a process or thread',
} as const

/** Every member gets a copy of each change of the record, so a count is written again only when it has doubled. */
function counted(
  { task }: RunningTask,
  code: keyof typeof happenings,
  count: number,
): Condition | undefined {
  if (count === 0) return undefined
  const told = conditionOf(task, code)
  if (told?.count !== undefined && count < 2 * told.count) return told
  const often = count === 1 ? '' : `, at least ${count} times`
  return { code, message: `${happenings[code]}${often}`, count }
}

async function fileLimit({ cgroup, pid }: TaskFacts): Promise<Condition | undefined> {
  const pids = [...new Set([pid ?? [], cgroup.pids()].flat())].slice(0, processesPerTask)
  for (const each of pids) {
    const limit = await reachedFileLimit(each).catch(() => undefined)
    if (limit !== undefined)
      return {
        code: 'file-limit',
        message: `a process of the task reached its limit of ${limit} open files`,
      }
  }
  return undefined
}
