/**
 * This member's new records on their way into gossip. The first goes out when it is due, then one batch in each
 * interval, which grows with what the others broadcast (broadcast-rate.ts). A newer record of a key takes the place
 * of an older one that still waits. So the start of a task, whose first record may wait for the next, costs the
 * cluster one message, and so does all of a batch that ends at once. Versions that a replica keeps are all sent.
 * Otherwise all replicas would differ from this one, until each has compared its records with a neighbour.
 *
 * A broadcast costs the cluster something for each member, so members of a small one wait less. With five members it is
 * 17 ms, and a job that is submitted right after another is seen to run as soon as the first one was.
 *
 * What does not fit is left to anti-entropy, which repairs whatever gossip has missed.
 */

import { largeClusterMembers } from '../base/config.ts'
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import { WindowCount } from '../base/window-count.ts'
import { versionsKept } from '../records/kinds.ts'
import { BroadcastRate } from './broadcast-rate.ts'
import { firstThatFit } from './store/message-room.ts'
import { compareRecords, isSameDot, type ReplicaRecord } from './store/record.ts'

/** From this many members on, the whole interval is kept. */
const manyMembers = 30

/** Whoever writes more than this at once saves more by large batches than anybody gains by hearing of it sooner. */
const fewRecords = 8

/** More writes of clients than this in a window are a stream, whose broadcasts would slow down the writes. */
const streamWrites = 10
const streamWindowMs = 200

export class GossipQueue {
  readonly #intervalMs: Millis
  readonly #members: () => number
  /** The keys in the order in which they came, each with its versions, the oldest first. */
  readonly #waiting = new SparseMap<string, readonly ReplicaRecord[]>()
  #records = 0
  readonly #rate = new BroadcastRate()
  readonly #writes = new WindowCount(streamWindowMs)
  /** The interval since the last batch ends then. */
  #nextAt: Millis = 0
  /** The first record that waits is due then. */
  #dueAt: Millis = Number.POSITIVE_INFINITY

  constructor(intervalMs: Millis, members: () => number) {
    this.#intervalMs = intervalMs
    this.#members = members
  }

  /** Another member has broadcast records: its own, or so many `parts` of others. */
  noteBroadcast(now: Millis, parts = 0): void {
    this.#rate.note(now, parts)
  }

  /** Whether the cluster is large and broadcasts so much that no two replicas are equal for long. */
  isStorm(now: Millis): boolean {
    return !this.#rate.isHarmless(now) && this.#members() >= largeClusterMembers
  }

  /** The record may wait for others for `gatherMs`, and longer while much is broadcast. */
  add(record: ReplicaRecord, now: Millis, gatherMs: Millis = 0): void {
    // Only its holders get a sharded record.
    if (record.shard !== undefined) return
    this.#add(record, now + (gatherMs === 0 ? 0 : this.#rate.stretch(gatherMs, now)))
  }

  /** Adds the records of one write of a client. In a stream of writes they wait for the whole interval. */
  addWrite(records: readonly ReplicaRecord[], now: Millis): void {
    this.#writes.add(1, now)
    const waitMs = this.#writes.at(now) > streamWrites ? this.#intervalMs : 0
    for (const record of records) this.#add(record, now + waitMs)
  }

  /** How many other members a broadcast is for. */
  get receivers(): number {
    return this.#members() - 1
  }

  /** Returns false if the record was not waiting. */
  remove(record: ReplicaRecord): boolean {
    const held = this.#waiting.get(record.key) ?? []
    const others = held.filter((each) => !isSameDot(each, record))
    this.#set(record.key, others)
    if (this.#records === 0) this.#dueAt = Number.POSITIVE_INFINITY
    return others.length < held.length
  }

  #add(record: ReplicaRecord, dueAt: Millis): void {
    const held = this.#waiting.get(record.key) ?? []
    const room = this.#records < limits.gossipQueueRecords ? versionsKept(record.key) : held.length
    if (room === 0) return
    const others = held.filter((each) => !isSameDot(each, record))
    const versions = [...others, record].sort(compareRecords).slice(-room)
    if (!versions.includes(record)) return
    this.#set(record.key, versions)
    this.#dueAt = Math.min(this.#dueAt, dueAt)
  }

  /** The batch that is to be sent now; empty while none is due. An agent that `isEnding` cannot wait for that. */
  take(now: Millis, isEnding = false): ReplicaRecord[] {
    const deadline = this.deadline()
    if (deadline === undefined || (now < deadline && !isEnding)) return []
    this.#rate.note(now)
    const waiting = [...this.#waiting.values()].flat()
    const batch = firstThatFit(waiting, limits.broadcastBytes)
    const members = batch.length > fewRecords ? manyMembers : Math.min(this.#members(), manyMembers)
    const intervalMs = Math.ceil((this.#intervalMs * members) / manyMembers)
    this.#nextAt = now + this.#rate.stretch(intervalMs, now)
    for (const { key } of batch) this.#set(key, this.#waiting.get(key)!.slice(1))
    if (this.#records === 0) this.#dueAt = Number.POSITIVE_INFINITY
    return batch
  }

  #set(key: string, versions: readonly ReplicaRecord[]): void {
    this.#records += versions.length - (this.#waiting.get(key)?.length ?? 0)
    if (versions.length > 0) this.#waiting.set(key, versions)
    else this.#waiting.delete(key)
  }

  deadline(): Millis | undefined {
    return this.#records > 0 ? Math.max(this.#nextAt, this.#dueAt) : undefined
  }
}
