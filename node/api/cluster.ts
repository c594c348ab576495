/** The cluster at a glance, and what monitoring asks of this agent: whether it is up and ready, and its figures. */

import { text as readText } from 'node:stream/consumers'
import type { MemberId } from '../../protocol/base/id.ts'
import {
  boolean,
  type Infer,
  list,
  literal,
  nullable,
  object,
  optional,
} from '../../protocol/base/schema.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Grant } from '../../protocol/records/access-token.ts'
import { conditionsSchema } from '../../protocol/records/condition.ts'
import { messagesOf, mostUrgent } from '../base/conditions.ts'
import { listOf } from '../http/page.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { objectShape, type Route, route, type Shape } from '../http/route.ts'
import { time } from '../http/time-parameter.ts'
import { callerOf, covers } from './auth/caller.ts'
import { visibleMetrics } from './auth/visible.ts'
import type { Backend } from './backend.ts'
import { apiIn } from './cluster/answers.ts'
import type { Failures } from './cluster/failure-counts.ts'
import { periodsKept, periodsSince, worstJobs } from './cluster/failure-counts.ts'
import { featuresInUse } from './cluster/in-use.ts'
import { OtherAgents } from './cluster/other-agents.ts'
import { nodeName } from './find.ts'
import { ask } from './proxy.ts'
import { anyText, memberId, quorumSchema, troublesMax, whole, wholeByName } from './shapes.ts'

const clusterSchema = object({
  /** The id and the name of the node that answers. */
  self: memberId,
  name: anyText,
  /** Where clients reach the API of the agent that answers. */
  api: anyText,
  version: anyText,
  /** The commit that this agent was built from. Left out if it is not known. */
  commit: optional(anyText),
  ready: boolean(),
  members: object({ alive: whole, suspect: whole, down: whole, left: whole }),
  /** The voters of singletons and quorum writes. Left out by agents of earlier releases. */
  quorum: optional(quorumSchema),
  digest: anyText,
  /** For how many ms a neighbour has held other records; null if none has ever held the same. */
  apartMs: nullable(whole),
  /** How long the last 100 changes by others have taken to get here: half of them, and 19 of 20. */
  spread: optional(object({ changes: whole, halfMs: whole, mostMs: whole })),
  jobs: whole,
  records: whole,
  tombstones: whole,
  rejections: wholeByName,
  storageFailed: boolean(),
  /**
   * How programs on the node that answers reach services: at their addresses, which the kernel and a proxy or only
   * the proxy serve, or just at the host ports of their instances.
   */
  servicePath: optional(literal('nftables', 'proxy', 'host-ports')),
  /** Why only at those. */
  servicePathReason: optional(anyText),
  /** Where the ingress of the agent that answers listens, if it has one. */
  ingress: optional(list(anyText, 2)),
  /** Which of `volumes`, `mesh`, `frameworks` and `custom-resources` the cluster uses. */
  inUse: optional(list(anyText, 16)),
  /** The messages of the conditions. */
  troubles: list(anyText, troublesMax),
  /** Those of the agent that answers, as in `/readyz`. Left out if there are none. */
  conditions: optional(conditionsSchema),
})

export type Cluster = Infer<typeof clusterSchema>

const clusterShape: Shape = { name: 'Cluster', schema: clusterSchema }

const otherAgentShape = objectShape('OtherAgent', {
  node: anyText,
  nodeId: memberId,
  api: anyText,
  needsToken: boolean(),
})

const jobFailures = object({ job: anyText, failures: whole })

const failuresShape = objectShape('Failures', {
  /** When the counts begin. */
  since: whole,
  /** The oldest first. The last one is not over yet. */
  periods: list(
    object({
      from: whole,
      failures: whole,
      /** Those that failed most, the worst first. */
      jobs: list(jobFailures, worstJobs),
    }),
    periodsKept,
  ),
})

const healthShape = objectShape('Health', {
  status: literal('ok'),
  /** The port for other agents: whoever gives the port of the API to `--join` is told of it. */
  peerPort: optional(whole),
})

/**
 * A degraded agent takes requests, but it cannot run all that it should, or it was told to join others and is alone.
 * It counts as ready, because after a power cut each agent comes up alone and has its jobs to run. Also, where
 * machines are started one after the other, the next one may wait until this one is ready.
 */
const readinessShape = objectShape('Readiness', {
  status: literal('ok', 'degraded'),
  /** The messages of the conditions. */
  troubles: optional(list(anyText, troublesMax)),
  conditions: optional(conditionsSchema),
})

export interface ClusterSources {
  failures(periods: number): Failures | Promise<Failures>
  readonly agents: OtherAgents
}

export function clusterRoutes(backend: Backend, { failures, agents }: ClusterSources): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/cluster',
      need: { role: 'read', subject: 'shared' },
      summary: 'Count nodes by state. The digest is equal on agents that have the same state',
      answers: { 200: { shape: clusterShape } },
      handle() {
        const view = backend.view()
        const { members, records, tombstones, jobs, rejections, storageFailed } = view.counts()
        const conditions = mostUrgent(backend.conditions())
        return {
          self: backend.self,
          name: nodeName(view, backend.self),
          api: backend.api(),
          version: backend.version,
          ...(backend.commit !== undefined && { commit: backend.commit }),
          ready: backend.ready(),
          members,
          quorum: view.quorum(),
          digest: view.digest(),
          ...agreementOf(view),
          jobs,
          records,
          tombstones,
          rejections,
          storageFailed,
          ...backend.servicePath?.(),
          ...(backend.ingress && { ingress: backend.ingress }),
          inUse: featuresInUse(view),
          troubles: messagesOf(conditions),
          ...(conditions.length > 0 && { conditions }),
        }
      },
    }),
    route({
      method: 'GET',
      path: '/v1/cluster/agents',
      need: { role: 'read', subject: 'shared' },
      summary: 'List up to 8 other agents, for client failover',
      answers: { 200: { shape: listOf(otherAgentShape) } },
      handle: async () => ({ items: await agents.list(Date.now()) }),
    }),
    route({
      method: 'GET',
      path: '/v1/failures',
      need: { role: 'read', subject: 'own' },
      summary: 'Count the task failures in each half hour',
      query: { since: time('Default: one day ago. At most seven days are kept.') },
      answers: { 200: { shape: failuresShape } },
      handle: async ({ query, request }) => {
        const now = backend.view().time()
        return visibleFailures(
          callerOf(request),
          await failures(periodsSince(query.since?.(now), now)),
        )
      },
    }),
    ...monitoringRoutes(backend),
  ]
}

/** Only the jobs that failed most are kept for each period, so the sum for some folders can be too low. */
function visibleFailures(grant: Grant, all: Failures): Failures {
  if (grant.folders === null) return all
  const periods = all.periods.map(({ from, jobs: worst }) => {
    const jobs = worst.filter(({ job }) => covers(grant, job))
    return { from, failures: jobs.reduce((sum, { failures }) => sum + failures, 0), jobs }
  })
  return { ...all, periods }
}

function agreementOf(view: ClusterView) {
  const apartMs = view.apartMs()
  const times = view.travelTimes()
  const below = (share: number) => times[Math.floor(times.length * share)]!
  return {
    apartMs: Number.isFinite(apartMs) ? apartMs : null,
    ...(times.length > 0 && {
      spread: { changes: times.length, halfMs: below(0.5), mostMs: below(0.95) },
    }),
  }
}

function monitoringRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/healthz',
      summary: 'Liveness check of the agent',
      answers: { 200: { shape: healthShape } },
      open: true,
      handle() {
        const peerPort = backend.peerPort?.()
        return { status: 'ok', ...(peerPort !== undefined && { peerPort }) }
      },
    }),
    route({
      method: 'GET',
      path: '/readyz',
      summary: 'Readiness check: the agent has its state and accepts requests',
      answers: { 200: { shape: readinessShape }, ...problemAnswers(503) },
      open: true,
      handle() {
        const conditions = mostUrgent(backend.conditions())
        const troubles = messagesOf(conditions)
        if (!backend.ready()) {
          const detail = ['the agent is starting or leaving', ...troubles].join('; ')
          throw new RequestProblem('not-ready', detail, { cause: { code: 'starting-or-leaving' } })
        }
        if (troubles.length === 0) return { status: 'ok' }
        return { status: 'degraded', troubles, conditions }
      },
    }),
    route({
      method: 'GET',
      path: '/metrics',
      need: { role: 'read', subject: 'own', isOfMetrics: true },
      summary: 'Prometheus metrics',
      answers: { 200: { mediaType: 'text/plain' } },
      async handle({ request, reply }) {
        // Only the clients of Marathon ask for JSON here.
        if (request.headers.accept === 'application/json')
          return reply.redirect('/marathon/metrics', 307)
        reply.type('text/plain; version=0.0.4; charset=utf-8')
        return visibleMetrics(callerOf(request), await backend.metrics())
      },
    }),
  ]
}

/** An agent on a fast network answers within milliseconds. Nobody waits for the others. */
const agentsTimeoutMs = 500

export function otherAgentsOf(backend: Backend): OtherAgents {
  return new OtherAgents({
    view: () => backend.view(),
    api: () => backend.api(),
    apiOf: (member) => readApi(backend, member).catch(() => undefined),
  })
}

async function readApi(backend: Backend, member: MemberId): Promise<string | undefined> {
  const limit = AbortSignal.timeout(agentsTimeoutMs)
  const answer = await ask(backend, member, '/v1/cluster', limit, agentsTimeoutMs)
  return apiIn(await readText(answer))
}
