/** Turns each failure of a task on this node into a `task-failed` event, with the task's last log lines. */

import { setTimeout as sleep } from 'node:timers/promises'
import { millisOf } from '../../../protocol/base/id.ts'
import type { ObservedTask } from '../../../protocol/contract/event.ts'
import type { AllocationView } from '../../../protocol/contract/view.ts'
import { secretsOf } from '../../../protocol/placement/job/documents.ts'
import { changedImage } from '../../../protocol/placement/tasks/in-place.ts'
import { endOf } from '../../../protocol/placement/tasks/task-state.ts'
import type { TaskStatus } from '../../../protocol/records/allocation.ts'
import { readBundle } from '../../../protocol/records/bundle.ts'
import { bundlesOf } from '../../../protocol/records/job/mount.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Backend } from '../../api/backend.ts'
import { nodeName } from '../../api/find.ts'
import { within } from '../../base/within.ts'
import { specOf } from '../../tasks/instance-spec.ts'
import type { TaskEnd } from '../../tasks/task-hooks.ts'
import { toText } from '../variables/bundles.ts'
import { historyLimits } from './limits.ts'
import { type RawLine, redactLines } from './redact.ts'

export interface TaskFailure {
  readonly at: number
  readonly type: 'task-failed'
  readonly [field: string]: unknown
}

type LastLines =
  { readonly lines: string[] } | { readonly linesMissing: 'secret-changed' | 'unreadable' }

/** The last output of a task may still be on its way to the log. */
const settleMs = 100
const readMs = 3000
const concurrentReads = 32

export class TaskFailures {
  readonly #backend: Backend
  #reading = 0

  constructor(backend: Backend) {
    this.#backend = backend
  }

  /** Must be called before the core handles the event. Resolves with undefined if the end is no failure. */
  describe(end: TaskEnd): Promise<TaskFailure | undefined> {
    return this.#describe(end, this.#backend.view().allocation(end.allocation))
  }

  /** The same for a task that has ended while the agent was down. The view has only records until it has `begun`. */
  async describeFound(found: ObservedTask, begun: Promise<void>): Promise<TaskFailure | undefined> {
    const { self, view } = this.#backend
    const { allocation, task } = found
    const body = kinds.allocation.read(
      view().record(kinds.allocation.key(self, allocation))?.body ?? null,
    )
    if (body?.tasks.find(({ name }) => name === task)?.state !== 'running') return undefined
    await begun
    const now = view().allocation(allocation)
    const end = { type: 'task-exited', allocation, task, ...endOf(found) } as const
    return this.#describe(end, now && { ...now, body })
  }

  async #describe(
    end: TaskEnd,
    allocation: AllocationView | undefined,
  ): Promise<TaskFailure | undefined> {
    const view = this.#backend.view()
    const status = allocation?.body.tasks.find(({ name }) => name === end.task)
    if (allocation === undefined || status === undefined) return undefined
    const reason = this.#reasonOf(end, allocation, status)
    if (reason === undefined) return undefined
    const lines = await this.#lastLines(allocation, status)
    return {
      // A task that exits at once would otherwise fail before the event of its start, which waits for the disk.
      at: this.#backend.view().time(),
      type: 'task-failed',
      allocation: end.allocation,
      job: allocation.body.job,
      slot: allocation.body.slot,
      task: end.task,
      node: nodeName(view, view.self),
      nodeId: view.self,
      exitCode: end.exitCode,
      reason,
      ...lines,
    }
  }

  #reasonOf(end: TaskEnd, allocation: AllocationView, status: TaskStatus): string | undefined {
    const view = this.#backend.view()
    const isStopping = allocation.body.state === 'stopping'
    // A failing health check ends a task by a restart, or by the rollback of its version.
    const isReplaced =
      status.failingCheck !== undefined &&
      !allocation.isCurrent &&
      view.job(allocation.body.job) !== undefined
    if (end.type === 'task-stopped')
      return !isStopping || isReplaced ? status.failingCheck : undefined
    if (isStopping && status.role !== 'last') return undefined
    const spec = specOf(view, allocation)
    const task = spec?.tasks.find(({ name }) => name === end.task)
    if (changedImage({ spec: task, status }) !== undefined) return undefined
    if (end.exitCode !== 0) return end.reason.message
    const mayEnd = status.role !== undefined || spec?.type !== 'service' || task?.mayFinish
    return mayEnd ? undefined : end.reason.message
  }

  async #lastLines(allocation: AllocationView, status: TaskStatus): Promise<LastLines> {
    if (this.#reading >= concurrentReads) return { linesMissing: 'unreadable' }
    // A failure can end the deployment, and the version is harder to find after that.
    const secrets = secretValuesOf(this.#backend, allocation)
    if (secrets === undefined) return { linesMissing: 'secret-changed' }
    this.#reading++
    const reading = this.#read(allocation.body.id, status.name).catch(() => undefined)
    const lines = await within(reading, readMs, () => undefined)
    this.#reading--
    if (lines === undefined) return { linesMissing: 'unreadable' }
    // A restarted task may have got a new value meanwhile.
    const later = secretValuesOf(this.#backend, allocation)
    return later === undefined
      ? { linesMissing: 'secret-changed' }
      : { lines: redactLines(lines, secrets) }
  }

  async #read(allocation: string, task: string): Promise<RawLine[]> {
    await sleep(settleMs)
    const options = {
      stream: 'both',
      follow: false,
      tail: historyLimits.lines + 1,
      since: undefined,
      isOver: () => true,
      signal: AbortSignal.timeout(readMs),
    } as const
    const all: RawLine[] = []
    for await (const lines of this.#backend.logs({ allocation, task }, options)) all.push(...lines)
    return all
  }
}

/** Returns undefined if the instance may have had a value that is no longer known, and so cannot be redacted. */
export function secretValuesOf(backend: Backend, allocation: AllocationView): string[] | undefined {
  const view = backend.view()
  const spec = specOf(view, allocation)
  if (spec === undefined) return undefined
  const createdAt = millisOf(allocation.body.createdStamp)
  const values: string[] = []
  let isKnown = true
  const open = (name: string): string | undefined => {
    const secret = view.secret(name)
    const value = secret && backend.sealer.open(name, secret.sealed)
    // A deleted secret leaves a record behind.
    const stamp = view.record(kinds.secret.key(name))?.stamp ?? 0
    if (
      secret === undefined
        ? millisOf(stamp) > createdAt
        : value === undefined || secret.setAt > createdAt
    )
      isKnown = false
    values.push(value ?? '', openEarlier(name) ?? '')
    return value
  }
  const openEarlier = (name: string): string | undefined => {
    const before = view.secret(name)?.before
    return before && backend.sealer.open(name, before.sealed)
  }
  for (const name of secretsOf(spec)) if (open(name) === undefined) return undefined
  for (const { kind, name } of spec.tasks.flatMap(({ docker }) => bundlesOf(docker))) {
    if (kind !== 'secret') continue
    for (const bundle of [readBundle(name, open), readBundle(name, openEarlier)])
      if (typeof bundle !== 'string') values.push(...Object.values(bundle).map(toText))
  }
  return isKnown ? values : undefined
}
