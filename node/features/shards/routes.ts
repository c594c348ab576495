/** The routes of the shard setting. */
import { limits } from '../../../protocol/base/limits.ts'
import {
  described,
  type Infer,
  integer,
  list,
  nullable,
  object,
  optional,
} from '../../../protocol/base/schema.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { Backend } from '../../api/backend.ts'
import { findJob, nodeName } from '../../api/find.ts'
import { anyText, toWritten, whole, writtenShape } from '../../api/shapes.ts'
import { checkBody } from '../../http/body.ts'
import { copies, name } from '../../http/parameter.ts'
import { problemAnswers } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'

const holders = described(
  'How many nodes hold the allocations of a job. Null means all.',
  nullable(integer(2, limits.shardHolders)),
)
const settingShape = objectShape('ShardSetting', { holders })

const statusShape = objectShape('Shards', {
  holders,
  suspendedBy: described(
    'Why the setting has no effect now: `older-agent` or `cluster-feature`.',
    nullable(anyText),
  ),
  jobs: whole,
  shardedJobs: whole,
  job: optional(
    object({
      holders: described(
        'Node names, the steward first. Null means all.',
        nullable(list(anyText, 1024)),
      ),
      knowledge: described('On this node: `complete`, `stale` or `unknown`.', anyText),
    }),
  ),
})

export type ShardStatus = Infer<typeof statusShape.schema>

export function shardRoutes(backend: Pick<Backend, 'view' | 'request'>): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/shards',
      need: { role: 'read', subject: 'cluster' },
      summary: 'Get the shard setting, and the holders of a job',
      query: { job: name('Also list the holders of this job') },
      answers: { 200: { shape: statusShape }, ...problemAnswers(404) },
      handle: ({ query }) => statusOf(backend.view(), query.job),
    }),
    route({
      method: 'PUT',
      path: '/v1/shards',
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Set how many nodes hold the allocations of a job',
      query: copies,
      body: settingShape,
      answers: { 200: { shape: writtenShape }, ...problemAnswers(422, 503) },
      async handle({ query, body }) {
        const setting = checkBody('shard setting', settingShape.schema, body)
        const command = { type: 'set-shard-holders', ...setting, copies: query.w ?? null } as const
        return toWritten(await backend.request(command))
      },
    }),
  ]
}

function statusOf(view: ClusterView, job: string | undefined): ShardStatus {
  const ids = view.jobIds()
  const sharded = view.shardedJobs({ prefix: '' }).filter((id) => view.specs(id) !== undefined)
  const status = { ...view.shards(), jobs: ids.length, shardedJobs: sharded.length }
  if (job === undefined) return status
  const names = view.holdersOf(findJob(view, job).id)?.map((member) => nodeName(view, member))
  return { ...status, job: { holders: names ?? null, knowledge: view.knowledgeOf(job) } }
}
