/** Which nodes hold the endpoints of a service. Services are grouped into shards, and the DHT has one key for each. */
import { hashText } from '../base/hash.ts'
import { compareText, type MemberId } from '../base/id.ts'

export interface Holders {
  readonly shards: readonly string[]
  shardOf(service: string): string
  holds(member: MemberId, shard: string): boolean
}

/** No service has this name. Older agents announce the names of services. */
const onlyShard = '#all'

export const allNodes: Holders = {
  shards: [onlyShard],
  shardOf: () => onlyShard,
  holds: () => true,
}

/** All announcements of a key go to the same few nodes, so their number must not grow with the cluster. */
const announcersMax = 5

/** Returns the holders that announce the shard in the DHT. */
export function announcersOf(
  holders: Holders,
  shard: string,
  present: readonly MemberId[],
): MemberId[] {
  const seed = hashText(shard)
  return present
    .filter((member) => holders.holds(member, shard))
    .map((member) => ({ member, rank: hashText(member, seed) }))
    .sort((a, b) => a.rank - b.rank || compareText(a.member, b.member))
    .slice(0, announcersMax)
    .map(({ member }) => member)
}
