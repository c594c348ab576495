/** What an instance of this node has written: the lines of all its tasks, or of one. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { AllocationView } from '../../protocol/contract/view.ts'
import type { LogLine, LogOptions } from '../tasks/runtime/runtime.ts'
import type { Backend } from './backend.ts'
import { nodeName } from './find.ts'
import { hasEnded } from './lines/instances.ts'
import type { Line } from './lines/line.ts'
import { Merge } from './lines/merge.ts'

export interface LogQuery {
  readonly stream: LogOptions['stream']
  readonly follow: boolean
  /** So many of the last lines of each instance. */
  readonly tail?: number | undefined
  /** Unix time in milliseconds, by the cluster's clock. */
  readonly since?: number | undefined
  /** Only these; undefined means all. */
  readonly tasks?: readonly string[] | undefined
}

export type Lines = AsyncGenerator<readonly Line[], void, void>

/** Longer than it takes until a task that writes all the time is read again. */
export const patienceMs = 300

export async function* readInstance(
  backend: Backend,
  allocation: AllocationView,
  query: LogQuery,
  signal: AbortSignal,
): Lines {
  const names = allocation.body.tasks.map((task) => task.name)
  const tasks = names.filter((name) => query.tasks?.includes(name) ?? true)
  const read = (task: string, changes: Partial<LogQuery> = {}): Lines =>
    readTask(backend, allocation, task, { ...query, ...changes }, signal)
  if (tasks.length === 1) return yield* read(tasks[0]!)
  const tails =
    query.tail && (await shareTail(tasks, query.tail, (task) => read(task, { follow: false })))
  const merge = new Merge<Line>(query.follow ? patienceMs : Infinity)
  for (const task of tasks) merge.add(read(task, tails ? { tail: tails.get(task) ?? 0 } : {}))
  merge.close()
  yield* merge
}

/** How many of the last lines of all tasks are from each of them. */
async function shareTail(
  tasks: readonly string[],
  tail: number,
  read: (task: string) => Lines,
): Promise<Map<string, number>> {
  const merge = new Merge<Line>(Infinity)
  for (const task of tasks) merge.add(read(task))
  merge.close()
  let last: string[] = []
  for await (const lines of merge) {
    last.push(...lines.map(({ task }) => task))
    if (last.length > 2 * tail) last = last.slice(-tail)
  }
  const counts = Map.groupBy(last.slice(-tail), (task) => task)
  return new Map([...counts].map(([task, lines]) => [task, lines.length]))
}

async function* readTask(
  backend: Backend,
  { body }: AllocationView,
  task: string,
  { since, tail, stream, follow }: LogQuery,
  signal: AbortSignal,
): Lines {
  if (body.tasks.length > 1 && !(await hasStarted(backend, body.id, task, follow, signal))) return
  const view = backend.view()
  // The runtime stamps lines with the machine's clock, which may be wrong.
  const { clockAheadMs = 0 } = view.node(backend.self)?.body ?? {}
  const origin = {
    allocation: body.id,
    ...(body.job.includes('@') && { run: body.job }),
    slot: body.slot,
    node: nodeName(view, backend.self),
    task,
  }
  const isOver = (): boolean => hasEnded(backend.view().allocation(body.id))
  const from = since === undefined ? undefined : since + clockAheadMs
  const options = { stream, follow, tail, since: from, isOver, signal }
  const toLine = ({ time, stream, position, text }: LogLine): Line => ({
    at: Math.floor(time - clockAheadMs),
    ...origin,
    stream,
    position,
    text,
  })
  for await (const lines of backend.logs({ allocation: body.id, task }, options))
    yield lines.map(toLine)
}

/** How soon a task that had to wait for its turn is noticed. What it has written by then is read, too. */
const lookEveryMs = 500

/** Returns false for a task that has not run, and will not while somebody reads. So it has written nothing. */
async function hasStarted(
  backend: Backend,
  id: string,
  task: string,
  follow: boolean,
  signal: AbortSignal,
): Promise<boolean> {
  while (!signal.aborted) {
    const allocation = backend.view().allocation(id)
    const status = allocation?.body.tasks.find(({ name }) => name === task)
    if (status?.startedAt !== null) return true
    if (!follow || hasEnded(allocation)) return false
    await sleep(lookEveryMs, undefined, { signal }).catch(() => undefined)
  }
  return false
}
