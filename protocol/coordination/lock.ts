/**
 * This node's claim on one scope. It asks the arbiters one after the other in the order of their ids, so two claims
 * never wait for each other. An arbiter that does not answer is skipped: conditional writes stay available in a network
 * partition.
 */
import type { MemberId, Millis } from '../base/id.ts'
import type { LockResponse, Post } from '../contract/coordination.ts'
import { claimMs } from './arbiter.ts'
import { type Base, type Bases, fitting, type Scope } from './base.ts'

const repeatMs = 500
/** Requests are counted, and not the time, so that a pause of this agent does not look like a silent arbiter. */
const unansweredMax = 4
/** After a longer gap between two requests, the claim may have expired at the arbiter. */
const gapMaxMs = claimMs - 1000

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

  constructor(init: LockInit) {
    this.#init = init
  }

  get id(): number {
    return this.#init.id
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

  /** Asks the next arbiter if its turn has come. Returns true while this node may decide the scope. */
  acquire(now: Millis): boolean {
    for (const [i, member] of this.#init.arbiters.entries()) {
      if (i === this.#asked.length) {
        this.#asked.push({
          member,
          unanswered: 0,
          lastAskedAt: now,
          renewedSince: 0,
          grantedAt: undefined,
        })
        this.#repeatAt ??= now + repeatMs
        this.#ask(this.#asked[i]!, now)
      }
      const asked = this.#asked[i]!
      const isSilent = asked.unanswered > unansweredMax && !this.#init.isAwaited(member)
      const isSkipped = isSilent || !this.#init.isAlive(member)
      if (!isSkipped && !isHeld(asked, now)) return false
    }
    this.#acquiredWith ??= this.#init.bases.of(this.#init.scope.keys)
    return true
  }

  onResponse(from: MemberId, { isGranted, isWanted, sentAt }: LockResponse): void {
    const asked = this.#asked.find(({ member }) => member === from)
    if (asked === undefined) return
    asked.unanswered = 0
    if (isGranted && isWanted) this.#isWanted = true
    if (isGranted) asked.grantedAt = Math.max(sentAt, asked.grantedAt ?? 0)
    else if (sentAt > (asked.grantedAt ?? 0)) asked.grantedAt = undefined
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
    const { id, scope, bases, post } = this.#init
    const records = before === undefined ? [] : fitting(bases.newerThan(before))
    for (const { member } of this.#asked)
      post(member, { type: 'lock-release', scope: scope.name, id, records })
  }

  #ask(asked: Asked, now: Millis): void {
    const { id, scope, bases, post } = this.#init
    asked.unanswered += 1
    if (now >= asked.lastAskedAt + gapMaxMs) asked.renewedSince = Math.floor(now)
    asked.lastAskedAt = now
    const base = [...bases.of(scope.keys)]
    post(asked.member, {
      type: 'lock-request',
      scope: scope.name,
      id,
      sentAt: Math.floor(now),
      base,
    })
  }
}

/** The age of a grant does not matter, because all answers of a busy arbiter are old. */
function isHeld({ grantedAt, renewedSince, lastAskedAt }: Asked, now: Millis): boolean {
  return grantedAt !== undefined && grantedAt >= renewedSince && now < lastAskedAt + gapMaxMs
}
