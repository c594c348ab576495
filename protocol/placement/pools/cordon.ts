/** Several agents may scale a pool. Only the one that has cordoned a machine removes or uncordons it. */
import type { MemberId } from '../../base/id.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from '../../replication/store/record.ts'

/** Returns undefined if a person has cordoned the node, or nobody. */
export function poolCordonOwner(drain: ReplicaRecord | undefined): MemberId | undefined {
  return kinds.drain.read(drain?.body ?? null)?.byPool ? drain!.author : undefined
}
