/**
 * A voter that starts from an old or damaged disk has lost promises, so two quorums may no longer overlap in it. Its
 * votes are provisional: they count only if all voters agree, and it promises no lease.
 *
 * To vote again, it waits until its lost promises to hosts have expired, and then has the list chosen again under a new
 * generation (voter-keeper.ts). That outdates its lost ballots, and shows that a quorum has all quorum writes.
 */
import type { Config } from '../../base/config.ts'
import type { Millis } from '../../base/id.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import type { PlacementContext } from '../state/context.ts'

const key = 'voter-rolled-back'

/** `unconfirmed`: the member has not compared its records with another since it started. */
export type DiskDoubt = 'unconfirmed' | 'rolled-back'

export interface OldDiskInit {
  readonly config: Pick<Config, 'leaseMs'>
  readonly context: Pick<PlacementContext, 'disk' | 'canPersist' | 'steadyTime'>
}

export class OldDisk {
  readonly #init: OldDiskInit
  /** It is in the journal, because the replica knows of the old disk only until the next restart. */
  #isMarked = false
  #isUnwritten = false
  /** When this life has first known of it, in steady time. */
  #noticedAt: Millis | undefined

  constructor(init: OldDiskInit) {
    this.#init = init
  }

  restore(journal: Iterable<StoreWrite>): void {
    for (const entry of journal) if (entry.key === key) this.#isMarked = true
  }

  /** Why the votes of this member are provisional. Undefined if they are not. */
  get doubt(): DiskDoubt | undefined {
    const { disk = 'current', wasRolledBack = false } = this.#init.context.disk?.() ?? {}
    if (this.#isMarked || (wasRolledBack && this.#noticedAt === undefined)) return 'rolled-back'
    return disk === 'current' ? undefined : 'unconfirmed'
  }

  /** Returns true if the old disk is news. */
  notice(now: Millis): boolean {
    if (this.#noticedAt !== undefined || this.doubt !== 'rolled-back') return false
    this.#noticedAt = this.#init.context.steadyTime(now)
    this.#isMarked = true
    this.#isUnwritten = true
    return true
  }

  /** From when on the list may be chosen again. Undefined if that is not needed. */
  renewsAt(now: Millis): Millis | undefined {
    const { config, context } = this.#init
    if (!this.#isMarked || this.#noticedAt === undefined) return undefined
    return now - context.steadyTime(now) + this.#noticedAt + 3 * config.leaseMs
  }

  onRenewed(): void {
    this.#isMarked = false
    this.#isUnwritten = true
  }

  /** What this step has to persist. The mark is written again after a failure of the disk. */
  takeWrites(): StoreWrite[] {
    const canPersist = this.#init.context.canPersist()
    if (this.#isMarked && !canPersist) this.#isUnwritten = true
    if (!this.#isUnwritten || !canPersist) return []
    this.#isUnwritten = false
    return [{ key, value: this.#isMarked || null }]
  }
}
