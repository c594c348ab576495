/**
 * An arbiter lets one node at a time decide a scope, in the order of their requests. A grant brings the newest records
 * of the scope, and a release returns what was written. So each holder decides by the write of the one before it.
 *
 * Locks are only in memory. A scope has two arbiters, so one may restart or change while the other keeps the order.
 */
import type { MemberId, Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { LockRelease, LockRequest, Post } from '../contract/coordination.ts'
import { type Bases, fitting } from './base.ts'

/** A claim that is not repeated for this long is dropped. */
export const claimMs = 3000
const sweepMs = 250

interface Claim {
  readonly from: MemberId
  request: LockRequest
  heardAt: Millis
}

export class Arbiter {
  readonly #bases: Bases
  readonly #post: Post
  readonly #isPresent: (member: MemberId) => boolean
  /** By scope. The first claim holds the lock. */
  readonly #queues = new SparseMap<string, Claim[]>()
  #claims = 0
  #sweepAt: Millis | undefined

  constructor(bases: Bases, post: Post, isPresent: (member: MemberId) => boolean) {
    this.#bases = bases
    this.#post = post
    this.#isPresent = isPresent
  }

  get deadline(): Millis | undefined {
    return this.#claims > 0 ? this.#sweepAt : undefined
  }

  onRequest(from: MemberId, request: LockRequest, now: Millis): void {
    const queue = this.#queues.get(request.scope) ?? []
    const known = queue.find((each) => each.from === from && each.request.id === request.id)
    const claim = known ?? { from, request, heardAt: now }
    claim.request = request
    claim.heardAt = now
    if (known === undefined && this.#claims < limits.lockClaims) {
      if (this.#claims++ === 0) this.#sweepAt = now + sweepMs
      queue.push(claim)
      this.#queues.set(request.scope, queue)
    }
    this.#answer(claim, queue)
    // The holder may only be keeping the lock for its next write.
    if (queue[1] === claim) this.#answer(queue[0]!, queue)
  }

  onRelease(from: MemberId, { scope, id }: LockRelease): void {
    this.#drop(scope, (claim) => claim.from === from && claim.request.id === id)
  }

  onDeadline(now: Millis): void {
    this.#sweepAt = now + sweepMs
    for (const scope of [...this.#queues.keys()])
      this.#drop(scope, ({ from, heardAt }) => now >= heardAt + claimMs || !this.#isPresent(from))
  }

  #drop(scope: string, isOver: (claim: Claim) => boolean): void {
    const queue = this.#queues.get(scope) ?? []
    const rest = queue.filter((claim) => !isOver(claim))
    this.#claims -= queue.length - rest.length
    if (rest.length === 0) return void this.#queues.delete(scope)
    this.#queues.set(scope, rest)
    if (rest[0] !== queue[0]) this.#answer(rest[0]!, rest)
  }

  #answer(claim: Claim, queue: readonly Claim[]): void {
    const { scope, id, sentAt, base } = claim.request
    const isGranted = queue[0] === claim
    const isWanted = queue.length > 1
    const records = isGranted ? fitting(this.#bases.newerThan(base)) : []
    this.#post(claim.from, {
      type: 'lock-response',
      scope,
      id,
      sentAt,
      isGranted,
      isWanted,
      records,
    })
  }
}
