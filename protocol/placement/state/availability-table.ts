/**
 * What each member has free, as far as it is known here, and which part of it each peer has not been told yet. The
 * entries spread as an epidemic, on the messages that neighbours on the probe rings exchange anyway (Demers et al.,
 * "Epidemic algorithms", PODC 1987, section 1.4). Each member passes a change on once to each peer. So a change reaches
 * everybody in O(log N) rounds, and then there is silence.
 *
 * All changes are numbered in one log. Two ranges tell what a peer has been told: everything up to `low`, and
 * everything from `gap` to `high`. The newest changes are sent first, and what does not fit waits between the two
 * ranges. A peer is not told what it has told us. Lost messages are not noticed, because each member repeats its entry
 * every `availabilityIntervalMs`. In a larger cluster it does so less often. If all 10,000 members did it every 30 s,
 * each would have to pass on 333 entries a second. Beyond some three hundred members the interval would be over an
 * hour, which repairs nothing, so only changes are sent. Each member hears of those from ten neighbours.
 *
 * Most changes come from an allocation that has begun or ended. Its record is broadcast within a second, and the entry
 * goes with it. So a change waits for that broadcast, and whoever hears it there does not pass it on, unless a member
 * has come since that may have missed it. This saves each of 10,000 members ten copies. Without it, a storm of jobs
 * cost 40 kB a second and member for a long time.
 *
 * A member that restarts with a clock that is behind sends a lower counter than its peers hold. They answer with the
 * entry that they hold, and the member continues above it.
 *
 * An answer costs as much as the changes in it. The rejected alternative is a queue for each peer, which costs peers ×
 * members.
 */

import { type BigMap, type BigMaps, plainMaps } from '../../base/big-map.ts'
import type { Config } from '../../base/config.ts'
import { hashText } from '../../base/hash.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { mulDiv } from '../../base/integer.ts'
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import { lowerBound } from '../../base/list.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type Availability, counterMaxAt, isMaterial, isPlausible } from './availability.ts'

/** What a peer was told: the changes up to `low`, and those after `gap` up to `high`. low ≤ gap ≤ high. */
interface Told {
  low: number
  gap: number
  high: number
}

interface Change {
  readonly number: number
  readonly member: MemberId
  /** The member that told us. */
  readonly from: MemberId
  /** When a broadcast told us. Undefined if a peer did. */
  readonly heardAt: Millis | undefined
}

export interface AvailabilityTableInit {
  readonly config: Config
  readonly self: MemberId
  readonly maps?: BigMaps | undefined
  /** Converts a time of the cluster to this member's `now`. Left out if they are the same. */
  readonly toNow?: (time: Millis) => Millis
}

/**
 * Each neighbour is spoken to within some ten seconds, so it knows everything that is older than this. A new neighbour
 * counts as a change.
 */
const calmMs = 120_000
/**
 * Up to this many members, each repeats its entry every `availabilityIntervalMs`. With more members the interval grows
 * by the square of their number.
 */
const refreshedMembers = 30
const refreshIntervalMaxMs = 3_600_000
/** The record of a started allocation waits 300 ms for its broadcast, or longer where much is being sent. */
const ownWaitMs = 1000
/** A member that has just come gets its links, and with them the broadcasts, a little later. */
const hearingAfterMs = 5000

export class AvailabilityTable {
  readonly #config: Config
  readonly #self: MemberId
  readonly #maps: BigMaps
  readonly #toNow: AvailabilityTableInit['toNow']
  #entries: BigMap<Availability>
  readonly #told = new Map<MemberId, Told>()
  /** Members that have sent a lower counter than the one held here, and have not been told so. */
  readonly #behind = new Set<MemberId>()
  /** How often a peer turned out to need entries although nothing had changed. */
  #repairs = 0
  /** In the order of the numbers. A change does not count if its member has a newer one. */
  #log: Change[] = []
  /** The number of the newest change of each member in the log. */
  readonly #newest = new SparseMap<MemberId, number>()
  /** The same as this member's entry in the table. It is here because it is read after every step. */
  #own: Availability | undefined
  /** All present members have heard the broadcasts since this time. */
  #hearingSince: Millis = Number.NEGATIVE_INFINITY
  #lastChange = 1
  #lastChangeAt: Millis = 0
  #ownSetAt: Millis | undefined
  /** Since when this member's own entry has been waiting for a broadcast. */
  #ownWaitsSince: Millis | undefined
  #broadcastAt: Millis | undefined
  /**
   * The greatest counter of this member that others hold. An earlier agent with a clock that was ahead may have sent
   * it.
   */
  #ownFloor = 0

  constructor({ config, self, maps = plainMaps, toNow }: AvailabilityTableInit) {
    this.#config = config
    this.#self = self
    this.#maps = maps
    this.#toNow = toNow
    this.#entries = maps.create<Availability>('members')
  }

  /** Begins with the entries of another table. They count as told to everyone. */
  adopt(other: AvailabilityTable): void {
    this.#entries = this.#maps.copy(other.#entries)
    this.#own = this.#entries.get(this.#self)
  }

  /** Returns true if the entry is sent, because it says something new or enough time has passed. */
  setOwn(entry: Availability, now: Millis): boolean {
    // If this member's time was corrected, others refuse its earlier counters, and all that would follow them.
    const counterMax = this.#counterMax(now)
    if (this.#ownFloor > counterMax) this.#ownFloor = 0
    const held = (this.#own?.counter ?? 0) > counterMax ? undefined : this.#own
    if (held !== undefined && this.#ownDueAt() <= now) this.#tellOwn(held, now)
    // The entry came from another table, so it was sent at some time within the last interval.
    this.#ownSetAt ??= now - (hashText(this.#self) % this.#intervalMs())
    const isDue = now - this.#ownSetAt >= this.#intervalMs()
    if (isDue) this.renewOwn(now)
    if (held !== undefined && !isDue && !this.isOvertaken && !isMaterial(held, entry)) return false
    const counter = Math.max(entry.counter, (held?.counter ?? 0) + 1, this.#ownFloor + 1)
    this.#ownSetAt = now
    this.#ownWaitsSince ??= now
    this.#own = counter === entry.counter ? entry : { ...entry, counter }
    this.#entries.set(this.#self, this.#own)
    return true
  }

  /**
   * Lets this member's entry be sent again with the present time. It may have been made while the clock was behind, and
   * then others keep that of an earlier life.
   */
  renewOwn(now: Millis): void {
    this.#ownFloor = Math.max(this.#ownFloor, counterMaxAt(this.#timeAt(now), 0) - 1)
  }

  /** Returns the entry that goes with this member's next broadcast, or undefined if others have it already. */
  takeOwn(now: Millis): Availability | undefined {
    const own = this.#own
    if (this.#ownWaitsSince === undefined || own === undefined) return undefined
    this.#ownWaitsSince = undefined
    this.#append(this.#self, this.#self, now, now)
    return own
  }

  /** This member's entry waits for a broadcast that is planned for this time. */
  expectBroadcast(at: Millis | undefined): void {
    this.#broadcastAt = at
  }

  /** When this member repeats its entry, or no longer waits for a broadcast. */
  deadline(): Millis | undefined {
    const againAt = (this.#ownSetAt ?? Number.POSITIVE_INFINITY) + this.#intervalMs()
    const at = Math.min(againAt, this.#ownDueAt())
    return at === Number.POSITIVE_INFINITY ? undefined : at
  }

  /** True if others may hold an entry of this member that hides its present one. `setOwn` then sends a new one. */
  get isOvertaken(): boolean {
    return this.#own !== undefined && this.#ownFloor > this.#own.counter
  }

  /** While this stays the same, a peer that has been told everything needs to be told nothing. */
  get version(): number {
    return this.#lastChange + this.#repairs
  }

  /** Returns what the peer has not been told, the newest first. */
  entriesFor(peer: MemberId, now: Millis): readonly Availability[] {
    if (this.hasTold(peer, now)) return none
    const told = this.#toldTo(peer)
    const entries: Availability[] = this.#behind.delete(peer) ? [this.#entries.get(peer)!] : []
    const newest = this.#lastChange
    const reached = this.#collect(peer, told, entries)
    told.high = newest
    // If not even the newest changes fit, the old range is forgotten. At worst some changes are sent twice.
    told.gap = reached
    if (reached === told.low) {
      told.low = newest
      told.gap = newest
    }
    const isInOrder = told.low <= told.gap && told.gap <= told.high
    invariant(isInOrder, 'what a peer was told of the free capacities is out of order')
    return entries
  }

  /** True if the peer needs to be told nothing until something changes. */
  hasTold(peer: MemberId, now: Millis): boolean {
    const told = this.#toldTo(peer)
    if (now - this.#lastChangeAt > calmMs) {
      told.high = this.#lastChange
      told.low = told.high
      told.gap = told.high
    }
    return told.high === this.#lastChange && told.low === told.gap && !this.#behind.has(peer)
  }

  /** Takes in the entries that are newer. Returns the members whose entries have changed. */
  learn(from: MemberId, entries: readonly Availability[], now: Millis): MemberId[] {
    const counterMax = this.#counterMax(now)
    const changed: MemberId[] = []
    for (const entry of entries.slice(0, limits.availabilityPerExchange)) {
      if (!isPlausible(entry, counterMax)) continue
      if (entry.member === this.#self) this.#ownFloor = Math.max(this.#ownFloor, entry.counter)
      else if (this.#isNewer(entry, counterMax)) {
        this.#put(entry, from, now)
        changed.push(entry.member)
      } else if (entry.member === from) this.#noteIfBehind(entry)
    }
    return changed
  }

  /** Takes in an entry that came with its member's broadcast. Returns true if it is newer. */
  hear(entry: Availability, now: Millis): boolean {
    const isOwn = entry.member === this.#self
    const counterMax = this.#counterMax(now)
    if (isOwn || !isPlausible(entry, counterMax)) return false
    if (!this.#isNewer(entry, counterMax)) {
      this.#noteIfBehind(entry)
      return false
    }
    this.#entries.set(entry.member, entry)
    this.#append(entry.member, entry.member, now, now)
    return true
  }

  get(member: MemberId): Availability | undefined {
    return this.#entries.get(member)
  }

  /** A member has come that was not here. */
  noteArrival(now: Millis): void {
    this.#hearingSince = now + hearingAfterMs
  }

  /** The table is not stored, so a peer that has restarted is told all entries again. */
  noteRestart(peer: MemberId, now: Millis): void {
    this.#told.delete(peer)
    this.#lastChangeAt = now
    this.#repairs += 1
    this.noteArrival(now)
  }

  forget(member: MemberId): void {
    this.#entries.delete(member)
    this.#newest.delete(member)
    this.#told.delete(member)
    this.#behind.delete(member)
  }

  #counterMax(now: Millis): number {
    return counterMaxAt(this.#timeAt(now), this.#config.maxClockDriftMs)
  }

  #timeAt(now: Millis): Millis {
    return now - (this.#toNow?.(0) ?? 0)
  }

  #ownDueAt(): Millis {
    if (this.#ownWaitsSince === undefined) return Number.POSITIVE_INFINITY
    return (this.#broadcastAt ?? this.#ownWaitsSince) + ownWaitMs
  }

  #tellOwn(own: Availability, now: Millis): void {
    this.#ownWaitsSince = undefined
    this.#put(own, this.#self, now)
  }

  /** An entry beyond `counterMax` was accepted while this member's time was wrong. Any other replaces it. */
  #isNewer({ member, counter }: Availability, counterMax: number): boolean {
    const held = this.#entries.get(member)
    if (held !== undefined) return counter > held.counter || held.counter > counterMax
    return this.#entries.size < limits.members
  }

  #noteIfBehind({ member, counter }: Availability): void {
    if (counter >= (this.#entries.get(member)?.counter ?? 0) || this.#behind.has(member)) return
    this.#behind.add(member)
    this.#repairs += 1
  }

  #put(entry: Availability, from: MemberId, now: Millis): void {
    this.#lastChange += 1
    this.#entries.set(entry.member, entry)
    this.#append(entry.member, from, now)
  }

  /**
   * Adds the change under the latest number. Peers that have been told everything up to that number are not told this
   * one.
   */
  #append(member: MemberId, from: MemberId, now: Millis, heardAt?: Millis): void {
    this.#lastChangeAt = now
    if (this.#newest.get(member) === this.#lastChange) return
    this.#newest.set(member, this.#lastChange)
    this.#log.push({ number: this.#lastChange, member, from, heardAt })
    if (this.#log.length > 64 && this.#log.length > 2 * this.#newest.size) this.#compact()
  }

  #compact(): void {
    this.#log = this.#log.filter(({ number, member }) => this.#newest.get(member) === number)
  }

  /**
   * Each entry is told to every member some ten times, so repeating them costs by the square of the number of members.
   */
  #intervalMs(): Millis {
    const crowd = Math.max(1, mulDiv(this.#entries.size, this.#entries.size, refreshedMembers ** 2))
    const intervalMs = this.#config.availabilityIntervalMs * crowd
    return intervalMs > refreshIntervalMaxMs ? Number.POSITIVE_INFINITY : intervalMs
  }

  #toldTo(peer: MemberId): Told {
    let told = this.#told.get(peer)
    if (told === undefined) {
      told = { low: 0, gap: 0, high: 0 }
      this.#told.set(peer, told)
    }
    return told
  }

  /**
   * Walks back over the changes that the peer was not told. Returns the number down to which it has been told all now.
   */
  #collect(peer: MemberId, { low, gap, high }: Told, entries: Availability[]): number {
    let i = this.#log.length - 1
    while (i >= 0) {
      const { number, member, from, heardAt } = this.#log[i]!
      if (number <= low) break
      if (number <= high && number > gap) {
        i = lastUpTo(this.#log, gap)
        continue
      }
      const allHeard = heardAt !== undefined && heardAt >= this.#hearingSince
      const isKnown = allHeard || from === peer || member === peer
      if (!isKnown && this.#newest.get(member) === number) {
        if (entries.length === limits.availabilityPerExchange) return number
        entries.push(this.#entries.get(member)!)
      }
      i--
    }
    return low
  }
}

/** Shared by all tables that have nothing to tell. */
const none: readonly Availability[] = []

/** Returns the index of the last change with a number of at most `number`, or -1. */
function lastUpTo(log: readonly Change[], number: number): number {
  return lowerBound(log, (change) => change.number <= number) - 1
}
