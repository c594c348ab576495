/** Makes a native network policy of a NetworkPolicy. What would allow more than Kubernetes does is refused. */
import { isIPv6 } from 'node:net'
import { check } from '../../../../protocol/base/schema.ts'
import type {
  Peer,
  PortRange,
  Requirement,
  Rule,
} from '../../../../protocol/records/job/network.ts'
import {
  type NetworkPolicy,
  networkPolicySchema,
} from '../../../../protocol/records/network-policy.ts'
import type { JsonObject } from '../../shared/json.ts'
import { Fields, noRemarks, type Remarks } from './fields.ts'
import { readSelector, unknownLabel } from './selector.ts'

export interface ReadPolicy extends Remarks {
  /** Undefined if there are refusals. */
  readonly policy: NetworkPolicy | undefined
}

/** The object may lack the defaults that a server fills in. Nothing that it has makes this throw. */
export function readNetworkPolicy(object: JsonObject): ReadPolicy {
  const remarks = noRemarks()
  const spec = new Fields(object, remarks).child('spec').restricting()
  const written = spec.texts('policyTypes')
  const types =
    written.length > 0 ? written : ['Ingress', ...(spec.has('egress') ? ['Egress'] : [])]
  if (types.some((type) => type !== 'Ingress' && type !== 'Egress'))
    spec.refuse('policyTypes', 'must have only Ingress and Egress')
  const ingress = spec.list('ingress').flatMap((rule) => readRule(rule, 'from'))
  const egress = spec.list('egress').flatMap((rule) => readRule(rule, 'to'))
  const draft = {
    match: readPodSelector(spec.child('podSelector')),
    ...(types.includes('Ingress') && { ingress }),
    ...(types.includes('Egress') && { egress }),
  }
  spec.finish()
  if (remarks.refusals.length > 0) return { ...remarks, policy: undefined }
  const checked = check(networkPolicySchema, draft)
  if (checked.ok) return { ...remarks, policy: checked.value }
  const refusals = checked.issues.map(({ path, message }) => ({
    path: 'spec',
    message: `is not possible as it is: in its native form, ${path} ${message}`,
  }))
  return { ...remarks, refusals, policy: undefined }
}

/** An empty list allows everything. So a rule is left out if nothing is left of one of its lists. */
function readRule(rule: Fields, side: 'from' | 'to'): Rule[] {
  const [writtenPeers, writtenPorts] = [rule.list(side), rule.list('ports')]
  const [peers, ports] = [writtenPeers.flatMap(readPeer), writtenPorts.flatMap(readPort)]
  if (writtenPeers.length > 0 && peers.length === 0) return []
  if (writtenPorts.length > 0 && ports.length === 0) return []
  return [{ ...(peers.length > 0 && { peers }), ...(ports.length > 0 && { ports }) }]
}

function readPeer(peer: Fields): Peer[] {
  const [pods, namespaces] = [peer.child('podSelector'), peer.child('namespaceSelector')]
  const block = peer.child('ipBlock')
  if (block.isThere === (pods.isThere || namespaces.isThere))
    return peer.refuse('', 'must have either an ipBlock or selectors') ?? []
  if (!block.isThere) {
    const folders = namespaces.isThere && { folderMatch: readSelector(namespaces) }
    return [{ ...folders, match: readPodSelector(pods) }]
  }
  const [cidr, except] = [block.required('cidr'), block.texts('except')]
  if (isIPv6(cidr.split('/')[0]!))
    return block.warn('cidr', 'allows nothing, since pods have only IPv4 addresses') ?? []
  return [{ cidr, ...(except.length > 0 && { except }) }]
}

function readPort(range: Fields): PortRange[] {
  const protocol = range.oneOf('protocol', 'TCP', 'UDP', 'SCTP')
  const [port, endPort] = [range.numberOrText('port'), range.integer('endPort')]
  if (protocol === 'SCTP')
    return range.warn('protocol', 'allows nothing, since only TCP and UDP ports can be named') ?? []
  return [
    {
      protocol: protocol === 'UDP' ? 'udp' : 'tcp',
      ...(typeof port === 'string' ? { name: port } : port !== undefined && { port }),
      ...(endPort !== undefined && { endPort }),
    },
  ]
}

function readPodSelector(selector: Fields): Requirement[] {
  const requirements = readSelector(selector)
  const unknown = requirements.find(({ key }) => unknownLabel.test(key))
  if (unknown !== undefined)
    selector.refuse('', `cannot select by ${unknown.key}: use another label of the pod template`)
  return requirements
}
