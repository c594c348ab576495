/**
 * The pending events, in the order of time, kind, destination, source and sequence. The order never depends on when an
 * event was pushed, because that may differ between two runs of the same seed.
 *
 * This is a ladder queue (Tang, Goh, Thng, ACM TOMACS 2005) with one rung: a ring of unsorted buckets of 1,024 µs each.
 * A bucket is sorted when its time comes. Its events lie in chunks of a pool, one after the other, because with ten
 * million pending events the time goes into reading memory. What is due within the current bucket goes to a small heap,
 * and what is due after the last bucket to another. It was measured to be 3 to 8 times as fast as a binary heap in C++.
 * Heaps of objects, a calendar queue and a timing wheel were slower still.
 *
 * It holds integers only. `payload` says what an event carries (payload-ranges.ts).
 */
import { grown } from '../../protocol/base/typed.ts'
import { compareWords, EventHeap, eventWords } from './event-heap.ts'

/** Kinds in the order in which they happen within one microsecond. */
export const kinds = ['fault', 'link', 'disk', 'task', 'message', 'request', 'timer'] as const
export type Kind = (typeof kinds)[number]

/** The length of a bucket. */
const bucketUs = 1024
/** The ring covers 16.8 s, which is longer than nearly every delay. */
const ringLength = 16_384
/** A chunk holds so many events. A bucket wastes half a chunk on average. */
const chunkEvents = 32
/** An event in a chunk: its microsecond within the bucket, then its words. */
const stride = eventWords + 1
const none = -1

export class LadderQueue {
  /** The event that was popped last, field by field. */
  at = 0
  kind = 0
  destination = 0
  source = 0
  sequence = 0
  payload = 0

  #size = 0
  /** The number of the bucket that is being emptied: its time divided by its length. */
  #current = 0
  #inRing = 0
  /** For each bucket of the ring: its newest chunk, and how many events that chunk holds. */
  readonly #head = new Int32Array(ringLength).fill(none)
  readonly #filled = new Int32Array(ringLength)
  /** The pool of chunks. `#next` links the chunks of a bucket, and the free chunks. */
  #events = new Int32Array(0)
  #next = new Int32Array(0)
  #free = none
  readonly #active = new ActiveBucket()
  readonly #near = new EventHeap()
  readonly #far = new EventHeap()
  readonly #incoming = new Int32Array(eventWords)

  get size(): number {
    return this.#size
  }

  /** It takes six integers and not an object, because it is called some million times a second. */
  push(
    at: number,
    kind: number,
    destination: number,
    source: number,
    sequence: number,
    payload: number,
  ): void {
    this.#size++
    const incoming = this.#incoming
    incoming[0] = kind
    incoming[1] = destination
    incoming[2] = source
    incoming[3] = sequence
    incoming[4] = payload
    const bucket = Math.floor(at / bucketUs)
    if (bucket <= this.#current) this.#near.push(at, incoming, 0)
    else if (bucket >= this.#current + ringLength) this.#far.push(at, incoming, 0)
    else this.#toRing(at, bucket)
  }

  /** The time of the earliest event; Infinity if nothing is pending. */
  nextAt(): number {
    if (this.#size === 0) return Number.POSITIVE_INFINITY
    if (this.#active.isEmpty && this.#near.size === 0) this.#advance()
    const near = this.#near.size === 0 ? Number.POSITIVE_INFINITY : this.#near.topAt()
    return this.#active.isEmpty ? near : Math.min(near, this.#active.topAt())
  }

  /** Takes the earliest event into the fields above. Returns false if nothing is due by `until`. */
  pop(until = Number.POSITIVE_INFINITY): boolean {
    if (this.#size === 0) return false
    if (this.#active.isEmpty && this.#near.size === 0) this.#advance()
    if (this.#isNearFirst()) {
      if (this.#near.topAt() > until) return false
      this.#takeNear()
    } else {
      if (this.#active.topAt() > until) return false
      this.#takeActive()
    }
    this.#size--
    return true
  }

  #isNearFirst(): boolean {
    if (this.#near.size === 0) return false
    if (this.#active.isEmpty) return true
    const early = this.#near.topAt() - this.#active.topAt()
    if (early !== 0) return early < 0
    for (let word = 0; word < eventWords - 1; word++) {
      const difference = this.#near.topWord(word) - this.#active.topWord(word)
      if (difference !== 0) return difference < 0
    }
    return false
  }

  #takeNear(): void {
    this.at = this.#near.topAt()
    this.kind = this.#near.topWord(0)
    this.destination = this.#near.topWord(1)
    this.source = this.#near.topWord(2)
    this.sequence = this.#near.topWord(3)
    this.payload = this.#near.topWord(4)
    this.#near.drop()
  }

  #takeActive(): void {
    this.at = this.#active.topAt()
    this.kind = this.#active.topWord(0)
    this.destination = this.#active.topWord(1)
    this.source = this.#active.topWord(2)
    this.sequence = this.#active.topWord(3)
    this.payload = this.#active.topWord(4)
    this.#active.drop()
  }

  /** Puts the event in `#incoming` into a later bucket of the ring. */
  #toRing(at: number, bucket: number): void {
    this.#inRing++
    const place = bucket % ringLength
    let chunk = this.#head[place]!
    if (chunk === none || this.#filled[place] === chunkEvents) {
      if (this.#free === none) this.#growPool()
      const fresh = this.#free
      this.#free = this.#next[fresh]!
      this.#next[fresh] = chunk
      this.#head[place] = fresh
      this.#filled[place] = 0
      chunk = fresh
    }
    const events = this.#events
    const incoming = this.#incoming
    const slot = (chunk * chunkEvents + this.#filled[place]!++) * stride
    events[slot] = at - bucket * bucketUs
    events[slot + 1] = incoming[0]!
    events[slot + 2] = incoming[1]!
    events[slot + 3] = incoming[2]!
    events[slot + 4] = incoming[3]!
    events[slot + 5] = incoming[4]!
  }

  /** Makes the next bucket with events the active one. */
  #advance(): void {
    if (this.#inRing > 0) {
      do this.#current++
      while (this.#head[this.#current % ringLength] === none)
      // No event of the far heap is earlier than one in the ring.
    } else this.#current = Math.floor(this.#far.topAt() / bucketUs)
    this.#takeInFar()
    const place = this.#current % ringLength
    let filled = this.#filled[place]!
    for (let chunk = this.#head[place]!; chunk !== none;) {
      this.#active.add(this.#events, chunk * chunkEvents * stride, filled)
      this.#inRing -= filled
      filled = chunkEvents
      const behind = this.#next[chunk]!
      this.#next[chunk] = this.#free
      this.#free = chunk
      chunk = behind
    }
    this.#head[place] = none
    this.#active.sort(this.#current * bucketUs)
  }

  /** Moves the events of the far heap that are due within the ring. */
  #takeInFar(): void {
    const far = this.#far
    while (far.size > 0 && far.topAt() < (this.#current + ringLength) * bucketUs) {
      const at = far.topAt()
      for (let word = 0; word < eventWords; word++) this.#incoming[word] = far.topWord(word)
      far.drop()
      const bucket = Math.floor(at / bucketUs)
      if (bucket <= this.#current) this.#near.push(at, this.#incoming, 0)
      else this.#toRing(at, bucket)
    }
  }

  #growPool(): void {
    const held = this.#next.length
    const length = Math.max(64, 2 * held)
    const next = grown(this.#next, length)
    for (let chunk = length - 1; chunk >= held; chunk--) {
      next[chunk] = this.#free
      this.#free = chunk
    }
    this.#events = grown(this.#events, length * chunkEvents * stride)
    this.#next = next
  }
}

/** Up to so many events are sorted by insertion. For few events the counts of a whole bucket would cost more. */
const fewEvents = 40

/**
 * The bucket whose time has come. Its events are copied here and sorted: by counting their microseconds, and within one
 * microsecond by comparing them. It is in this file because V8 does not fold constants that come from another one,
 * which made the queue 7 % slower.
 */
class ActiveBucket {
  #offset = new Int32Array(256)
  #words = new Int32Array(256 * eventWords)
  #order = new Int32Array(256)
  #scratch = new Int32Array(256)
  readonly #counts = new Int32Array(bucketUs + 1)
  #length = 0
  #position = 0
  #startUs = 0

  get isEmpty(): boolean {
    return this.#position === this.#length
  }

  topAt(): number {
    return this.#startUs + this.#offset[this.#order[this.#position]!]!
  }

  topWord(word: number): number {
    return this.#words[this.#order[this.#position]! * eventWords + word]!
  }

  drop(): void {
    this.#position++
    if (this.#position === this.#length) {
      this.#position = 0
      this.#length = 0
    }
  }

  /** Copies so many events from a chunk of the queue. */
  add(events: Int32Array, from: number, count: number): void {
    if (this.#length + count > this.#order.length) this.#grow(this.#length + count)
    const offset = this.#offset
    const words = this.#words
    const first = this.#length
    this.#length += count
    let to = first * eventWords
    let i = from
    for (let n = first; n < first + count; n++) {
      offset[n] = events[i]!
      words[to] = events[i + 1]!
      words[to + 1] = events[i + 2]!
      words[to + 2] = events[i + 3]!
      words[to + 3] = events[i + 4]!
      words[to + 4] = events[i + 5]!
      to += eventWords
      i += stride
    }
  }

  /** Sorts the events that were added. The bucket begins at `startUs`. */
  sort(startUs: number): void {
    this.#startUs = startUs
    if (this.#length > fewEvents) return this.#sortByCounting()
    for (let i = 0; i < this.#length; i++) this.#order[i] = i
    this.#insertionSort(0, this.#length)
  }

  #sortByCounting(): void {
    const length = this.#length
    const counts = this.#counts.fill(0)
    const offset = this.#offset
    const order = this.#order
    for (let i = 0; i < length; i++) counts[offset[i]! + 1]!++
    for (let i = 0; i < bucketUs; i++) counts[i + 1]! += counts[i]!
    for (let i = 0; i < length; i++) order[counts[offset[i]!]!++] = i
    let from = 0
    for (let i = 0; i < bucketUs && from < length; i++) {
      const to = counts[i]!
      if (to - from > fewEvents) this.#mergeSort(from, to)
      else if (to - from > 1) this.#insertionSort(from, to)
      from = to
    }
  }

  #insertionSort(from: number, to: number): void {
    const order = this.#order
    for (let i = from + 1; i < to; i++) {
      const slot = order[i]!
      let j = i
      for (; j > from && this.#compare(slot, order[j - 1]!) < 0; j--) order[j] = order[j - 1]!
      order[j] = slot
    }
  }

  /** Merges from the bottom up. It is needed because many members act in the same millisecond of their clocks. */
  #mergeSort(from: number, to: number): void {
    for (let i = from; i < to; i += 16) this.#insertionSort(i, Math.min(i + 16, to))
    for (let width = 16; width < to - from; width *= 2)
      for (let left = from; left + width < to; left += 2 * width)
        this.#merge(left, left + width, Math.min(left + 2 * width, to))
  }

  #merge(left: number, middle: number, right: number): void {
    const order = this.#order
    const scratch = this.#scratch
    for (let i = left; i < middle; i++) scratch[i] = order[i]!
    let i = left
    let j = middle
    let to = left
    while (i < middle && j < right)
      if (this.#compare(order[j]!, scratch[i]!) < 0) order[to++] = order[j++]!
      else order[to++] = scratch[i++]!
    while (i < middle) order[to++] = scratch[i++]!
  }

  #compare(a: number, b: number): number {
    const early = this.#offset[a]! - this.#offset[b]!
    return early !== 0 ? early : compareWords(this.#words, a * eventWords, b * eventWords)
  }

  #grow(least: number): void {
    const length = 2 * least
    this.#offset = grown(this.#offset, length)
    this.#words = grown(this.#words, length * eventWords)
    this.#order = grown(this.#order, length)
    this.#scratch = new Int32Array(length)
  }
}
