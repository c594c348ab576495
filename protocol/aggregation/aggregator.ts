/**
 * The batches that wait at an aggregator for its next broadcast. The first goes out at once, and then one broadcast in
 * each interval. A broadcast that is full does not wait, so an aggregator never holds more than one.
 */
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { signedBytesOfBroadcast } from '../contract/codec.ts'
import type { Broadcast } from '../contract/message.ts'

/** Leaves room for the fields around the parts. */
const bytesMax = limits.broadcastBytes - 1024
const signatureBytes = 96

function bytesOf(part: Broadcast): number {
  return signedBytesOfBroadcast(part).length + signatureBytes
}

/** A batch that fills half of a broadcast gains nothing by waiting for others. */
export function isSmall(part: Broadcast): boolean {
  return 2 * part.records.length <= limits.recordsPerBroadcast && 2 * bytesOf(part) <= bytesMax
}

export class Aggregator {
  #parts: Broadcast[] = []
  #records = 0
  #bytes = 0
  #nextAt: Millis = 0
  #dueAt: Millis = Number.POSITIVE_INFINITY

  get deadline(): Millis | undefined {
    return this.#parts.length > 0 ? Math.max(this.#nextAt, this.#dueAt) : undefined
  }

  hasRoomFor(part: Broadcast): boolean {
    if (this.#parts.length >= limits.recordsPerBroadcast) return false
    const records = this.#records + part.records.length
    return records <= limits.recordsPerBroadcast && this.#bytes + bytesOf(part) <= bytesMax
  }

  /** Until `dueAt`, the part goes out only together with others. */
  add(part: Broadcast, dueAt: Millis = 0): void {
    this.#dueAt = Math.min(this.#dueAt, dueAt)
    this.#parts.push(part)
    this.#records += part.records.length
    this.#bytes += bytesOf(part)
  }

  /** Returns all that waits. What comes from now on waits until `nextAt`. */
  take(nextAt: Millis): Broadcast[] {
    const parts = this.#parts
    this.#parts = []
    this.#records = 0
    this.#bytes = 0
    this.#nextAt = nextAt
    this.#dueAt = Number.POSITIVE_INFINITY
    return parts
  }
}
