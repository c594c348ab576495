/** A job must have no field that an agent does not know. So an agent of an earlier version cannot read some. */
import type { JobId } from '../base/id.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'

export function unreadableJobIds(replica: Replica): JobId[] {
  if (!replica.hasUnreadable) return []
  return replica
    .keys(kinds.spec.prefix)
    .filter((key) => kinds.spec.isKindOf(key) && !kinds.spec.read(replica.get(key)!.body))
    .map((key) => kinds.spec.idsOf(key)[0])
}
