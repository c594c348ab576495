/** The log of a container, with the options of `PodLogOptions`. */
import type { FastifyReply } from 'fastify'
import { admitReader } from '../../../api/logs.ts'
import { sendChunks, signalOf } from '../../../http/stream.ts'
import type { LogLine, LogOptions } from '../../../tasks/runtime/runtime.ts'
import { badRequest } from '../schema/status-error.ts'
import { type ContainerCall, isSet, taskOf } from './call.ts'

type Lines = AsyncIterable<readonly LogLine[]>

const streams = new Map<string, LogOptions['stream']>([
  ['All', 'both'],
  ['Stdout', 'stdout'],
  ['Stderr', 'stderr'],
])

export async function log(call: ContainerCall): Promise<FastifyReply> {
  const { query, reply } = call
  const options = optionsOf(call)
  const limit = numberIn(query, 'limitBytes', 1) ?? Infinity
  const task = taskOf(call)
  if (task?.startedAt == null)
    throw badRequest(`${call.title} is waiting to start: ${task?.reason ?? 'ContainerCreating'}`)
  admitReader(call.backend, reply)
  const lines = await (isSet(query, 'previous') ? previousRuns : presentRun)(call, options)
  const write = isSet(query, 'timestamps') ? stamped(clockAheadMs(call)) : plain
  const headers = { 'content-type': 'text/plain' }
  return await sendChunks(reply, bytesOf(lines, write, limit), options.follow, headers)
}

/** The runtime stamps lines with the machine's clock, which may be wrong. */
function clockAheadMs({ backend }: ContainerCall): number {
  return backend.view().node(backend.self)?.body?.clockAheadMs ?? 0
}

function optionsOf(call: ContainerCall): LogOptions {
  const { query, backend, reply } = call
  const stream = streams.get(query.get('stream') ?? 'All')
  if (stream === undefined) throw badRequest('stream must be All, Stdout or Stderr')
  const since = sinceIn(query, backend.view().time())
  return {
    stream,
    follow: isSet(query, 'follow'),
    tail: numberIn(query, 'tailLines', 0),
    since: since === undefined ? undefined : Math.max(0, since + clockAheadMs(call)),
    isOver: () => taskOf(call)?.state !== 'running',
    signal: signalOf(reply),
  }
}

function numberIn(query: URLSearchParams, name: string, least: number): number | undefined {
  const text = query.get(name)
  if (text === null) return undefined
  if (/^\d{1,15}$/.test(text) && Number(text) >= least) return Number(text)
  throw badRequest(`${name} must be a whole number of at least ${least}`)
}

function sinceIn(query: URLSearchParams, now: number): number | undefined {
  const [seconds, time] = [numberIn(query, 'sinceSeconds', 1), query.get('sinceTime')]
  if (time === null) return seconds && now - 1000 * seconds
  if (seconds !== undefined) throw badRequest('give at most one of sinceTime and sinceSeconds')
  if (Number.isNaN(Date.parse(time))) throw badRequest('sinceTime must be an RFC 3339 timestamp')
  return Date.parse(time)
}

/** A task of a native job has one log for all its runs. Only a running container tells where the last begins. */
async function restartedAt(call: ContainerCall): Promise<number | undefined> {
  const task = taskOf(call)
  if (task?.state !== 'running' || task.restarts === 0) return undefined
  return await call.backend.engine?.restartedAt(call.ref).catch(() => undefined)
}

async function presentRun(call: ContainerCall, options: LogOptions): Promise<Lines> {
  const began = await restartedAt(call)
  const since = began === undefined ? options.since : Math.max(began, options.since ?? 0)
  return call.backend.logs(call.ref, { ...options, since, container: 'present' })
}

async function previousRuns(call: ContainerCall, options: LogOptions): Promise<Lines> {
  const task = taskOf(call)
  if (task?.restarts === 0 && task.state !== 'backing-off')
    throw badRequest(`previous terminated ${call.title} not found`)
  const end = await restartedAt(call)
  // As in Kubernetes, the run that has just ended is the previous one while the next has not begun.
  const container = end === undefined && task?.state !== 'backing-off' ? 'previous' : 'present'
  const ended = { ...options, follow: false, container } as const
  if (end === undefined) return call.backend.logs(call.ref, ended)
  const all = call.backend.logs(call.ref, { ...ended, tail: undefined })
  return options.tail === undefined ? before(all, end) : last(before(all, end), options.tail)
}

async function* before(lines: Lines, end: number): Lines {
  for await (const batch of lines) yield batch.filter(({ time }) => time < end)
}

async function* last(lines: Lines, count: number): Lines {
  let kept: readonly LogLine[] = []
  for await (const batch of lines) kept = count === 0 ? [] : kept.concat(batch).slice(-count)
  yield kept
}

function plain({ text }: LogLine): string {
  return `${text}\n`
}

/** Clients expect nine digits after the point. */
function stamped(aheadMs: number) {
  return (line: LogLine) =>
    `${new Date(line.time - aheadMs).toISOString().replace('Z', '000000Z')} ${plain(line)}`
}

async function* bytesOf(lines: Lines, write: (line: LogLine) => string, limit: number) {
  let left = limit
  for await (const batch of lines) {
    const bytes = Buffer.from(batch.map(write).join(''))
    yield bytes.subarray(0, left)
    left -= bytes.length
    if (left <= 0) return
  }
}
