/** What the API tells of pools: those of this agent, and what others would do. */
import { boolean, type Infer, list, object, optional } from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { planPools, scopesOfPlan } from '../../../protocol/placement/pools/plan.ts'
import { type Pool, poolsMax } from '../../../protocol/placement/pools/pool.ts'
import type { Backend } from '../../api/backend.ts'
import { anyText, whole } from '../../api/shapes.ts'
import { asWritten, checkBody } from '../../http/body.ts'
import { problemAnswers } from '../../http/problem.ts'
import { type Route, route } from '../../http/route.ts'
import { poolsFileFields } from './config.ts'
import { type NodeScaler, stepsKept } from './node-scaler.ts'

const many = 100_000

const poolsSchema = object({
  /** Nothing is done about it. */
  dryRun: boolean(),
  /** It is empty if the agent has no `--pools`. */
  pools: list(
    object({
      name: anyText,
      min: whole,
      max: whole,
      nodes: whole,
      /** How many more machines it needs, and for which jobs. */
      missing: whole,
      jobs: list(anyText, many),
      /** The names of its nodes that run nothing but system jobs, and have no volume. */
      empty: list(anyText, many),
    }),
    poolsMax,
  ),
  /** No new machine would help these slots. */
  stuck: list(object({ job: anyText, slots: whole, reason: anyText }), many),
  /** What the hook was last asked. The newest comes last. */
  steps: list(object({ at: whole, text: anyText, failure: optional(anyText) }), stepsKept),
})

export type ShownPools = Infer<typeof poolsSchema>

const shape = { name: 'Pools', schema: poolsSchema }
const fileSchema = object(poolsFileFields)
const fileShape = {
  name: 'PoolsFile',
  schema: fileSchema,
  normalize: asWritten('pools file', fileSchema),
}

export function poolRoutes(backend: Backend, scaler: NodeScaler | undefined): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/pools',
      need: { role: 'read', subject: 'cluster' },
      summary: 'List the node pools of this agent, with their missing and empty nodes',
      answers: { 200: { shape } },
      handle: (): ShownPools => {
        if (scaler === undefined) return { dryRun: true, pools: [], stuck: [], steps: [] }
        const { config, steps } = scaler
        return { dryRun: config.dryRun, ...shownPlan(backend.view(), config.pools), steps }
      },
    }),
    route({
      method: 'POST',
      path: '/v1/pools/plan',
      need: { role: 'read', subject: 'cluster' },
      summary: 'Dry run for the node pools of a file',
      body: fileShape,
      answers: { 200: { shape }, ...problemAnswers(422) },
      handle: async ({ body }): Promise<ShownPools> => {
        const { pools } = checkBody('pools file', fileShape.schema, body ?? {})
        await backend.interests.require(...scopesOfPlan(backend.view()))
        return { dryRun: true, ...shownPlan(backend.view(), pools), steps: [] }
      },
    }),
  ]
}

function shownPlan(view: ClusterView, given: readonly Pool[]): Pick<ShownPools, 'pools' | 'stuck'> {
  const { pools, stuck } = planPools(view, given)
  return {
    stuck: [...stuck],
    pools: pools.map(({ pool: { name, min, max }, nodes, size, jobs, empty }) => ({
      name,
      min,
      max,
      nodes,
      missing: size - nodes,
      jobs: [...jobs],
      empty: empty.map(({ body }) => body!.name),
    })),
  }
}
