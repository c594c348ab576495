/** Finds an allocation among the sharded records on its host's list. */
import { entriesOf, hashOfKey, type KeptBody, type ShardedEntry } from '../../records/kept.ts'
import { keyOfPlaced, type Placed } from './placed.ts'
import { keyOfJob } from './placement-ring.ts'

/** There are several only if two keys have the same hash. */
export function entriesFor(placed: Placed, list: KeptBody): ShardedEntry[] {
  const hash = hashOfKey(keyOfPlaced(placed))
  return entriesOf(list, keyOfJob(placed.body.job)).filter(({ key }) => key === hash)
}
