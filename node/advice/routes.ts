/** `GET /v1/advice`: what people could change, computed from what this agent knows and what the others tell of use. */

import { list, literal, object, optional } from '../../protocol/base/schema.ts'
import { shownAllocation } from '../../protocol/contract/shown.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { viewFor } from '../access/visible.ts'
import type { Backend } from '../api/backend.ts'
import { nodeNames } from '../api/find.ts'
import { toJob } from '../api/jobs.ts'
import { toNode } from '../api/nodes.ts'
import { anyText, measured, whole } from '../api/shapes.ts'
import { usageOf } from '../api/usage.ts'
import { type Route, route, type Shape } from '../http/route.ts'
import { signalOf } from '../http/stream.ts'
import type { Advice, Observed } from './advice.ts'
import { adviseOnJobs } from './jobs.ts'
import { Lapses } from './lapses.ts'
import { adviseOnNodes } from './nodes.ts'
import { adviseOnRequests } from './requests.ts'

const kinds = [
  'asks-too-much',
  'asks-too-little',
  'no-check',
  'one-instance',
  'uneven-spread',
  'limited-node',
  'hot-node',
  'clock-off',
  'flapping-node',
] as const satisfies readonly Advice['kind'][]

const adviceShape: Shape = {
  name: 'Advice',
  schema: object({
    items: list(
      object({
        kind: literal(...kinds),
        job: optional(anyText),
        node: optional(anyText),
        say: anyText,
        evidence: anyText,
        todo: anyText,
        change: optional(
          object({ count: optional(whole), cpu: optional(whole), memory: optional(whole) }),
        ),
        frees: optional(object({ cpu: measured, memory: measured })),
      }),
      100_000,
    ),
  }),
}

const dayMs = 24 * 60 * 60_000

export function adviceRoutes(backend: Backend): Route[] {
  const lapses = new Lapses(backend)
  return [
    route({
      method: 'GET',
      path: '/v1/advice',
      summary: 'What people could change, so that the cluster holds more or survives more',
      answers: { 200: { shape: adviceShape } },
      async handle({ request, reply }) {
        const now = backend.view().time()
        const observed = await observe(backend, viewFor(backend, request), lapses, signalOf(reply))
        const all = [
          ...adviseOnNodes(observed),
          ...adviseOnRequests(observed, now),
          ...adviseOnJobs(observed),
        ]
        return { items: all.sort((a, b) => gainOf(b) - gainOf(a)) }
      },
    }),
  ]
}

/** Risks come first, then what frees most memory. */
function gainOf({ kind, frees }: Advice): number {
  return kind === 'asks-too-much'
    ? (frees?.memory ?? 0) + (frees?.cpu ?? 0)
    : 1e9 - kinds.indexOf(kind)
}

async function observe(
  backend: Backend,
  view: ClusterView,
  lapses: Lapses,
  signal: AbortSignal,
): Promise<Observed> {
  const nameOf = nodeNames(view)
  const running = view.allocations().filter(({ state }) => state === 'running')
  const { items: uses } = await usageOf(backend, running, view.time() - dayMs, signal)
  return {
    nodes: view.nodes().map(toNode),
    jobs: view.jobs().map((job) => toJob(job, nameOf)),
    allocations: running.map((each) => shownAllocation(each, view, nameOf)),
    uses,
    lapses: new Map(
      [...lapses.count(Date.now())].map(([member, count]) => [nameOf(member), count]),
    ),
  }
}
