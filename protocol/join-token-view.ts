/** Lists the join tokens that this member holds, and the machines that have used them. */
import type { ClusterView } from './contract/view.ts'
import { kinds } from './records/kinds.ts'
import type { Replica } from './replication/replica.ts'

export function viewJoinTokens(replica: Replica): ReturnType<ClusterView['joinTokens']> {
  const admitted = new Map<string, string[]>()
  for (const key of replica.keys(kinds.admission.prefix)) {
    const [id, member] = kinds.admission.idsOf(key)
    const name = kinds.admission.read(replica.get(key)!.body)?.name ?? member
    admitted.set(id, [...(admitted.get(id) ?? []), name])
  }
  return [...replica.keys(kinds.joinToken.prefix)].flatMap((key) => {
    const [id] = kinds.joinToken.idsOf(key)
    const body = kinds.joinToken.read(replica.get(key)!.body)
    return body === undefined ? [] : [{ ...body, id, admitted: admitted.get(id) ?? [] }]
  })
}
