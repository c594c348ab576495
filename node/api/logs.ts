/** The logs of jobs and allocations. They come from the nodes that run them. */
import type { FastifyReply } from 'fastify'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { httpLimits } from '../base/limits.ts'
import { flag, name, oneOf, parameterProblem, type Values, wholeNumber } from '../http/parameter.ts'
import { problemAnswers, RequestProblem } from '../http/problem.ts'
import { type Route, route } from '../http/route.ts'
import { jsonLinesType, sendChunks, signalOf } from '../http/stream.ts'
import { time } from '../http/time-parameter.ts'
import { RuntimeFailure } from '../tasks/runtime/runtime.ts'
import type { Backend } from './backend.ts'
import { findAllocation, noJob } from './find.ts'
import { type Lines, type LogQuery, readInstance } from './instance-logs.ts'
import { type JobLogQuery, readJob } from './job-logs.ts'
import { marksOfJob } from './lines/instances.ts'
import { jsonWriter } from './lines/json.ts'
import { type Line, lineShape, type Mark, marksHeader, toText } from './lines/line.ts'
import { forward, wasForwarded } from './proxy.ts'

/** The problems of what only one node can answer. */
export const elsewhere = problemAnswers(404, 502, 503, 504)

const query = {
  task: name('Only these tasks, separated by commas. Default: all.'),
  stream: oneOf(['stdout', 'stderr', 'both'], 'The output stream. Default: both.'),
  tail: wholeNumber(0, 1_000_000, 'The number of recent lines per instance. Default: all.'),
  since: time('Only lines written since this time.'),
  follow: flag('Keep streaming new lines until the last instance has ended.'),
  timestamps: flag('Prefix each line with its timestamp.'),
  format: oneOf(['text', 'json'], 'With `json` each line is an object. Default: text.'),
}

type Query = Values<typeof query>

const answers = { 200: { mediaType: 'text/plain', lines: lineShape }, ...elsewhere }

const readersOf = new WeakMap<Backend, Set<FastifyReply>>()

/** Lets only so many read logs from an agent at the same time. */
export function admitReader(backend: Backend, reply: FastifyReply): void {
  const readers = readersOf.get(backend) ?? new Set()
  if (readers.size >= httpLimits.logReaders)
    throw new RequestProblem(
      'overloaded',
      'too many clients are already reading logs from this agent',
    )
  readersOf.set(backend, readers.add(reply))
  reply.raw.once('close', () => readers.delete(reply))
}

export function logRoutes(backend: Backend): Route[] {
  return [
    route({
      method: 'GET',
      path: '/v1/jobs/:id/logs',
      reads: 'job',
      need: { role: 'read', subject: 'name' },
      summary: 'Get the logs of all instances of a job, ordered by time',
      query: { ...query, slot: wholeNumber(0, 999_999_999, 'Only the instance with this index.') },
      answers,
      endless: true,
      handle({ params, query: asked, request, reply }) {
        const view = backend.view()
        const job = params.id!
        const { slot, ...given } = asked
        const query = { ...readQuery(backend, given), slot }
        const isOwnOnly = wasForwarded(request)
        if (isOwnOnly) requireOwn(view, job)
        else requireTasks(requireJob(view, job, query), asked.task)
        admitReader(backend, reply)
        const lines = readJob({ backend, job, query, isOwnOnly, signal: signalOf(reply) })
        // The headers go out at once, as nodes that do not answer are told about in the text.
        return send(reply, lines, given, marksOfJob(view, job, query), true)
      },
    }),
    route({
      method: 'GET',
      path: '/v1/allocations/:id/logs',
      need: { role: 'read', subject: 'allocation' },
      summary: 'Get the logs of an allocation, ordered by time',
      query,
      answers,
      endless: true,
      handle({ params, query: asked, request, reply }) {
        const allocation = findAllocation(backend.view(), params.id!)
        if (allocation.member !== backend.self)
          return forward(backend, allocation.member, request, reply, forwarding)
        requireTasks(allocation.body.tasks, asked.task)
        admitReader(backend, reply)
        const query = readQuery(backend, asked)
        const lines = readInstance(backend, allocation, query, signalOf(reply))
        const tasks = query.tasks ?? allocation.body.tasks
        const marks: Mark[] = tasks.length > 1 ? ['task'] : []
        return send(reply, lines, asked, marks, query.follow).catch(explain)
      },
    }),
  ]
}

const forwarding = {
  newParameters: ['since', 'timestamps', 'format'],
  headers: [marksHeader],
}

function readQuery(
  backend: Backend,
  { stream = 'both', follow = false, ...rest }: Query,
): LogQuery {
  const { tail, task, since } = rest
  const tasks = task?.split(',')
  return { stream, follow, tail, tasks, since: since?.(backend.view().time()) }
}

function send(
  reply: FastifyReply,
  lines: Lines,
  { format, timestamps = false }: Query,
  marks: readonly Mark[],
  isEarly: boolean,
): Promise<FastifyReply> {
  const isJson = format === 'json'
  const write = isJson ? jsonWriter() : (line: Line) => toText(line, { marks, timestamps })
  async function* bytes(): AsyncGenerator<Uint8Array> {
    for await (const batch of lines) yield Buffer.from(batch.map(write).join(''))
  }
  return sendChunks(reply, bytes(), isEarly, {
    'content-type': `${isJson ? jsonLinesType : 'text/plain'}; charset=utf-8`,
    ...(isJson && { [marksHeader]: marks.join(' ') }),
  })
}

type Tasks = readonly { readonly name: string }[]

/** Returns all tasks that the job has or had. */
function requireJob(view: ClusterView, id: string, { slot, follow }: JobLogQuery): Tasks {
  const job = view.job(id)
  const all = view.allocations({ job: id })
  if (job === undefined && all.length === 0) throw noJob(view, id)
  const hasRun = all.some(({ body }) => slot === undefined || body.slot === slot)
  const isAwaited = follow && (slot === undefined || slot < (job?.count ?? 0))
  if (!hasRun && !isAwaited) {
    const what = slot === undefined ? 'no instance' : `no instance with index ${slot}`
    throw new RequestProblem('not-found', `${what} of ${id} has run yet`, {
      cause: { code: 'never-ran', job: id, ...(slot !== undefined && { slot }) },
    })
  }
  return [...(job?.spec.tasks ?? []), ...all.flatMap(({ body }) => body.tasks)]
}

/** The agent that asks for the instances of this node knows the job. If this agent does not, it has just started. */
function requireOwn(view: ClusterView, id: string): void {
  if (view.allocations({ job: id, member: view.self }).length > 0) return
  throw new RequestProblem('not-ready', `no instance of ${id} is known here yet`)
}

function requireTasks(tasks: Tasks, asked: string | undefined): void {
  const names = new Set(tasks.map(({ name }) => name))
  if (asked === undefined || asked.split(',').every((task) => names.has(task))) return
  const message = `must be one of ${[...names].join(', ')}`
  throw parameterProblem([{ path: '?task', message }])
}

/** The codes of a runtime's failures that mean: there is no such task, or it is over. */
const absent = ['task-missing', 'not-running', 'not-docker', 'name-refused']

/** A failure of the runtime says in its message, for people, what is wrong. */
export function explain(error: unknown): never {
  if (!(error instanceof RuntimeFailure)) throw error
  const code = absent.includes(error.code) ? 'not-found' : 'runtime-failed'
  throw new RequestProblem(code, error.message)
}
