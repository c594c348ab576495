/**
 * The time below which the cluster must not step back. A step back drops or rewrites the records that are then in the
 * future, and nodes that are down miss it. So each node remembers the time of its last write to disk while a peer had
 * the same time. That floor overrides a majority of earlier clocks.
 *
 * A wrong floor would move the cluster forward for good, so there are three guards:
 * - A floor is *confirmed* if a quorum has had that time. Otherwise it is *provisional*, and needs two machines whose
 *   clocks have reached it.
 * - A node whose current time is confirmed accepts only a floor that a quorum of its own cluster has confirmed.
 * - A starting node drops a floor that its machine's clock has not reached.
 *
 * Floors are cluster times. `steadyNow` is the driver's time, which does not leap.
 */
import type { Millis } from '../base/id.ts'
import { isMinority } from '../base/majority.ts'
import { check, natural, object } from '../base/schema.ts'
import type { StoreWrite } from '../contract/effect.ts'
import { type FloorMessage, type Floors, floorFields } from './message.ts'

const key = 'self/time-floor'
const noteSchema = object({ ...floorFields, sharedMs: natural }, { keepUnknown: true })
/** A time counts only after so long without a differing peer. Every reachable peer has been heard by then. */
const steadyMs = 10_000

/** Whether a present peer has this node's time, and whether both machines' clocks have reached it. */
export type Sharing = 'alone' | 'shared' | 'on-two-machines'

export interface TimeFloorInit {
  /** Clocks that differ by no more than this agree. */
  readonly toleranceMs: Millis
  readonly presentCount: () => number
  /** The number of members that may return, present ones included. */
  readonly clusterSize: () => number
  /** False while `presentCount` or `clusterSize` may be wrong, as after a start. */
  readonly knowsCluster: () => boolean
}

export class TimeFloor {
  /**
   * Set if an earlier life ended in a time that a peer had, but no quorum. No record from before that time is later
   * than this.
   */
  confirmedUpTo: Millis | undefined
  /** The time of the last write to disk while a peer had that time. */
  sharedMs: Millis = 0
  readonly #init: TimeFloorInit
  #floors: Floors = { confirmedMs: 0, confirmedBy: 0, provisionalMs: 0 }
  #isChanged = false
  /** The most nodes that were present while a quorum had this node's current time. 0 if none had it. */
  #confirmedBy = 0
  #lastPresentCount = 0
  #steadyAt: Millis = Number.POSITIVE_INFINITY
  #nextCheckAt: Millis = 0

  constructor(init: TimeFloorInit, journal: readonly StoreWrite[]) {
    this.#init = init
    const read = check(noteSchema, journal.find((entry) => entry.key === key)?.value)
    if (!read.ok) return
    const { confirmedMs, confirmedBy, provisionalMs, sharedMs } = read.value
    this.#floors = { confirmedMs, confirmedBy, provisionalMs }
    this.sharedMs = sharedMs
    if (sharedMs > confirmedMs) this.confirmedUpTo = confirmedMs + init.toleranceMs
  }

  get ms(): Millis {
    return Math.max(this.#floors.confirmedMs, this.#floors.provisionalMs)
  }

  message(isRejection: boolean): FloorMessage {
    return { type: 'time-floor', ...this.#floors, isRejection }
  }

  start(machineMs: Millis): void {
    const { confirmedMs, provisionalMs } = this.#floors
    if (this.#isAfter(confirmedMs, machineMs)) this.#set({ confirmedMs: 0, confirmedBy: 0 })
    if (this.#isAfter(provisionalMs, machineMs)) this.#set({ provisionalMs: 0 })
  }

  excludes(timeMs: Millis): boolean {
    return this.#isAfter(this.ms, timeMs)
  }

  /** This node's time has become known, has changed, or was rejected. */
  unconfirm(steadyNow: Millis): void {
    this.#confirmedBy = 0
    this.onDisagreement(steadyNow)
  }

  onDisagreement(steadyNow: Millis): void {
    this.#steadyAt = steadyNow + steadyMs
  }

  /** Confirms this node's time if a quorum has been present for a while, and no peer has differed. */
  confirm(steadyNow: Millis): void {
    const { presentCount, knowsCluster, clusterSize } = this.#init
    const count = presentCount()
    if (count > this.#lastPresentCount) this.#nextCheckAt = steadyNow + steadyMs
    this.#lastPresentCount = count
    if (count <= Math.max(1, this.#confirmedBy)) return
    if (steadyNow < Math.max(this.#steadyAt, this.#nextCheckAt)) return
    this.#nextCheckAt = steadyNow + steadyMs
    if (knowsCluster() && !isMinority(count, clusterSize())) this.#confirmedBy = count
  }

  /** Call it before records are written. */
  raise(timeMs: Millis, sharingOf: () => Sharing, steadyNow: Millis): void {
    const confirmedBy = this.#confirmedBy
    const heldMs = confirmedBy > 0 ? this.#floors.confirmedMs : this.sharedMs
    if (Math.abs(timeMs - heldMs) < this.#init.toleranceMs / 3) return
    const sharing = sharingOf()
    if (sharing === 'alone') return
    this.sharedMs = timeMs
    this.#isChanged = true
    if (confirmedBy > 0) this.#set({ confirmedMs: timeMs, confirmedBy, provisionalMs: 0 })
    else if (sharing === 'on-two-machines' && steadyNow >= this.#steadyAt)
      this.#set({ provisionalMs: timeMs })
  }

  /** Takes over a peer's floors. Returns false if it rejects one that is after this node's time. */
  merge(told: FloorMessage, timeMs: Millis, steadyNow: Millis): boolean {
    const { confirmedMs, confirmedBy, provisionalMs } = told
    if (told.isRejection) {
      this.#set({ confirmedMs, confirmedBy, provisionalMs })
      this.unconfirm(steadyNow)
      return true
    }
    const own = this.#floors
    const isOpen = this.#confirmedBy === 0
    const isAccepted = isOpen || !isMinority(confirmedBy, this.#init.clusterSize())
    if (isAccepted && confirmedMs > own.confirmedMs) this.#set({ confirmedMs, confirmedBy })
    if (isOpen && provisionalMs > own.provisionalMs) this.#set({ provisionalMs })
    return !this.#isAfter(Math.max(confirmedMs, provisionalMs), Math.max(this.ms, timeMs))
  }

  takeWrites(): StoreWrite[] {
    if (!this.#isChanged) return []
    this.#isChanged = false
    return [{ key, value: { ...this.#floors, sharedMs: this.sharedMs } }]
  }

  #isAfter(floorMs: Millis, timeMs: Millis): boolean {
    return floorMs > 0 && floorMs > timeMs + this.#init.toleranceMs
  }

  #set(change: Partial<Floors>): void {
    this.#floors = { ...this.#floors, ...change }
    this.#isChanged = true
  }
}
