/**
 * Paces a steward's placements, so that the whole cluster starts no more instances than a node can apply records for.
 *
 * Every node applies the records of every allocation. If all stewards placed as fast as hosts answer, these records
 * would queue up on all nodes. Requests would time out behind them, and slots would start twice.
 *
 * So the cluster has one window, and each steward has the part of it that it has of the latest placements. A placement
 * takes a place until the host's answer has brought its record, and the places are then freed at a steady rate. If the
 * nodes are too slow for that rate, the answers are late, and that slows placement down further.
 *
 * New slots count as placements as soon as their job is known. So a steward with more work begins with a larger part,
 * and all finish at about the same time.
 */
import { newsMs } from '../../base/config.ts'
import type { Millis } from '../../base/id.ts'
import { mulDiv } from '../../base/integer.ts'
import { limits } from '../../base/limits.ts'

/** A whole window is freed in this time, and earlier placements count half as much after it. */
const periodMs = 2000

/** In a calm cluster, each steward may place at least so many slots at once. */
const firstPlaces = 8

/**
 * A steward learns of its own placements at once, and of the others' only by gossip, so it overrates its part at first.
 * Its window therefore doubles at most once in this time, plus a millisecond for each recent placement of others. It
 * waits at most as long as gossip takes.
 */
const doublingMs = 100

/** Replacements that need no place after a failure. If 500 stewards use them, a node is busy for 3 s. */
const sparePlaces = 32

export class StartWindow {
  /** The latest placements and new slots of this steward, and those of all. */
  #own = 0
  #all = 0
  #placedByOthers = 0
  #period = 0
  /** The places that are not free yet, times `periodMs`. */
  #taken = 0
  /** At least so many are freed in a period, so all are free after two, however small the window becomes. */
  #leastFreed = 0
  #spare = 0
  #spareUntil: Millis = 0
  #size = 0
  #sizedAt: Millis = 0
  #hasPlacedSinceSized = false
  #at: Millis = 0

  /** An allocation has appeared in the records. `isOwn`: this steward has asked for it. */
  note(isOwn: boolean, now: Millis): void {
    this.#advance(now)
    this.#all += 1
    if (!isOwn) {
      this.#placedByOthers += 1
      return
    }
    this.#own += 1
    this.#hasPlacedSinceSized = true
    if (this.#spare > 0) this.#spare -= 1
    else this.#taken += periodMs
    this.#leastFreed = Math.ceil(this.#taken / (2 * periodMs))
  }

  /** A job has got more slots. They may fit nowhere, so they count as one window at most. */
  noteSlots(added: number, isOwn: boolean, now: Millis): void {
    this.#advance(now)
    const slots = Math.min(added, limits.startWindow)
    this.#all += slots
    if (isOwn) this.#own += slots
  }

  /** A node with instances of this steward's jobs is gone. */
  noteFailure(now: Millis): void {
    this.#advance(now)
    this.#spare = sparePlaces
    this.#spareUntil = now + periodMs
  }

  /** Whether more places will be free later, even if no record arrives. */
  get isDraining(): boolean {
    return this.#taken >= periodMs
  }

  /** How many placements may be pending now, in a cluster of so many stewards. */
  placesAt(stewards: number, now: Millis): number {
    this.#advance(now)
    const whole = limits.startWindow
    const equal = Math.max(1, Math.floor(whole / stewards))
    // Each steward counts as if it had placed one slot, so they begin with equal parts.
    const assumed = Math.min(stewards, Math.floor(whole / firstPlaces))
    const part = Math.max(equal, mulDiv(whole, this.#own + 1, this.#all + assumed))
    const granted = Math.max(this.#size, equal, firstPlaces)
    const waitMs = Math.min(newsMs, doublingMs + this.#placedByOthers)
    const mayGrow = this.#hasPlacedSinceSized && now - this.#sizedAt >= waitMs
    if (part <= granted || mayGrow) {
      this.#size = Math.min(part, 2 * granted)
      this.#sizedAt = now
      this.#hasPlacedSinceSized = false
    } else this.#size = granted
    return this.#size + this.#spare - Math.floor(this.#taken / periodMs)
  }

  #advance(now: Millis): void {
    const freed = Math.max(this.#size, this.#leastFreed)
    this.#taken = Math.max(0, this.#taken - freed * (now - this.#at))
    this.#at = now
    if (now >= this.#spareUntil) this.#spare = 0
    const period = Math.floor(now / periodMs)
    if (period === this.#period) return
    const halvings = Math.min(31, period - this.#period)
    this.#own >>= halvings
    this.#all >>= halvings
    this.#placedByOthers >>= halvings
    this.#period = period
  }
}
