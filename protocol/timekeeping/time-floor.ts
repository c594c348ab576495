/**
 * The time below which the cluster must not step back. A step back rewrites the records that are then in the future.
 * If a node that is down holds an original, that original later wins against newer writes. So each node remembers the
 * time of its last write to disk while a peer had the same time. That floor overrides a majority of earlier clocks.
 *
 * - A floor is *confirmed* if a quorum has had that time. Only the floor of a cluster of twice the size overrides it,
 *   so a small cluster with wrong clocks cannot move a large one that it joins.
 * - Otherwise it is *provisional*, and any node with a confirmed time rejects it. So a few nodes that restart with
 *   wrong clocks cannot move a running cluster.
 *
 * Floors are cluster times. `steadyNow` is the driver's time, which does not leap.
 */
import type { Millis } from '../base/id.ts'
import { check, object } from '../base/schema.ts'
import type { StoreWrite } from '../contract/effect.ts'
import { type FloorMessage, type Floors, floorFields } from './message.ts'

const key = 'self/time-floor'
const floorsSchema = object(floorFields, { keepUnknown: true })
const noFloors: Floors = { confirmedMs: 0, confirmedBy: 0, provisionalMs: 0 }
/** A time counts only after so long without a differing peer. Every reachable peer has been heard by then. */
const steadyMs = 10_000

export interface TimeFloorInit {
  /** Clocks that differ by no more than this agree. */
  readonly toleranceMs: Millis
  readonly presentCount: () => number
  readonly hasQuorum: () => boolean
}

export class TimeFloor {
  /** No record that an earlier life stored in a confirmed time is later. Undefined if the journal has no floor. */
  confirmedUpTo: Millis | undefined
  readonly #init: TimeFloorInit
  #floors = noFloors
  #written = noFloors
  /** The most nodes that were present while a quorum had this node's current time. 0 if none had it. */
  #confirmedBy = 0
  #lastPresentCount = 0
  #steadyAt: Millis = Number.POSITIVE_INFINITY
  #nextCheckAt: Millis = 0

  constructor(init: TimeFloorInit) {
    this.#init = init
  }

  get ms(): Millis {
    return Math.max(this.#floors.confirmedMs, this.#floors.provisionalMs)
  }

  get message(): FloorMessage {
    return { type: 'time-floor', ...this.#floors, isConfirmed: this.#confirmedBy > 0 }
  }

  restore(journal: readonly StoreWrite[]): void {
    const read = check(floorsSchema, journal.find((entry) => entry.key === key)?.value)
    if (!read.ok) return
    const { confirmedMs, confirmedBy, provisionalMs } = read.value
    this.#floors = this.#written = { confirmedMs, confirmedBy, provisionalMs }
    this.confirmedUpTo = confirmedMs + this.#init.toleranceMs
  }

  clear(): void {
    this.confirmedUpTo = undefined
    this.#floors = noFloors
  }

  excludes(timeMs: Millis): boolean {
    return this.ms > 0 && timeMs < this.ms - this.#init.toleranceMs
  }

  /** This node's time has become known, or has changed. */
  onTimeSet(steadyNow: Millis): void {
    this.#confirmedBy = 0
    this.onDisagreement(steadyNow)
  }

  onDisagreement(steadyNow: Millis): void {
    this.#steadyAt = steadyNow + steadyMs
  }

  /** Confirms this node's time if a quorum has been present for a while, and no peer has differed. */
  confirm(steadyNow: Millis): void {
    const count = this.#init.presentCount()
    if (count > this.#lastPresentCount) this.#nextCheckAt = steadyNow + steadyMs
    this.#lastPresentCount = count
    if (count <= Math.max(1, this.#confirmedBy)) return
    if (steadyNow < Math.max(this.#steadyAt, this.#nextCheckAt)) return
    this.#nextCheckAt = steadyNow + steadyMs
    if (this.#init.hasQuorum()) this.#confirmedBy = count
  }

  /** Call it before records are written. `isShared`: whether a present peer has this node's time. */
  raise(timeMs: Millis, isShared: () => boolean, steadyNow: Millis): void {
    const confirmedBy = this.#confirmedBy
    if (confirmedBy === 0 && steadyNow < this.#steadyAt) return
    const heldMs = confirmedBy > 0 ? this.#floors.confirmedMs : this.ms
    if (Math.abs(timeMs - heldMs) < this.#init.toleranceMs / 3 || !isShared()) return
    this.#floors =
      confirmedBy > 0
        ? { confirmedMs: timeMs, confirmedBy, provisionalMs: 0 }
        : { ...this.#floors, provisionalMs: timeMs }
  }

  /** Takes over a peer's floors. Returns false if one was rejected, which the peer has to be told. */
  merge(told: FloorMessage): boolean {
    const own = this.#floors
    const isOverridden = overrides(told.confirmedBy, own.confirmedBy)
    const isRejected = overrides(own.confirmedBy, told.confirmedBy)
    const isLater = told.confirmedMs > own.confirmedMs
    const { confirmedMs, confirmedBy } = isOverridden || (isLater && !isRejected) ? told : own
    if (overrides(told.confirmedBy, this.#confirmedBy)) this.#confirmedBy = 0
    const isAnyConfirmed = told.isConfirmed || this.#confirmedBy > 0
    const provisionalMs = isAnyConfirmed ? 0 : Math.max(own.provisionalMs, told.provisionalMs)
    this.#floors = { confirmedMs, confirmedBy, provisionalMs }
    return !isRejected && provisionalMs >= told.provisionalMs
  }

  takeWrites(): StoreWrite[] {
    if (this.#floors === this.#written) return []
    this.#written = this.#floors
    return [{ key, value: this.#floors }]
  }
}

/** Two quorums of one cluster never differ that much. */
function overrides(count: number, other: number): boolean {
  return other > 0 && count >= 2 * other
}
