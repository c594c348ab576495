/** Collects what has changed for readers that keep something derived from the state, such as a routing table. */
import type { JobId, MemberId } from '../../base/id.ts'
import { invariant } from '../../base/invariant.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { Changes, Follower } from '../../contract/changes.ts'
import type { InventoryChange } from './inventory-change.ts'

/** Each feature has at most a few. */
const followersMax = 64
/** A follower that is further behind has to read everything again. */
const changesMax = 50_000

interface Collected {
  readonly keys: Set<string>
  readonly jobs: Set<JobId>
  readonly members: Set<MemberId>
}

interface Inbox {
  collected: Collected | undefined
}

export class Followers {
  readonly #inboxes = new SparseSet<Inbox>()

  follow(): Follower {
    invariant(this.#inboxes.size < followersMax, 'followers of the view were not closed')
    const inbox: Inbox = { collected: undefined }
    this.#inboxes.add(inbox)
    return {
      take(): Changes | undefined {
        const { collected } = inbox
        inbox.collected = { keys: new Set(), jobs: new Set(), members: new Set() }
        return collected
      },
      close: () => void this.#inboxes.delete(inbox),
    }
  }

  onRecordsChanged(keys: readonly string[], change: InventoryChange): void {
    if (this.#inboxes.size === 0) return
    this.#add('keys', keys)
    this.#add('jobs', change.jobs)
    this.#add('jobs', change.placedJobs)
    this.#add('members', change.members)
  }

  onJobsChanged(jobs: readonly JobId[]): void {
    this.#add('jobs', jobs)
  }

  onMembersChanged(members: readonly MemberId[]): void {
    if (this.#inboxes.size > 0) this.#add('members', members)
  }

  #add(part: keyof Collected, names: readonly string[]): void {
    for (const inbox of this.#inboxes) {
      const changed = inbox.collected?.[part]
      if (changed === undefined) continue
      for (const name of names) changed.add(name)
      if (changed.size > changesMax) inbox.collected = undefined
    }
  }
}
