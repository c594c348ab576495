/**
 * What the instances of a job write, wherever they run. Each node merges the lines of its own instances, so there is
 * one stream for each node, however many instances it has. With `follow`, instances that start later are noticed.
 */

import { setInterval as every } from 'node:timers/promises'
import { type MemberId, millisOf } from '../../protocol/base/id.ts'
import { isPresent } from '../../protocol/base/member-state.ts'
import type { AllocationView } from '../../protocol/contract/view.ts'
import type { Backend } from './backend.ts'
import { nodeName } from './find.ts'
import { type Lines, type LogQuery, patienceMs, readInstance } from './instance-logs.ts'
import { hasEnded, isOver, presentOf } from './lines/instances.ts'
import { keepReading } from './lines/keep-reading.ts'
import type { Line } from './lines/line.ts'
import { Merge } from './lines/merge.ts'
import { Progress } from './lines/progress.ts'
import { readRemote } from './remote-logs.ts'

export interface JobLogQuery extends LogQuery {
  readonly slot?: number | undefined
}

export interface JobReading {
  readonly backend: Backend
  readonly job: string
  readonly query: JobLogQuery
  /** Another agent has asked, which reads the other nodes itself. */
  readonly isOwnOnly: boolean
  readonly signal: AbortSignal
}

/** How soon new instances are noticed. What they have written by then is read, too. */
const lookEveryMs = 500
/** The clocks of two nodes may differ by so much. */
const clockMarginMs = 10_000

export async function* readJob(reading: JobReading): AsyncGenerator<readonly Line[], void, void> {
  const left = new AbortController()
  const signal = AbortSignal.any([reading.signal, left.signal])
  const reader = new JobReader({ ...reading, signal })
  try {
    yield* reader.merge
  } finally {
    left.abort()
  }
}

class JobReader {
  readonly merge: Merge<Line>
  readonly #reading: JobReading
  /** Allocations that are read, or had ended before. */
  readonly #known = new Set<string>()
  /** Nodes that are read now. */
  readonly #open = new Set<MemberId>()
  readonly #progress = new Map<MemberId, Progress>()

  constructor(reading: JobReading) {
    this.#reading = reading
    const { backend, job, query } = reading
    this.merge = new Merge(query.follow ? patienceMs : Infinity)
    const all = this.#allocations()
    for (const { body } of all) this.#known.add(body.id)
    // What has been replaced since then has written, too.
    const wanted = query.since === undefined ? presentOf(backend.view(), job, all) : all
    for (const each of wanted) this.#read(each, query)
    if (query.follow) void this.#follow()
    else this.merge.close()
  }

  #allocations(): AllocationView[] {
    const { backend, job, query } = this.#reading
    const all = backend.view().allocations({ job })
    return query.slot === undefined ? all : all.filter(({ body }) => body.slot === query.slot)
  }

  async #follow(): Promise<void> {
    const { backend, job, signal } = this.#reading
    try {
      for await (const _ of every(lookEveryMs, undefined, { signal })) {
        for (const each of this.#allocations()) this.#readIfNew(each)
        if (isOver(backend.view(), job)) break
      }
    } catch {
      // The client has left.
    }
    this.merge.close()
  }

  /** Also reads again from a node that was lost and has come back, with its tasks still running. */
  #readIfNew(allocation: AllocationView): void {
    const { member, body } = allocation
    const isNew = !this.#known.has(body.id)
    this.#known.add(body.id)
    const isBack = member !== this.#reading.backend.self && !hasEnded(allocation)
    if (!isNew && !isBack) return
    // All that it has written is wanted, and nothing of others that were there before.
    const since = millisOf(body.createdStamp) - clockMarginMs
    this.#read(allocation, { ...this.#reading.query, tail: undefined, since })
  }

  #read(allocation: AllocationView, query: JobLogQuery): void {
    const { backend, isOwnOnly } = this.#reading
    const { member } = allocation
    if (member === backend.self) this.merge.add(this.#readOwn(allocation, query))
    else if (!isOwnOnly && !this.#open.has(member)) {
      this.#open.add(member)
      this.merge.add(this.#readNode(allocation, query))
    }
  }

  async *#readOwn(allocation: AllocationView, query: JobLogQuery): Lines {
    const { backend, signal } = this.#reading
    const { id } = allocation.body
    const mayGoOn = (): boolean => query.follow && !hasEnded(backend.view().allocation(id))
    const read = (since: number | undefined): Lines =>
      readInstance(backend, allocation, from(since, query), signal)
    try {
      yield* keepReading({ read, mayGoOn, now: () => backend.view().time(), signal })
    } catch (error) {
      // It has not written anything yet, or was stopped before it began.
      if (allocation.body.tasks.every(({ startedAt }) => startedAt === null)) return
      yield [this.#notice(allocation, error)]
    }
  }

  async *#readNode(first: AllocationView, query: JobLogQuery): Lines {
    const { backend, job, signal } = this.#reading
    const { member } = first
    const progress =
      this.#progress.get(member) ??
      new Progress({ since: query.tail === undefined ? query.since : undefined })
    this.#progress.set(member, progress)
    const mayGoOn = (): boolean => {
      const view = backend.view()
      const isThere = isPresent(view.memberState(member))
      return (
        query.follow &&
        (isThere || view.allocations({ job, member }).some((each) => !hasEnded(each)))
      )
    }
    const read = (since: number | undefined): Lines =>
      readRemote({
        ...{ backend, member, job, signal },
        query: from(since, query),
        isAgain: since !== undefined,
      })
    try {
      yield* keepReading({ read, mayGoOn, now: () => backend.view().time(), signal }, progress)
    } catch (error) {
      yield [this.#notice(first, error)]
    } finally {
      this.#open.delete(member)
    }
  }

  #notice({ member, body }: AllocationView, error: unknown): Line {
    const { backend, query } = this.#reading
    const view = backend.view()
    const { message } = error as Error
    const { state } = view.allocation(body.id) ?? { state: 'complete' }
    const mayWrite = state !== 'complete' && state !== 'failed'
    const text =
      query.follow && mayWrite
        ? `${message}; its logs will continue if it comes back`
        : `not all logs could be read: ${message}`
    const node = nodeName(view, member)
    const origin = { allocation: body.id, slot: body.slot, node, task: body.tasks[0]!.name }
    return { at: view.time(), ...origin, stream: 'notice', position: '', text }
  }
}

/** What is asked after an interruption. */
function from(since: number | undefined, query: JobLogQuery): JobLogQuery {
  if (since === undefined) return query
  return { ...query, tail: undefined, since: Math.max(since, query.since ?? since) }
}
