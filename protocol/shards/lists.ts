/** Reads the hosts' lists of sharded records (records/kept.ts), which all nodes have. */
import type { JobId, MemberId } from '../base/id.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import { entriesOf, type KeptBody, type ShardedEntry } from '../records/kept.ts'
import { firstIdOf, kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'

interface Index {
  readonly lists: Map<MemberId, KeptBody>
  readonly hosts: Map<number, Set<MemberId>>
}

const emptyList: KeptBody = { keys: [] }

export class Lists {
  readonly #replica: Replica
  /** Only the view needs it, so most simulated nodes have none. */
  #index: Index | undefined

  constructor(replica: Replica) {
    this.#replica = replica
  }

  of(host: MemberId): KeptBody {
    return kinds.kept.read(this.#replica.value(kinds.kept.key(host)) ?? null) ?? emptyList
  }

  entries(job: JobId, host: MemberId): ShardedEntry[] {
    return entriesOf(this.of(host), keyOfJob(job))
  }

  allHosts(): MemberId[] {
    return this.#replica.keys(kinds.kept.prefix).map(firstIdOf)
  }

  /** The hosts that list a record of the job, in no order. */
  hostsOf(job: JobId): MemberId[] {
    if (this.#index === undefined) {
      this.#index = { lists: new Map(), hosts: new Map() }
      for (const host of this.allHosts()) this.onChanged(host)
    }
    return [...(this.#index.hosts.get(keyOfJob(job)) ?? [])]
  }

  /** Returns the shards whose entries have changed, or none while nobody has read the index. */
  onChanged(host: MemberId): number[] {
    if (this.#index === undefined) return []
    const { lists, hosts } = this.#index
    const before = lists.get(host) ?? emptyList
    const after = this.of(host)
    if (after.sharded === undefined) lists.delete(host)
    else lists.set(host, after)
    const shards = new Set([before, after].flatMap(({ sharded }) => sharded?.shards ?? []))
    const changed = [...shards].filter((each) => stampsIn(before, each) !== stampsIn(after, each))
    for (const shard of changed) {
      const listing = hosts.get(shard) ?? new Set<MemberId>()
      if (entriesOf(after, shard).length > 0) hosts.set(shard, listing.add(host))
      else if (listing.delete(host) && listing.size === 0) hosts.delete(shard)
    }
    return changed
  }
}

function stampsIn(list: KeptBody, shard: number): string {
  return entriesOf(list, shard)
    .map(({ stamp }) => stamp)
    .join()
}
