/** Readers of what agents tell each other by their APIs, in documents and by multicast. */

import { encode } from '@dnsquery/dns-packet'
import { everything } from '../../node/api/auth/caller.ts'
import { readGrant } from '../../node/api/auth/gate.ts'
import { visibleMetrics } from '../../node/api/auth/visible.ts'
import {
  apiIn,
  auditAnswer,
  findingIn,
  holdingsAnswer,
  removalAnswer,
  usageAnswer,
} from '../../node/api/cluster/answers.ts'
import { readJson } from '../../node/base/json/shapes.ts'
import { contentSchema } from '../../node/compat/kubernetes/store/documents.ts'
import { detailIn } from '../../node/features/artifacts/peers.ts'
import { autoscaleAnswer } from '../../node/features/autoscale/routes.ts'
import { checkupSchema } from '../../node/features/doctor/rules/facts.ts'
import { offerShape, settledShape } from '../../node/features/exporters/webhooks/offer.ts'
import { portsIn } from '../../node/features/join/lan.ts'
import { RequestProblem } from '../../node/http/problem.ts'
import { answersSchema } from '../../node/tasks/services/resolver/answer.ts'
import type { Schema } from '../../protocol/base/schema.ts'
import { contentOf } from '../../protocol/frameworks/shapes.ts'
import {
  readInstanceDocument,
  readServiceDocument,
} from '../../protocol/records/service-documents.ts'
import { samplesOf } from './schema-samples.ts'
import { asJson, json, ofAnswer, ofJson, ofText, type Target } from './target.ts'

function ofSchema(
  name: string,
  schema: Schema<unknown>,
  samples = () => samplesOf(schema),
): Target {
  const read = (text: string) => readJson(text, schema)
  return ofText(name, () => asJson(...samples()), read, { format: json })
}

const mappings = [{ listen: 80, port: 8080, isUdp: true }]
const routedService = {
  born: 1,
  address: '10.96.1.2',
  ports: [{ listen: 80, nodePort: 30_080 }],
  targets: [{ job: 'a', allocation: 'b', host: '192.0.2.1', isReady: true, ports: mappings }],
}
const routedInstance = { job: 'a', joins: [{ service: 'b', ports: mappings }], leaves: ['c'] }
const progress = { node: 'a', received: 1, bytesPerSecond: 1 }
const holding = { sha256: 'a', bytes: 1, usedAt: 1, nodes: [], jobs: [], arriving: [] }
const holdings = [
  { items: [{ ...holding, name: 'a', nodes: ['a'] }] },
  { items: [{ ...holding, arriving: [{ ...progress, from: 'a' }] }] },
  { items: [], pulls: [{ ...progress, size: 2, image: 'a', jobs: ['a'], isUnpacking: true }] },
].map((each) => ({ ...each, missing: [] }))

const grant = { name: 'a', ...everything, folders: ['a'] }
const data = { port: 1, target: 'a' }

const stored = { object: { metadata: { name: 'a' } }, jobs: ['a'], claims: { a: 1 } }
const mesosDocuments = [
  { report: { first: 0, statuses: [{ state: 'TASK_RUNNING', source: 'SOURCE_AGENT', at: 1 }] } },
  { 'reservation:a': { key: 'a', member: 'n1', job: 'a', owner: { role: 'a' }, madeAt: 1 } },
]

export const memberTargets: readonly Target[] = [
  ofSchema('agent-audit', auditAnswer),
  ofSchema('agent-usage', usageAnswer),
  ofSchema('agent-artifacts', holdingsAnswer, () => holdings),
  ofSchema('agent-removal', removalAnswer),
  ofSchema('agent-autoscale', autoscaleAnswer),
  ofSchema('agent-checkup', checkupSchema),
  ofSchema('agent-offer', offerShape.schema),
  ofSchema('agent-settled', settledShape.schema),
  ofSchema('agent-service', answersSchema),
  ofAnswer(
    'agent-watchers',
    [{ items: [{ state: 'suspect', silentMs: 1, deadInMs: 2 }] }],
    findingIn,
  ),
  ofAnswer('agent-api', [{ api: 'http://a:1' }], apiIn),
  ofAnswer('agent-problem', [{ detail: 'a' }], detailIn),
  ofAnswer('agent-grant', [grant], readGrant, RequestProblem),
  ofText('agent-metrics', ['# a\nb{job_name="a/b"} 1\nb{c="d",job_name="e"} 2\n'], (text) =>
    visibleMetrics(grant, text),
  ),
  ofAnswer('document-kubernetes', [stored], (text) => readJson(text, contentSchema)),
  ofAnswer('document-service', [routedService], readServiceDocument),
  ofAnswer('document-instance', [routedInstance], readInstanceDocument),
  ofJson('document-mesos', mesosDocuments, (value) => {
    const [name, content] = Object.entries(value ?? {})[0] ?? ['', null]
    return contentOf(`mesos:${name}`, JSON.stringify(content))
  }),
  {
    name: 'lan-answer',
    samples: () => [encode({ type: 'response', answers: [{ type: 'SRV', name: 'a', data }] })],
    read: (packet) => portsIn(packet)[0],
  },
]
