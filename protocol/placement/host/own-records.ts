/**
 * The records of this member's allocations. Each change that matters to others is one write. It is one notification,
 * too, where the state or the health has changed.
 */
import { canonicalLength } from '../../base/bytes.ts'
import type { AllocationId, Millis } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import { weightOf } from '../../base/memory.ts'
import { SparseMap, SparseSet } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { EffectSink } from '../../contract/effect.ts'
import {
  type AllocationBody,
  type AllocationState,
  isEnded,
  isSameNews,
  toldReasonFields,
} from '../../records/allocation.ts'
import { keptBody } from '../../records/kept.ts'
import { kinds } from '../../records/kinds.ts'
import { withShortMessages } from '../../records/reserved-weight.ts'
import type { PlacementContext } from '../state/context.ts'

/**
 * Others wait for the state that follows these, so these need not be sent at once. The steward has heard of a new
 * allocation by the answer to its request. If clients find an allocation by a service, all have to hear at once that it
 * stops.
 */
const statesOnTheWay: ReadonlySet<AllocationState> = new Set(['pending', 'starting', 'stopping'])

/**
 * Each list of the records that are kept is one broadcast. A busy member writes one for every 16 allocations that it
 * forgets, an idle one a minute after it forgot the first.
 */
const forgottenAtOnce = 16
const listDelayMs = 60_000

export class OwnRecords {
  readonly #context: PlacementContext
  readonly #written = new SparseMap<AllocationId, AllocationBody>()
  /** Those that this agent has not written itself since it started, or since it was declared down. */
  readonly #old = new SparseSet<AllocationId>()
  /** Those that go with the next list. */
  readonly #forgotten = new SparseSet<AllocationId>()
  #listAt: Millis = Number.POSITIVE_INFINITY

  constructor(context: PlacementContext) {
    this.#context = context
  }

  /** An earlier agent has written this record. */
  restore(body: AllocationBody): void {
    this.#written.set(body.id, body)
    this.#old.add(body.id)
  }

  /** Others doubt all records of a member that they had declared down. */
  markOld(): void {
    for (const id of this.#written.keys()) this.#old.add(id)
  }

  /** Returns the last written record of the allocation, if that is old. */
  oldOf(id: AllocationId): AllocationBody | undefined {
    return this.#old.has(id) ? this.#written.get(id) : undefined
  }

  isOld(id: AllocationId): boolean {
    return this.#old.has(id)
  }

  /** Tells the others that the record is still true. */
  writeAgain(body: AllocationBody): void {
    this.#old.delete(body.id)
    this.#put(body, false)
  }

  #put(body: AllocationBody, isOnTheWay: boolean): void {
    const context = this.#context
    // The messages of one task always fit into a record.
    const isTooLarge =
      body.tasks.length > 1 && canonicalLength(body as unknown as Value) > limits.recordBodyBytes
    const told =
      isTooLarge || context.lacksRoomFor?.('finding', weightOf(body))
        ? withShortMessages(body)
        : body
    context.write(kinds.allocation.key(context.self, body.id), told as unknown as Value, isOnTheWay)
  }

  /** A list from a time when this node's clock was ahead can return from a peer. It ends records that are newer. */
  isMissing(id: AllocationId): boolean {
    return this.#context.read(kinds.allocation.key(this.#context.self, id)) === undefined
  }

  has(id: AllocationId): boolean {
    return this.#written.has(id)
  }

  /** Whether the allocation has ended here, while its newest record says otherwise. That one is from another disk. */
  isContradicted(id: AllocationId): boolean {
    const written = this.#written.get(id)
    if (written === undefined || !isEnded(written.state)) return false
    const record = this.#context.read(kinds.allocation.key(this.#context.self, id))
    const newest = kinds.allocation.read(record?.body ?? null)
    return newest !== undefined && !isEnded(newest.state)
  }

  /** True if the record does not yet say what the health of the allocation is now. */
  isHealthNews({ id, healthy, proven, isStandby }: AllocationBody): boolean {
    const written = this.#written.get(id)
    if ((written?.healthy ?? false) !== healthy || written?.proven !== proven) return true
    return written?.isStandby !== isStandby
  }

  /** Writes the record, unless it has this very body already. */
  write(body: AllocationBody, out: EffectSink, hasService = false): void {
    const previous = this.#written.get(body.id)
    if (previous === body) return
    this.#written.set(body.id, body)
    this.#old.delete(body.id)
    this.#forgotten.delete(body.id)
    const isAwaited = hasService && body.state === 'stopping'
    this.#put(body, statesOnTheWay.has(body.state) && !isAwaited)
    if (previous !== undefined && isSameNews(previous, body)) return
    const { id: allocation, job, state, healthy } = body
    const told = toldReasonFields(body)
    const notification = { allocation, job, member: this.#context.self, state, healthy, ...told }
    out.push({ type: 'notify', notification: { type: 'allocation-changed', ...notification } })
  }

  /** Removes what the allocation has left on this node now, and its record with the next list. */
  forget(id: AllocationId, now: Millis, out: EffectSink): void {
    invariant(this.#written.has(id), 'a record was to be forgotten that this member does not have')
    this.#forgotten.add(id)
    this.#listAt = Math.min(this.#listAt, now + listDelayMs)
    out.push({ type: 'remove-allocation', allocation: id })
  }

  /** When the next list is due at the latest. A member that keeps too many records for a list waits for fewer. */
  deadline(): Millis | undefined {
    const canList = this.#forgotten.size > 0 && this.#keptCount <= limits.keptKeys
    return canList ? this.#listAt : undefined
  }

  get #keptCount(): number {
    return this.#written.size - this.#forgotten.size
  }

  /** Writes a list of the records that are kept, once enough are forgotten to be worth its size, or when it is due. */
  writeList(now: Millis): void {
    const kept = this.#keptCount
    const isDue = this.#forgotten.size >= forgottenAtOnce + kept / 4 || now >= this.#listAt
    if (this.#forgotten.size === 0 || !isDue || kept > limits.keptKeys) return
    for (const id of this.#forgotten) {
      this.#written.delete(id)
      this.#old.delete(id)
    }
    this.#forgotten.clear()
    this.#listAt = Number.POSITIVE_INFINITY
    const { self } = this.#context
    const keys = [...this.#written.keys()].map((id) => kinds.allocation.key(self, id))
    const body = keptBody(keys, (key) => this.#context.read(key))
    this.#context.write(kinds.kept.key(self), body as unknown as Value, true)
  }
}
