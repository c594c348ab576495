/**
 * Finds out what time it is. A member starts with the time of its machine, which may be wrong by seconds or by years,
 * and compares it with what its peers say. If most of them have another time, it follows them: forward by a leap of
 * its own `now`, as if it had slept, and back by writing for others in their time, because its own `now` never goes
 * back (see base/cluster-time.ts).
 *
 * Somebody may set the machine's clock later. That moves nobody, unless most members find their machines ahead of the
 * cluster's time for a minute: then all go forward together. So a site that started without NTP comes to the right
 * time once it has it. Together they never go back, because what was written last would then be older than what it
 * replaced. Only schedules do (schedule-lag.ts). Absent members count too, so the minority side of a network partition
 * does not follow its own machines.
 *
 * The journal may know a later time than the machine. Then either the journal was written by a clock that was ahead,
 * or the machine has lost its time. The journal is believed until others have been heard or nobody has been there for
 * a while. If there never was another member, and the machine's time is possible, the machine is believed. A machine
 * that was known to be ahead is taken to be ahead still.
 */

import { ClusterTime } from '../base/cluster-time.ts'
import { earliest } from '../base/deadline.ts'
import { type MemberId, type Millis, millisOf, type Stamp } from '../base/id.ts'
import { invariant } from '../base/invariant.ts'
import { isMinority } from '../base/majority.ts'
import type { EffectSink } from '../contract/effect.ts'
import type { Ack } from '../membership/message.ts'
import { type ClockReading, majorityOffset } from './majority-time.ts'
import type { ClockMessage } from './message.ts'
import { PeerClocks } from './peer-clocks.ts'
import { ScheduleLag } from './schedule-lag.ts'
import { Survey } from './survey.ts'

/**
 * Every member that can be reached is heard by then: a probe a second, and some for links that have to be made first.
 */
const aloneMs = 10_000
/** Machines have to be ahead for this long, in case a clock that was set by mistake is set right again. */
const steadyMs = 60_000
/** All members go forward within seconds of each other. For so long nobody is followed back. */
const togetherMs = 10_000
/** The beginning of 2025. There was no agent before. */
const earliestPossibleMs = 1_735_689_600_000
/** A board without a battery begins with a time that it saved at most this long ago. */
const savedWithinMs = 86_400_000
/** In a large cluster a member compares its clock with a few others only. */
const witnessesEnough = 4

export interface TimekeeperInit {
  readonly self: MemberId
  /** Two members that are each right within half of this never refuse each other's records. */
  readonly maxClockDriftMs: Millis
  readonly isPresent: (member: MemberId) => boolean
  readonly present: () => readonly MemberId[]
  /** Its ack tells the member's time. */
  readonly probe: (member: MemberId, now: Millis, out: EffectSink) => void
  /** Whether no other member is known, not even a dead one. */
  readonly isLone: () => boolean
  /**
   * For each member that is present, how far its machine is ahead of the cluster's time. Empty where so few machines
   * are wrong that they cannot be most.
   */
  readonly machinesAhead: () => readonly Millis[]
  /** How far the member last said that its machine is ahead of the cluster's time. */
  readonly machineAheadOf: (member: MemberId) => Millis
  /** All members but those that have left or were forgotten, this one included. */
  readonly expected: () => readonly MemberId[]
  /** The members that were shut down without a drain. They may return. */
  readonly shutDown: () => readonly MemberId[]
}

interface MachinesAhead {
  readonly aheadMs: Millis
  readonly followedAt: Millis
  /** How many members were expected then. Those that come later may make it a minority. */
  readonly among: number
}

export class Timekeeper {
  readonly time = new ClusterTime()
  readonly #lag = new ScheduleLag()
  readonly #survey = new Survey()
  readonly #init: TimekeeperInit
  readonly #toleranceMs: Millis
  readonly #peers: PeerClocks
  /** What is added to the driver's clock. */
  #leapMs: Millis = 0
  /** What is added besides from the next step on. */
  #nextLeapMs: Millis = 0
  /** How far the machine's clock is ahead of the driver's. */
  #machineMs: Millis = 0
  /** How far others were last told that our machine is ahead. */
  #toldAheadMs: Millis = 0
  /** Since when this member has kept its time. */
  #since: Millis = 0
  /** The time of the start is in doubt until then at the latest. Undefined once it is not. */
  #doubtedUntil: Millis | undefined
  /** Most machines were found to be ahead, and are followed then unless ours is set back before. */
  #machines: MachinesAhead | undefined
  #togetherUntil: Millis = Number.NEGATIVE_INFINITY
  #hasMoved = false
  #hasStarted = false
  /** An earlier life or another member has had our time. That of a new node may be wrong by any amount. */
  #wasShared = false

  constructor(init: TimekeeperInit) {
    this.#init = init
    this.#toleranceMs = Math.floor(init.maxClockDriftMs / 2)
    this.#peers = new PeerClocks(this.#toleranceMs)
  }

  /** Begins a step: the core's `now` for the driver's. */
  read(driverNow: Millis): Millis {
    if (this.#nextLeapMs !== 0) this.#leap(this.#nextLeapMs)
    return driverNow + this.#leapMs
  }

  /** The driver's time for the core's `now`. It only counts on, also where `now` leaps. */
  steadyTime(now: Millis): Millis {
    return now - this.#leapMs
  }

  /**
   * The driver's time for one of the core's. It is in the past while a leap is to come, so that a step comes at once.
   */
  toDriver(at: Millis | undefined): Millis | undefined {
    if (this.#nextLeapMs !== 0) return 0
    return at === undefined ? undefined : at - this.#leapMs
  }

  /**
   * `lastMs` is the last time that an earlier life knew, and undefined in the first life. `toldAheadMs` is how far that
   * life said that its machine was ahead.
   */
  start(lastMs: Millis | undefined, toldAheadMs: Millis, now: Millis): void {
    this.#hasStarted = true
    this.#since = now
    this.#toldAheadMs = toldAheadMs
    if (lastMs === undefined) return
    this.#wasShared = true
    this.#doubtedUntil = now + aloneMs
    const isBehind = lastMs > now + this.#init.maxClockDriftMs
    if (isBehind && this.#isMachineBelieved(lastMs, now)) return
    if (isBehind) this.time.offsetMs = lastMs - now
    else if (this.#isStillAhead(lastMs, now)) this.time.offsetMs = -toldAheadMs
    this.#lag.correct(-toldAheadMs)
  }

  /** If the machine was set right meanwhile, the corrected time would be earlier than the journal's. */
  #isStillAhead(lastMs: Millis, now: Millis): boolean {
    if (this.#toldAheadMs <= 0 || this.#init.isLone()) return false
    return now - this.#toldAheadMs >= lastMs - this.#init.maxClockDriftMs
  }

  /** A board without a battery begins with a year long past, or with the time that it saved within the last day. */
  #isMachineBelieved(lastMs: Millis, now: Millis): boolean {
    return this.#init.isLone() && now >= earliestPossibleMs && lastMs - now > savedWithinMs
  }

  /** Whether others have to be asked for the time before anybody is told how long we were away. */
  get isDoubted(): boolean {
    return this.#doubtedUntil !== undefined
  }

  /** A member that knows no other has nobody to ask. */
  get isKnown(): boolean {
    if (!this.#hasStarted || this.#nextLeapMs !== 0) return false
    return !this.isDoubted || this.#init.isLone()
  }

  /** Whether our time is the driver's, and nothing is about to change that. */
  get isPlain(): boolean {
    return this.#leapMs + this.#nextLeapMs === 0 && this.time.offsetMs === 0 && !this.isDoubted
  }

  /** Whether the time has become known or has changed, and `takeMove` has not told so yet. */
  get hasMoved(): boolean {
    return this.#hasMoved
  }

  takeMove(): boolean {
    const hasMoved = this.#hasMoved
    this.#hasMoved = false
    return hasMoved
  }

  /**
   * The median of our time and those of the members that we compare with. It hardly changes when another member takes
   * over from us, although each of our clocks is some seconds off.
   */
  medianAt(now: Millis): Millis {
    const others = this.#peers.readings(this.#init.isPresent, now)
    const offsets = [this.time.offsetMs, ...others.map(({ offsetMs }) => offsetMs)]
    offsets.sort((a, b) => a - b)
    return now + offsets[Math.floor((offsets.length - 1) / 2)]!
  }

  /** How far the time by which schedules go is behind the cluster's. */
  get scheduleLagMs(): Millis {
    return this.#lag.ms
  }

  /** How far a machine is ahead of most others that is so far ahead of the cluster's time; 0 while it is right. */
  aheadOfMost(aheadMs: Millis): Millis {
    const ms = aheadMs + this.#lag.seenMs
    return Math.abs(ms) > this.#toleranceMs ? ms : 0
  }

  agreesWith(member: MemberId): boolean {
    return this.#peers.has(member) && !this.#peers.differs(member, this.time.offsetMs)
  }

  /**
   * Whether it is safe to delete what was to be kept for `keepMs`, until `until`. Our time may be wrong, so either we
   * have counted that long ourselves, or a quorum has our time and machines that are past `until` too. Members
   * that were only shut down count, or the last one that runs would be a quorum.
   */
  hasSurelyPassed(until: Millis, keepMs: Millis, now: Millis): boolean {
    if (now < until) return false
    if (now - this.#since >= keepMs) return true
    const { self, isPresent, expected, shutDown, machineAheadOf } = this.#init
    const agreeing = this.#peers
      .readings(isPresent, now)
      .map(({ member }) => member)
      .filter((member) => this.agreesWith(member))
    const witnesses = [self, ...agreeing].filter((member) => now + machineAheadOf(member) >= until)
    if (witnesses.length >= witnessesEnough) return true
    return !isMinority(witnesses.length, expected().length + shutDown().length)
  }

  /** Whether a time that somebody tells now is about ours. */
  isNear(stamp: Stamp, now: Millis): boolean {
    return Math.abs(millisOf(stamp) - this.time.at(now)) <= this.#toleranceMs
  }

  /** A member has answered the probe that was sent at `askedAt`, or one that is forgotten. */
  onAck(
    from: MemberId,
    { exchange }: Ack,
    askedAt: Millis | undefined,
    now: Millis,
    out: EffectSink,
  ): void {
    if (askedAt === undefined) return
    for (const member of this.#survey.onAck(from, this.steadyTime(now))) this.#peers.forget(member)
    this.#peers.hear(from, millisOf(exchange.clock), askedAt, now)
    const differs = this.#peers.differs(from, this.time.offsetMs)
    if (this.agreesWith(from)) this.#wasShared = true
    if (differs && this.#peers.isToBeTold(from, now)) this.#tellAge(from, false, now, out)
    const isUnchanged = (differs || this.isDoubted) && this.#compare(now) === 'unchanged'
    if (isUnchanged) this.#askOthers(now, out)
  }

  #askOthers(now: Millis, out: EffectSink): void {
    const { self, present, probe } = this.#init
    if (!this.#survey.isDue(this.steadyTime(now))) return
    for (const member of this.#survey.start(self, present(), this.steadyTime(now)))
      probe(member, now, out)
  }

  onMessage(from: MemberId, { ageMs, isReply }: ClockMessage, now: Millis, out: EffectSink): void {
    this.#peers.noteAge(from, ageMs, now)
    if (!isReply) this.#tellAge(from, true, now, out)
    this.#compare(now)
  }

  /** The machine's clock was set, or has gone at another speed than the driver's. */
  onMachineSet(aheadMs: Millis): void {
    this.#machineMs = aheadMs
  }

  /**
   * How far the machine's clock is ahead of the cluster's time; 0 while it is right. It is in whole seconds, rather too
   * many than too few, so that no schedule is early.
   */
  get machineAheadMs(): Millis {
    if (this.isDoubted) return this.#toldAheadMs
    const aheadMs = this.#machineMs - this.#leapMs - this.time.offsetMs
    if (Math.abs(aheadMs) <= this.#toleranceMs) return 0
    return Math.sign(aheadMs) * Math.ceil(Math.abs(aheadMs) / 1000) * 1000
  }

  /** The same if it has changed since others were told, and undefined if not. */
  takeMachineChange(): Millis | undefined {
    const aheadMs = this.machineAheadMs
    const isSame = (aheadMs === 0) === (this.#toldAheadMs === 0)
    if (isSame && Math.abs(aheadMs - this.#toldAheadMs) <= this.#toleranceMs) return undefined
    this.#toldAheadMs = aheadMs
    return aheadMs
  }

  deadline(): Millis | undefined {
    return earliest(this.#doubtedUntil, this.#machines?.followedAt, this.#lag.deadline())
  }

  onDeadlines(now: Millis): void {
    if (this.#doubtedUntil !== undefined && now >= this.#doubtedUntil)
      this.#settleOn(this.time.offsetMs, now)
    if (this.#machines !== undefined && now >= this.#machines.followedAt)
      this.#followMachines(this.#machines.aheadMs, now)
  }

  /** To be called when members may have told other times of their machines. */
  lookAtMachines(now: Millis): void {
    if (this.#toldAheadMs <= 0) {
      this.#machines = undefined
      return
    }
    const { expected } = this.#init
    if (this.#machines !== undefined && expected().length <= this.#machines.among) return
    const aheadMs = this.#machinesAheadMs()
    this.#machines =
      aheadMs > 0 ? { aheadMs, followedAt: now + steadyMs, among: expected().length } : undefined
  }

  /** The same for schedules, which also follow machines that are behind. Returns whether their time has moved. */
  lookAtSchedules(now: Millis): boolean {
    if (this.isDoubted || this.#nextLeapMs !== 0) return false
    return this.#lag.look(this.#init.machinesAhead, now - this.#since < steadyMs, now)
  }

  #followMachines(aheadMs: Millis, now: Millis): void {
    this.#machines = undefined
    this.#settleOn(this.time.offsetMs + aheadMs, now)
    // `now` leaps by less than `aheadMs` if it was ahead of the cluster's time already.
    this.#togetherUntil = now + this.#nextLeapMs + togetherMs
  }

  /** By how much most machines are ahead at least. */
  #machinesAheadMs(): Millis {
    const { machinesAhead, machineAheadOf, expected } = this.#init
    if (machinesAhead().length === 0) return 0
    const sorted = expected()
      .map(machineAheadOf)
      .sort((a, b) => a - b)
    return Math.max(0, sorted[Math.floor((sorted.length - 1) / 2)] ?? 0)
  }

  #compare(now: Millis): 'undecided' | 'unchanged' | 'settled' {
    if (now < this.#togetherUntil || this.#nextLeapMs !== 0) return 'undecided'
    if (this.#survey.isOpen(this.steadyTime(now))) return 'undecided'
    const { self, isPresent } = this.#init
    const { offsetMs } = this.time
    const own: ClockReading = { member: self, offsetMs, ageMs: now - this.#since }
    const others = this.#peers.readings(isPresent, now)
    if (others.length === 0) return 'undecided'
    const right = majorityOffset(own, others, this.#toleranceMs)
    if (right === undefined) return 'undecided'
    if (right === offsetMs && !this.isDoubted) return 'unchanged'
    // After a restart, the lag that is remembered is that behind the others' time.
    if (!this.isDoubted) this.#lag.correct(right - offsetMs)
    this.#settleOn(right, now)
    return 'settled'
  }

  /** The cluster's time is `now` and this offset. */
  #settleOn(offsetMs: Millis, now: Millis): void {
    if (this.#wasShared && !this.isDoubted) this.#noteSkipped(this.time.at(now), now + offsetMs)
    this.#doubtedUntil = undefined
    this.#hasMoved = true
    if (offsetMs !== this.time.offsetMs) this.#since = now
    this.time.offsetMs = offsetMs
    this.#nextLeapMs = Math.max(0, offsetMs)
  }

  /** Only the longest leap is kept. One that is taken back does not count. */
  #noteSkipped(from: Millis, to: Millis): void {
    const { skipped = { from: 0, to: 0 } } = this.time
    if (to - from > skipped.to - skipped.from) this.time.skipped = { from, to }
    else if (to < skipped.to - this.#toleranceMs) this.time.skipped = undefined
  }

  #leap(byMs: Millis): void {
    invariant(byMs > 0, `the clock of this member was to leap by ${byMs} ms, and only goes forward`)
    this.#nextLeapMs = 0
    this.#leapMs += byMs
    this.time.offsetMs -= byMs
    this.#since += byMs
    this.#machines = undefined
    this.#peers.leap(byMs)
    this.#lag.leap(byMs)
  }

  #tellAge(to: MemberId, isReply: boolean, now: Millis, out: EffectSink): void {
    const ageMs = Math.max(0, now - this.#since)
    out.push({ type: 'send', to, message: { type: 'clock', ageMs, isReply } })
  }
}
