/**
 * Tasks outlive their agent, and then nobody reports whether they still run. Their tokens stay valid for a while,
 * unless the cluster knows that they must have ended.
 */
import { LruMap } from 'toad-cache'
import type { MemberId } from '../../../protocol/base/id.ts'
import { limits } from '../../../protocol/base/limits.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isStrict } from '../../../protocol/placement/job/strict.ts'
import { isGoneForGood } from '../../../protocol/placement/state/forgotten.ts'

export const tokenGraceMs = 15 * 60_000

export interface TokenGraceInit {
  view(): Pick<ClusterView, 'specs' | 'record' | 'memberState'>
  /** A monotonic clock. */
  now(): number
  readonly leaseMs: number
}

export class TokenGrace {
  readonly #init: TokenGraceInit
  readonly #startedAt: number
  /** Null while the member is present. One that this agent has never seen present counts from the agent's start. */
  readonly #absentSince = new LruMap<number | null>(limits.members)

  constructor(init: TokenGraceInit) {
    this.#init = init
    this.#startedAt = init.now()
  }

  noteMember(member: MemberId, isPresent: boolean): void {
    if (isPresent) this.#absentSince.set(member, null)
    else if (this.#absentSince.get(member) === null) this.#absentSince.set(member, this.#init.now())
  }

  /** Whether the tokens of a lost allocation are still valid. */
  covers({ member, body }: AllocationView): boolean {
    const { view, now, leaseMs } = this.#init
    const spec = view().specs(body.job)?.activeSpec
    const isForgotten = isGoneForGood(
      { read: (key) => view().record(key), stateOf: (id) => view().memberState(id) },
      member,
    )
    if (spec === undefined || isForgotten) return false
    const since = this.#absentSince.get(member)
    const absentMs = since === null ? 0 : now() - (since ?? this.#startedAt)
    // The guard of a singleton kills it when its lease expires.
    return absentMs < (isStrict(spec) ? leaseMs : tokenGraceMs)
  }
}
