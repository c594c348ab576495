/** The Services `default/kubernetes` and `kube-system/kube-dns`, which each agent serves itself. */

import { isPresent } from '../../../../protocol/base/member-state.ts'
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import { uidOf } from '../../shared/uid.ts'
import { withDefaults } from '../objects/defaults.ts'
import type { ListedAddress } from '../objects/endpoints.ts'
import { type Fields, keyOf, type Named, timeAt } from '../objects/object.ts'
import { nodesStamp } from '../store/readiness.ts'
import { builtInServices } from '../store/service-routing.ts'
import type { State } from '../store/state.ts'
import type { Held } from './resource.ts'

const dnsPorts = [
  { name: 'dns', port: 53, protocol: 'UDP' },
  { name: 'dns-tcp', port: 53, protocol: 'TCP' },
]
const apiPort = { name: 'https', port: 443, protocol: 'TCP' }

export interface BuiltInService extends Held {
  readonly isBuiltIn: true
}

/** Of what a client has stored under the name, only the metadata counts. */
export function builtInService(state: State, named: Named, stored?: Held): BuiltInService {
  const range = rangeOf(state.node(state.view.self) ?? {})
  const isApi = keyOf(named) === builtInServices.api
  const labels = isApi
    ? { component: 'apiserver', provider: 'kubernetes' }
    : { 'k8s-app': 'kube-dns', 'kubernetes.io/name': 'CoreDNS' }
  const metadata = stored?.object.metadata ?? {
    ...named,
    uid: uidOf(`service ${keyOf(named)}`),
    creationTimestamp: timeAt(0),
    labels,
  }
  const spec = isApi
    ? { clusterIP: range.api, ports: [apiPort] }
    : { clusterIP: range.resolver, ports: dnsPorts }
  const object = withDefaults({ apiVersion: 'v1', kind: 'Service', metadata, spec })
  const changed = nodesStamp(state)
  return { object, written: stored?.written ?? 0, changed, isBuiltIn: true }
}

export type BuiltInEndpoint = Pick<ListedAddress, 'ip' | 'ports'>

/** The API is at each agent that other machines reach. Where there is none, the address of the Service is listed. */
export function builtInEndpoints(state: State, { object }: Held): BuiltInEndpoint[] {
  const own = [{ ip: object.spec.clusterIP, ports: object.spec.ports.map(withoutTarget) }]
  if (object.metadata.name !== 'kubernetes') return own
  const agents = state.view
    .nodeBriefs()
    .flatMap(({ state, body }) =>
      isPresent(state) && body?.apiPort !== undefined
        ? [{ ip: body.host, ports: [{ ...apiPort, port: body.apiPort }] }]
        : [],
    )
  return agents.length > 0 ? agents : own
}

function withoutTarget({ name, port, protocol }: Fields): Fields {
  return { name, port, protocol }
}
