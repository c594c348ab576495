/** What a NetworkPolicy becomes. Nothing that is left out may allow more than Kubernetes does. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { readNetworkPolicy } from '../../../../../node/compat/kubernetes/translate/network-policy.ts'
import type { JsonObject } from '../../../../../node/compat/shared/json.ts'

const read = (spec: object) => readNetworkPolicy({ spec } as JsonObject)
const from = (...peers: object[]) => ({ ingress: [{ from: peers }] })

const meanings: [string, object, object][] = [
  ['an empty policy denies ingress', {}, { ingress: [] }],
  ['an empty rule allows all', { ingress: [{}] }, { ingress: [{}] }],
  ['empty lists allow all', { ingress: [{ from: [], ports: [] }] }, { ingress: [{}] }],
  ['egress rules imply both types', { egress: [{}] }, { ingress: [], egress: [{}] }],
  ['only the named types count', { policyTypes: ['Egress'], ingress: [{}] }, { egress: [] }],
  [
    'a pod selector means the own namespace',
    from({ podSelector: {} }),
    { ingress: [{ peers: [{ match: [] }] }] },
  ],
  [
    'an empty namespace selector means all namespaces',
    from({ namespaceSelector: {} }),
    { ingress: [{ peers: [{ folderMatch: [], match: [] }] }] },
  ],
  ['a rule with only IPv6 allows nothing', from({ ipBlock: { cidr: '::/0' } }), { ingress: [] }],
  [
    'a rule with only SCTP allows nothing',
    { ingress: [{ ports: [{ protocol: 'SCTP' }] }] },
    { ingress: [] },
  ],
]

for (const [name, spec, expected] of meanings)
  test(name, () => assert.equal(read(spec).policy, { match: [], ...expected }))

test('what cannot be enforced is refused', () => {
  const specs = [
    from({}),
    from({ podSelector: {}, ipBlock: { cidr: '10.0.0.0/8' } }),
    from({ ipBlock: { cidr: '10.0.0.0' } }),
    from({ ipBlock: { cidr: '10.0.0.0/8', except: ['nonsense'] } }),
    from({ podSelector: { matchLabels: { 'pod-template-hash': 'a' } } }),
    from({ podSelector: { matchlabels: { app: 'a' } } }),
    { podSelector: { matchExpressions: [{ key: 'a', operator: 'In' }] } },
    { podSelector: { matchExpressions: [{ key: 'a', operator: 'Gt', values: ['1'] }] } },
    { ingress: [{ form: [{ podSelector: {} }] }] },
    { ingress: [{ from: 'all' }] },
    { ingress: [{ ports: [{ port: 0 }] }] },
    { ingress: [{ ports: [{ port: 'http', endPort: 90 }] }] },
    { policyTypes: ['ingress'] },
  ]
  const isRefused = (spec: object) =>
    read(spec).policy === undefined && read(spec).refusals.length > 0
  assert.equal(
    specs.filter((spec) => !isRefused(spec)),
    [],
  )
})

test.run()
