/** Which agents have a causal context. Releases before 0.3.0 reject its messages. */
import type { MemberId } from '../../base/id.ts'
import { kinds } from '../../records/kinds.ts'
import type { RecordMap } from '../store/record-map.ts'

/** False only if the member's node record shows an earlier release. */
export function readsContext(map: RecordMap, member: MemberId): boolean {
  const node = kinds.node.read(map.get(kinds.node.key(member))?.versions[0]?.body ?? null)
  return node === undefined || node.hasCausalContext === true
}
