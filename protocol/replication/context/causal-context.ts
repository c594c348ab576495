/**
 * The writes that are known to be superseded or deleted. This is the proof that outlives a tombstone.
 *
 * A write enters the context when a replica drops it for a newer one. A write that is merely absent is not in it, so
 * a damaged journal can lose proof, but cannot create any.
 */
import { type MemberId, millisOf, type Stamp, stampAt } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { boolean, check, type Infer, natural, object } from '../../base/schema.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import { kinds } from '../../records/kinds.ts'
import type { Stamped } from '../store/record.ts'
import { authorHash, type Position, type Range } from './range.ts'
import { RangeSet } from './range-set.ts'

const stateKey = 'context/state'
const stateSchema = object({ unprovenUpTo: natural, hasGap: boolean() }, { keepUnknown: true })
type State = Infer<typeof stateSchema>

const initialState: State = { unprovenUpTo: 0, hasGap: false }
/** No write has these counters. Their ranges stand for the status records of a retired node. */
const retirements = { node: 0, allocations: 2 } as const
export type StatusPart = keyof typeof retirements

const noWrites: readonly StoreWrite[] = []

export class CausalContext {
  readonly #ranges: RangeSet
  readonly #rangesMax: number
  #state = initialState
  #stored = initialState
  #isDirty = false

  constructor(journal: Iterable<StoreWrite>, rangesMax: number = limits.contextRanges) {
    this.#ranges = new RangeSet(journal)
    this.#rangesMax = rangesMax
    for (const { key, value } of journal) {
      const read = key === stateKey ? check(stateSchema, value) : undefined
      if (read?.ok) this.#state = read.value
    }
    this.#stored = this.#state
  }

  get isEmpty(): boolean {
    return this.#ranges.size === 0 && this.unprovenUpTo === 0
  }

  get digest(): number {
    return this.#ranges.digest
  }

  /** A write up to this stamp may have been deleted without a trace: by an earlier release, or beyond the limit. */
  get unprovenUpTo(): Stamp {
    return this.#state.unprovenUpTo
  }

  /** A held record replaces a write that this replica has never seen, so the context lacks a part of its history. */
  get hasGap(): boolean {
    return this.#state.hasGap
  }

  setGap(hasGap: boolean): void {
    if (hasGap !== this.hasGap) this.#state = { ...this.#state, hasGap }
  }

  markUnproven(upTo: Stamp): void {
    if (upTo > this.unprovenUpTo) this.#state = { ...this.#state, unprovenUpTo: upTo }
  }

  has({ author, counter, stamp }: Stamped): boolean {
    return stamp < this.#endOf(author, counter)
  }

  /** The stamp may be later than that of the write. */
  add({ author, counter, stamp }: Stamped): void {
    this.addRange({
      author: authorHash(author),
      from: counter,
      to: counter,
      until: secondOf(stamp),
    })
  }

  /** That part of the member's status was removed before this stamp. It is 0 if it never was. */
  retiredBefore(member: MemberId, part: StatusPart): Stamp {
    return this.#endOf(member, retirements[part])
  }

  retire(member: MemberId, part: StatusPart, upTo: Stamp): void {
    this.add({ author: member, counter: retirements[part], stamp: upTo })
  }

  addRange(range: Range): void {
    if (!this.#ranges.add(range)) return
    this.#isDirty = true
    if (this.#ranges.size > this.#rangesMax) this.#evict()
  }

  /** See `RangeSet.slice`. */
  slice(start: Position | undefined, count: number): Range[] {
    return this.#ranges.slice(start, count)
  }

  get hasWrites(): boolean {
    return this.#isDirty || this.#state !== this.#stored
  }

  takeWrites(): readonly StoreWrite[] {
    if (!this.hasWrites) return noWrites
    const writes = this.#ranges.takeWrites()
    if (this.#state !== this.#stored) writes.push({ key: stateKey, value: this.#state })
    this.#stored = this.#state
    this.#isDirty = false
    return writes
  }

  #endOf(author: MemberId, counter: number): Stamp {
    if (this.#ranges.size === 0) return 0
    const range = this.#ranges.find(authorHash(author), counter)
    return range === undefined ? 0 : endOfSecond(range.until)
  }

  /** Drops the oldest eighth. */
  #evict(): void {
    const times = Float64Array.from(this.slice(undefined, Infinity), ({ until }) => until).sort()
    const until = times[times.length >> 3]!
    this.#ranges.removeUpTo(until)
    this.markUnproven(endOfSecond(until))
  }
}

export function statusPartOf(key: string): StatusPart {
  return kinds.node.isKindOf(key) ? 'node' : 'allocations'
}

export function secondOf(stamp: Stamp): number {
  return Math.floor(millisOf(stamp) / 1000)
}

function endOfSecond(second: number): Stamp {
  return stampAt((second + 1) * 1000)
}
