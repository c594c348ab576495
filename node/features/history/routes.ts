/** The routes of the event history: one for clients, and two between agents. */
import { callerOf, type Received } from '../../api/auth/caller.ts'
import { eventFilters } from '../../api/events.ts'
import { checkBody } from '../../http/body.ts'
import { flag, parameterProblem, texts, type Values, wholeNumber } from '../../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../../http/problem.ts'
import { objectShape, type Route, route } from '../../http/route.ts'
import { time } from '../../http/time-parameter.ts'
import { storedPath } from './archives.ts'
import type { Filter } from './filter.ts'
import { historyLimits } from './limits.ts'
import {
  batchSchema,
  type Entry,
  type History,
  historySchema,
  type Part,
  partSchema,
} from './shapes.ts'

export interface HistorySource {
  now(): number
  readCluster(filter: Filter): Promise<History>
  readOwn(filter: Filter): Promise<Part>
  receive(entry: Entry): void
}

const parameters = {
  since: time('Only events since this time.'),
  until: time('Only events until this time.'),
  ...eventFilters,
  problems: flag('Only failures and warnings.'),
  tail: wholeNumber(
    0,
    historyLimits.answerEvents,
    `The newest so many events. Default: ${historyLimits.answerEvents}.`,
  ),
}

export function historyRoutes(source: HistorySource): Route[] {
  const forClients = limiter()
  return [
    route({
      method: 'GET',
      path: '/v1/history',
      // Events carry log lines, so this must need no less than the routes of logs.
      need: { role: 'read', subject: 'own' },
      summary: 'List the events of the last seven days, and the times that are missing',
      query: parameters,
      answers: {
        200: { shape: { name: 'EventHistory', schema: historySchema } },
        ...problemAnswers(503),
      },
      handle({ query, request }) {
        const folder = callerOf(request).folders ?? undefined
        return forClients(() => source.readCluster({ ...filterOf(query, source.now()), folder }))
      },
    }),
    ...agentRoutes(source),
  ]
}

function agentRoutes(source: HistorySource): Route[] {
  const forAgents = limiter()
  return [
    route({
      method: 'GET',
      path: storedPath,
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Internal: list the events that this agent has stored',
      query: { ...parameters, folder: texts('Only what a token for these folders may see.') },
      answers: {
        200: { shape: { name: 'StoredEvents', schema: partSchema } },
        ...problemAnswers(503),
      },
      handle: ({ query }) =>
        forAgents(() => source.readOwn({ ...filterOf(query, source.now()), folder: query.folder })),
    }),
    route({
      method: 'POST',
      path: storedPath,
      need: { role: 'admin', subject: 'cluster' },
      summary: 'Internal: store events that only another agent has seen',
      body: { name: 'EventBatch', schema: batchSchema },
      answers: { 200: { shape: objectShape('EventBatchStored', {}) } },
      handle({ body, request }) {
        requireAgent(request)
        for (const entry of checkBody('batch', batchSchema, body).entries) source.receive(entry)
        return {}
      },
    }),
  ]
}

function requireAgent(request: Received): void {
  if (callerOf(request).kind !== 'agent')
    throw new RequestProblem('forbidden', 'only agents can add events to the history')
}

/** Another agent's idea of the cluster time may be a little ahead. */
const aheadMs = 1000

function filterOf(query: Values<typeof parameters>, now: number): Filter {
  const { job, node, type, problems, tail = historyLimits.answerEvents } = query
  const until = Math.max(0, Math.min(query.until?.(now) ?? Infinity, now + aheadMs))
  const since = Math.max(0, query.since?.(now) ?? Math.min(until, now - historyLimits.keptMs))
  if (since > until)
    throw parameterProblem([
      { path: '?since', message: 'must be in the past, and before the end of the range' },
    ])
  return { since, until, tail, job, node, type, problems }
}

function limiter(): <T>(read: () => Promise<T>) => Promise<T> {
  let running = 0
  return async (read) => {
    if (running >= historyLimits.concurrentReads)
      throw new RequestProblem('overloaded', 'too many clients are reading the history; try again')
    running++
    return await read().finally(() => running--)
  }
}
