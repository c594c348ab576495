/**
 * Makes room before a write has to be refused. When this node's share of the replica fills up, it tells all nodes to
 * drop the oldest versions that it has written. Each key keeps its two newest ones.
 *
 * An agent of an earlier release would keep those versions, and its replica would never equal the others. So nothing is
 * trimmed while one is present.
 */
import type { Millis } from './base/id.ts'
import type { Parts } from './parts.ts'
import { kinds } from './records/kinds.ts'

/** This is below the 80% at which people are warned, so a warning means that trimming has not helped. */
const trimFrom = 0.75
/** A review visits all records. It is repeated after this time, or after this growth. */
const reviewMs = 10_000
const reviewGrowth = 0.03
/** Each trim drops the older half of the versions that can go, and at least so many. */
const droppedMin = 64

export class Trimmer {
  readonly #parts: Pick<Parts, 'replica' | 'membership' | 'placement'>
  #reviewAt: Millis = 0
  #usedAtReview = 0

  constructor(parts: Pick<Parts, 'replica' | 'membership' | 'placement'>) {
    this.#parts = parts
  }

  /** Must be called in each step that has news. */
  settle(now: Millis): void {
    const { replica } = this.#parts
    const { share, all } = replica.used()
    const used = Math.max(share, all)
    const isFull = used >= trimFrom
    if (now < this.#reviewAt && !(isFull && used >= this.#usedAtReview + reviewGrowth)) return
    this.#reviewAt = now + reviewMs
    this.#usedAtReview = used
    const key = kinds.trim.key(replica.self)
    const upTo = kinds.trim.read(replica.value(key) ?? null)?.upTo ?? 0
    if ((upTo === 0 && !isFull) || replica.storageFailed) return
    if (this.#hasOlderAgent()) {
      if (upTo > 0) replica.writeOwn(key, { upTo: 0 }, now)
      return
    }
    const stamps = isFull ? replica.trimmableStamps() : []
    if (stamps.length === 0) return
    const dropped = Math.min(stamps.length, Math.max(droppedMin, stamps.length >> 1))
    replica.writeOwn(key, { upTo: Math.max(upTo, stamps[dropped - 1]!) }, now)
    // That may not have been enough.
    this.#reviewAt = now
  }

  #hasOlderAgent(): boolean {
    const { membership, placement } = this.#parts
    const nodes = membership.census
      .present()
      .flatMap((each) => placement.inventory.node(each) ?? [])
    return nodes.some(({ trims }) => !trims)
  }
}
