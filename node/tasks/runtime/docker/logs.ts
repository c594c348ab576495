/** Reads the logs of a container from the engine, which keeps the times and the order of the lines. */
import { setTimeout as wait } from 'node:timers/promises'
import type Docker from 'dockerode'
import type { LogLine, LogOptions, TaskRef } from '../runtime.ts'
import { dial } from './engine/engine.ts'
import { engineFailure, statusOf } from './engine/failure.ts'
import { containerName, previousName } from './engine/labels.ts'
import { LineAssembler } from './lines.ts'
import { FrameReader, isFramed, TerminalReader } from './output.ts'

/** How soon a reader notices that the container was started again. */
const restartPollMs = 500

type LogStream = AsyncIterable<Uint8Array> & { destroy(): void }

interface Request {
  readonly stream: LogOptions['stream']
  readonly follow: boolean
  readonly tail?: number | undefined
  /** Unix time in seconds. */
  readonly since?: string | undefined
  readonly signal: AbortSignal
}

/** The last lines are taken from the present container only, and the whole log begins with the previous one. */
export async function* readTaskLogs(
  docker: Docker,
  ref: TaskRef,
  options: LogOptions,
): AsyncGenerator<readonly LogLine[], void, void> {
  const { container, tail } = options
  if (container === 'previous' || (container === undefined && tail === undefined))
    yield* unlessMissing(
      readContainerLogs(docker, previousName(ref), { ...options, follow: false }),
    )
  if (container !== 'previous') yield* readContainerLogs(docker, containerName(ref), options)
}

async function* unlessMissing(lines: AsyncIterable<readonly LogLine[]>) {
  try {
    yield* lines
  } catch (failure) {
    if (statusOf((failure as Error).cause) !== 404) throw failure
  }
}

async function* readContainerLogs(
  docker: Docker,
  name: string,
  options: LogOptions,
): AsyncGenerator<readonly LogLine[], void, void> {
  const { stream, follow, signal, isOver } = options
  let { tail } = options
  let since = options.since === undefined ? undefined : (options.since / 1000).toFixed(9)
  // The engine counts the lines of both streams, even if only one is asked for.
  if (tail !== undefined && tail > 0 && stream !== 'both') {
    since = await timeOfTail(docker, name, options, since)
    tail = undefined
  }
  for (let isFirst = true; ; isFirst = false) {
    const isLast = !follow || isOver()
    const all = read(docker, name, { stream, follow, since, tail, signal })
    // For a moment no container has the name, while a new one takes the place of the last.
    for await (const lines of isFirst ? all : unlessMissing(all)) {
      const last = lines.at(-1)
      if (last !== undefined) [since, tail] = [inSeconds(last.position, 1), undefined]
      yield lines
    }
    if (isLast || signal.aborted) return
    await wait(restartPollMs, undefined, { signal }).catch(() => undefined)
  }
}

/** The time of the line with which the last `tail` lines of one stream begin. */
async function timeOfTail(
  docker: Docker,
  name: string,
  { stream, tail = 0, signal }: LogOptions,
  since: string | undefined,
): Promise<string | undefined> {
  for (let asked = 2 * tail; ; asked *= 8) {
    const last: string[] = []
    let all = 0
    const request = { stream: 'both', follow: false, since, signal, tail: asked } as const
    for await (const lines of read(docker, name, request)) {
      all += lines.length
      for (const line of lines) if (line.stream === stream) last.push(line.position)
      if (last.length > 2 * tail) last.splice(0, last.length - tail)
    }
    if (last.length >= tail) return inSeconds(last.at(-tail)!)
    if (all < asked) return since
  }
}

/** The engine takes seconds with nine digits after the point, which are too many for a number. */
function inSeconds(time: string, plusNanoseconds = 0): string {
  const [, fraction = '0'] = /\.([0-9]+)/.exec(time) ?? []
  const seconds = BigInt(Math.floor(Date.parse(time) / 1000))
  const nanoseconds = seconds * 1_000_000_000n + BigInt(fraction.padEnd(9, '0'))
  const digits = String(nanoseconds + BigInt(plusNanoseconds))
  return `${digits.slice(0, -9)}.${digits.slice(-9)}`
}

async function* read(
  docker: Docker,
  name: string,
  request: Request,
): AsyncGenerator<readonly LogLine[], void, void> {
  const { signal } = request
  const output = await openLogs(docker, name, request)
  const end = (): void => output.destroy()
  signal.addEventListener('abort', end, { once: true })
  try {
    if (!signal.aborted) yield* linesOf(output)
  } catch (error) {
    if (!signal.aborted) throw engineFailure(error, 'logs-failed')
  } finally {
    signal.removeEventListener('abort', end)
    end()
  }
}

async function* linesOf(output: LogStream): AsyncGenerator<readonly LogLine[], void, void> {
  let frames: FrameReader | TerminalReader | undefined
  const lines = new LineAssembler()
  for await (const chunk of output) {
    frames ??= isFramed(chunk) ? new FrameReader() : new TerminalReader()
    yield lines.push(frames.push(chunk))
  }
  yield lines.rest()
}

/** Sends the request itself, because the client's own method keeps whole logs in memory unless it follows them. */
function openLogs(docker: Docker, name: string, request: Request): Promise<LogStream> {
  const { stream, follow, tail, since } = request
  return dial(docker, 'logs-failed', {
    path: `/containers/${name}/logs?`,
    method: 'GET',
    options: {
      stdout: stream !== 'stderr',
      stderr: stream !== 'stdout',
      timestamps: true,
      follow,
      ...(tail !== undefined && { tail }),
      ...(since !== undefined && { since }),
    },
    isStream: true,
    statusCodes: { 200: true, 404: 'no such container', 500: 'server error' },
  })
}
