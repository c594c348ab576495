/** Shows join tokens, the machines that have used them, certificates, and which nodes were revoked. */
import { type MemberId, millisOf } from '../base/id.ts'
import type { MemberState } from '../base/member-state.ts'
import type { ClusterView, NodeView } from '../contract/view.ts'
import { kinds } from '../records/kinds.ts'
import { wholeCluster } from '../records/trust.ts'
import type { Replica } from '../replication/replica.ts'

export function viewAdmissions(replica: Replica): Pick<ClusterView, 'joinTokens' | 'certificates'> {
  return {
    joinTokens: () => viewJoinTokens(replica),
    certificates: () => viewCertificates(replica),
  }
}

/** A revoked node is shown as one that has left, so that nobody is alerted to its absence. */
export function viewStanding(
  member: MemberId,
  state: MemberState,
  replica: Replica,
): Pick<NodeView, 'state' | 'isRevoked'> {
  const rotation = kinds.rotation.read(replica.get(kinds.rotation.key(wholeCluster))?.body ?? null)
  if (!rotation?.revoked.some((each) => each.member === member)) return { state }
  return { state: state === 'down' ? 'left' : state, isRevoked: true }
}

function viewCertificates(replica: Replica): ReturnType<ClusterView['certificates']> {
  return [...replica.keys(kinds.certificate.prefix)].map((key) => {
    const { body, author: issuer, stamp } = replica.get(key)!
    const name = kinds.certificate.read(body)?.name ?? ''
    return { member: kinds.certificate.idsOf(key)[0], name, issuer, issuedAt: millisOf(stamp) }
  })
}

function viewJoinTokens(replica: Replica): ReturnType<ClusterView['joinTokens']> {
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
