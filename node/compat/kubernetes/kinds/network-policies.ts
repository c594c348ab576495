/** NetworkPolicies. Each is written together with its native network policy, which the nodes enforce. */
import type { Step } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { topFolder } from '../../../../protocol/records/network-policy.ts'
import { type KubeObject, namedBy } from '../objects/object.ts'
import { forbidden, invalid } from '../objects/refusals.ts'
import { sentenceOf } from '../store/submit.ts'
import { folderOf } from '../translate/names.ts'
import { readNetworkPolicy } from '../translate/network-policy.ts'
import { age } from './columns.ts'
import { type Resource, storedKind } from './resource.ts'

const stored = storedKind('networking.k8s.io/v1', 'NetworkPolicy', 'networkpolicies')

const needsMesh =
  'Starling cannot restrict which tasks reach each other while its mesh is off. Run `starling mesh on`, or leave ' +
  'the policy out. Most charts leave it out with --set networkPolicy.enabled=false'

export const networkPolicies: Resource = {
  ...stored,
  shortNames: ['netpol'],
  source: 'documents',
  isStrict: true,
  columns: [['Pod-Selector', selectorOf], age],
  write(state, object) {
    const { name } = object.metadata
    if (!state.view.meshSetting()?.isOn) throw forbidden(networkPolicies, name, needsMesh)
    const { policy, refusals, warnings } = readNetworkPolicy(object)
    if (policy === undefined) throw invalid(object, name, refusals)
    const steps = [stepFor(object, policy)]
    return { ...stored.write(state, object), steps, warnings: warnings.map(sentenceOf) }
  },
  remove(state, held) {
    const { namespace, name } = namedBy(held.object)
    const key = kinds.networkPolicy.key(folderOf(namespace) || topFolder, name)
    const isThere = (state.view.record(key)?.body ?? null) !== null
    return { ...stored.remove(state, held), steps: isThere ? [stepFor(held.object, null)] : [] }
  },
}

function stepFor(object: KubeObject, policy: unknown): Step {
  const { namespace, name } = namedBy(object)
  return { type: 'set-network-policy', folder: folderOf(namespace), name, policy, copies: null }
}

function selectorOf({ spec }: KubeObject): string {
  const { matchLabels = {}, matchExpressions = [] } = spec?.podSelector ?? {}
  const parts = [
    ...Object.entries(matchLabels).map(([key, value]) => `${key}=${value}`),
    ...matchExpressions.map(({ key, operator, values = [] }: KubeObject['spec']) =>
      values.length > 0
        ? `${key} ${operator.toLowerCase()} (${values.join(',')})`
        : `${operator === 'Exists' ? '' : '!'}${key}`,
    ),
  ]
  return parts.join(',') || '<none>'
}
