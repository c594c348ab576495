/**
 * Sends sharded records to other members until they acknowledge them. It queues keys, so a batch always has the newest
 * versions. Each member has one batch in flight: a slow receiver gets fewer and larger ones.
 */
import { Deadlines, earlier } from '../base/deadline.ts'
import type { JobId, MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { EffectSink } from '../contract/effect.ts'
import { MessageRoom } from '../replication/store/message-room.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import type { ShardCheck, ShardSync } from './message.ts'

/** Longer than the forwarder waits before it dials. */
const firstRetryMs = 750
const retryMaxMs = 6000

export interface OutboxInit {
  /** Differs between the lives of an agent, so that an old acknowledgement matches nothing. */
  readonly firstId: number
  recordOf(key: string): ReplicaRecord | undefined
  checkOf(job: JobId, now: Millis): ShardCheck
  onUnanswered(to: MemberId, records: readonly ReplicaRecord[], now: Millis): void
}

/** The fields of `ShardSync`. */
type Part = 'records' | 'checks' | 'subscribed' | 'wanted'

interface Queue extends Readonly<Record<Part, Set<string>>> {
  inFlight: ShardSync | undefined
  /** When the next batch may leave. */
  dueAt: Millis
  retryMs: Millis
}

export class Outbox {
  readonly #init: OutboxInit
  readonly #queues = new SparseMap<MemberId, Queue>()
  readonly #due = new Deadlines()
  readonly #timeouts = new Deadlines()
  #inFlight = 0
  #lastId: number

  constructor(init: OutboxInit) {
    this.#init = init
    this.#lastId = init.firstId
  }

  /** `item` is the key of a record, or a job. */
  add(to: MemberId, part: Part, item: string, dueAt: Millis): void {
    const queue = this.#queues.get(to) ?? emptyQueue()
    this.#queues.set(to, queue)
    queue[part].add(item)
    queue.dueAt = Math.min(queue.dueAt, dueAt)
    if (queue.inFlight === undefined) this.#due.setEarliest(to, queue.dueAt)
  }

  /** Whether the member has not acknowledged its last batch in time. */
  isSilent(member: MemberId): boolean {
    return (this.#queues.get(member)?.retryMs ?? 0) > firstRetryMs
  }

  onAck(from: MemberId, id: number): void {
    const queue = this.#queues.get(from)
    if (queue?.inFlight?.id !== id) return
    queue.retryMs = firstRetryMs
    this.#endFlight(from, queue)
  }

  forget(member: MemberId): void {
    const queue = this.#queues.get(member)
    if (queue?.inFlight !== undefined) this.#endFlight(member, queue)
    this.#queues.delete(member)
    this.#due.clear(member)
  }

  deadline(): Millis | undefined {
    return earlier(this.#timeouts.next(), this.#hasRoom ? this.#due.next() : undefined)
  }

  flush(now: Millis, out: EffectSink): void {
    for (const member of this.#timeouts.due(now)) this.#retry(member, now)
    while (this.#hasRoom) {
      const member = this.#due.takeDue(now)
      if (member === undefined) return
      this.#send(member, now, out)
    }
  }

  get #hasRoom(): boolean {
    return this.#inFlight < limits.shardBatchesInFlight
  }

  #send(to: MemberId, now: Millis, out: EffectSink): void {
    const queue = this.#queues.get(to)!
    const records = this.#takeRecords(queue.records)
    // A checksum can only match after the last record.
    const checked = queue.records.size === 0 ? takeJobs(queue.checks) : []
    const checks = checked.map((job) => this.#init.checkOf(job, now))
    const subscribed = takeJobs(queue.subscribed).map((job) => this.#init.checkOf(job, now))
    const wanted = takeJobs(queue.wanted)
    if (records.length + checks.length + subscribed.length + wanted.length === 0)
      return this.forget(to)
    if (isEmpty(queue)) queue.dueAt = Number.POSITIVE_INFINITY
    this.#lastId += 1
    this.#inFlight += 1
    queue.inFlight = { type: 'shard-sync', id: this.#lastId, records, checks, subscribed, wanted }
    this.#timeouts.set(to, now + queue.retryMs)
    out.push({ type: 'send', to, message: queue.inFlight })
  }

  #takeRecords(keys: Set<string>): ReplicaRecord[] {
    const room = new MessageRoom(limits.shardBatchBytes)
    const records: ReplicaRecord[] = []
    for (const key of keys) {
      const record = this.#init.recordOf(key)
      if (record !== undefined && !room.take(record)) break
      if (record !== undefined) records.push(record)
      keys.delete(key)
    }
    return records
  }

  #retry(to: MemberId, now: Millis): void {
    const queue = this.#queues.get(to)!
    const { records, checks, subscribed, wanted } = queue.inFlight!
    for (const { key } of records) queue.records.add(key)
    for (const { job } of checks) queue.checks.add(job)
    for (const { job } of subscribed) queue.subscribed.add(job)
    for (const job of wanted) queue.wanted.add(job)
    queue.dueAt = now
    queue.retryMs = Math.min(2 * queue.retryMs, retryMaxMs)
    this.#endFlight(to, queue)
    this.#init.onUnanswered(to, records, now)
  }

  #endFlight(to: MemberId, queue: Queue): void {
    queue.inFlight = undefined
    this.#inFlight -= 1
    this.#timeouts.clear(to)
    if (isEmpty(queue)) this.#queues.delete(to)
    else this.#due.set(to, queue.dueAt)
  }
}

function emptyQueue(): Queue {
  return {
    records: new Set(),
    checks: new Set(),
    subscribed: new Set(),
    wanted: new Set(),
    inFlight: undefined,
    dueAt: Number.POSITIVE_INFINITY,
    retryMs: firstRetryMs,
  }
}

function isEmpty({ records, checks, subscribed, wanted }: Queue): boolean {
  return records.size + checks.size + subscribed.size + wanted.size === 0
}

function takeJobs(jobs: Set<JobId>): JobId[] {
  const taken = [...jobs].slice(0, limits.jobsPerShardMessage)
  for (const job of taken) jobs.delete(job)
  return taken
}
