/**
 * This node's claim on one scope. It asks both arbiters at once. If the first one has another holder, the claim at the
 * second is withdrawn until the first has granted, so two claims never wait for each other. An arbiter that does not
 * answer is skipped: conditional writes stay available in a network partition.
 */
import type { MemberId, Millis } from '../base/id.ts'
import type { LockResponse, Post } from '../contract/coordination.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import { claimMs } from './arbiter.ts'
import { type Base, type Bases, fitting, type Scope } from './base.ts'

const repeatMs = 500
/** Requests are counted, and not the time, so that a pause of this agent does not look like a silent arbiter. */
const unansweredMax = 4
/** After a longer gap between two requests, the claim may have expired at the arbiter. */
const gapMaxMs = claimMs - 1000

/** A withdrawn claim is made again with the next ID, so that its late messages do not count. */
export const idsPerLock = 2

export interface LockInit {
  readonly id: number
  readonly scope: Scope
  /** They are sorted. */
  readonly arbiters: readonly MemberId[]
  readonly bases: Bases
  readonly post: Post
  readonly isAlive: (member: MemberId) => boolean
  /** Such an arbiter is not skipped, although it is silent. */
  readonly isAwaited: (member: MemberId) => boolean
}

interface Asked {
  readonly member: MemberId
  readonly id: number
  unanswered: number
  lastAskedAt: Millis
  /** The claim has been renewed without a gap since then. */
  renewedSince: Millis
  /** When the request was sent that the last grant has answered. */
  grantedAt: Millis | undefined
}

export class Lock {
  readonly #init: LockInit
  readonly #asked: Asked[] = []
  #repeatAt: Millis | undefined
  /** The versions of the scope when the lock was first acquired. */
  #acquiredWith: Base | undefined
  #isWanted = false
  #isContended = false
  #asksInOrder = false

  constructor(init: LockInit) {
    this.#init = init
  }

  get id(): number {
    return this.#init.id
  }

  /** An arbiter has answered that another claim holds the lock. */
  get isContended(): boolean {
    return this.#isContended
  }

  /** Whether it may be kept for a further write: no other claim waits, and it has all of its grants. */
  isUncontended(now: Millis): boolean {
    return !this.#isWanted && this.#asked.every((asked) => isHeld(asked, now))
  }

  hasArbiters(arbiters: readonly MemberId[]): boolean {
    return arbiters.join() === this.#init.arbiters.join()
  }

  covers(keys: readonly string[]): boolean {
    return keys.every((key) => this.#init.scope.keys.includes(key))
  }

  get deadline(): Millis | undefined {
    return this.#repeatAt
  }

  /** No arbiter drops the claim before this time, even if this agent freezes now. */
  get safeUntil(): Millis {
    return Math.min(...this.#asked.map(({ lastAskedAt }) => lastAskedAt)) + gapMaxMs
  }

  /** Asks the arbiters whose turn has come. Returns true while this node may decide the scope. */
  acquire(now: Millis): boolean {
    let isWaiting = false
    for (const [i, member] of this.#init.arbiters.entries()) {
      if (isWaiting && this.#asksInOrder) break
      const asked = this.#asked[i] ?? this.#claimAt(member, now)
      // Silence counts for one arbiter at a time. Otherwise a short outage would skip both.
      if (isWaiting) asked.unanswered = 0
      const isSilent = asked.unanswered > unansweredMax && !this.#init.isAwaited(member)
      const isSkipped = isSilent || !this.#init.isAlive(member)
      isWaiting ||= !isSkipped && !isHeld(asked, now)
    }
    if (!isWaiting) this.#acquiredWith ??= this.#init.bases.of(this.#init.scope.keys)
    return !isWaiting
  }

  /** Returns false if the response is for another claim. */
  onResponse(from: MemberId, { id, isGranted, isWanted, sentAt }: LockResponse): boolean {
    const asked = this.#asked.find((each) => each.member === from && each.id === id)
    if (asked === undefined) return false
    asked.unanswered = 0
    if (isGranted && isWanted) this.#isWanted = true
    if (isGranted) asked.grantedAt = Math.max(sentAt, asked.grantedAt ?? 0)
    else if (sentAt > (asked.grantedAt ?? 0)) asked.grantedAt = undefined
    if (asked.grantedAt === undefined) this.#onRefused(asked)
    return true
  }

  /** The grants count no more. The next repeated requests bring new ones. */
  forgetGrants(now: Millis): void {
    for (const asked of this.#asked) asked.renewedSince = Math.floor(now) + 1
  }

  onDeadline(now: Millis): void {
    if (this.#repeatAt === undefined || now < this.#repeatAt) return
    this.#repeatAt = now + repeatMs
    for (const asked of this.#asked) this.#ask(asked, now)
  }

  /** The arbiters get what was written under the lock. */
  release(): void {
    const before = this.#acquiredWith
    const records = before === undefined ? [] : fitting(this.#init.bases.newerThan(before))
    for (const asked of this.#asked) this.#releaseAt(asked, records)
  }

  #claimAt(member: MemberId, now: Millis): Asked {
    const asked: Asked = {
      member,
      id: this.#asksInOrder ? this.id + 1 : this.id,
      unanswered: 0,
      lastAskedAt: now,
      renewedSince: 0,
      grantedAt: undefined,
    }
    this.#asked.push(asked)
    this.#repeatAt ??= now + repeatMs
    this.#ask(asked, now)
    return asked
  }

  #onRefused(asked: Asked): void {
    this.#isContended = true
    if (asked !== this.#asked[0] || this.#asksInOrder || this.#acquiredWith !== undefined) return
    this.#asksInOrder = true
    for (const later of this.#asked.splice(1)) this.#releaseAt(later, [])
  }

  #releaseAt({ member, id }: Asked, records: ReplicaRecord[]): void {
    this.#init.post(member, { type: 'lock-release', scope: this.#init.scope.name, id, records })
  }

  #ask(asked: Asked, now: Millis): void {
    const { scope, bases, post } = this.#init
    asked.unanswered += 1
    if (now >= asked.lastAskedAt + gapMaxMs) asked.renewedSince = Math.floor(now)
    asked.lastAskedAt = now
    const base = [...bases.of(scope.keys)]
    post(asked.member, {
      type: 'lock-request',
      scope: scope.name,
      id: asked.id,
      sentAt: Math.floor(now),
      base,
    })
  }
}

/** The age of a grant does not matter, because all answers of a busy arbiter are old. */
function isHeld({ grantedAt, renewedSince, lastAskedAt }: Asked, now: Millis): boolean {
  return grantedAt !== undefined && grantedAt >= renewedSince && now < lastAskedAt + gapMaxMs
}
