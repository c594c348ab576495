/** What tasks write: invented lines, always the same for the same task and time. */
import { setTimeout as sleep } from 'node:timers/promises'
import { type LogLine, type LogOptions, RuntimeFailure } from '../../node/tasks/runtime/runtime.ts'
import { hashText } from '../../protocol/base/hash.ts'
import type { JobId, Millis } from '../../protocol/base/id.ts'

interface Writer {
  readonly job: JobId
  readonly slot: number
  readonly startedAt: Millis
  readonly isOver: boolean
}

/** About one line in this time, and so many are kept. */
const lineMs = 700
const keptLines = 5000

const words = ['anna', 'ben', 'carla', 'deniz', 'emil', 'fatima', 'georg', 'hana', 'ivo', 'jana']
const paths = ['items', 'orders', 'baskets', 'customers', 'prices', 'offers', 'sessions']
const usual = [
  (n: number, path: string) => `GET /v1/${path}/${n % 99_991} 200 ${3 + (n % 41)} ms`,
  (n: number, path: string) => `GET /v1/${path}?page=${n % 17} 200 ${8 + (n % 77)} ms`,
  (n: number, path: string) => `POST /v1/${path} 201 ${12 + (n % 120)} ms user=${words[n % 10]}`,
  (n: number, path: string) =>
    `{"level":"info","msg":"${path} refreshed","count":${n % 4096},"ms":${n % 300}}`,
  (n: number) => `cache: ${90 + (n % 10)} % hits, ${n % 30_000} entries`,
]
const rare = [
  (n: number, path: string) => `WARN slow request: GET /v1/${path} took ${900 + (n % 4000)} ms`,
  (n: number) => `WARN connection to 10.2.${n % 9}.${n % 200} was reset, trying again`,
  (n: number, path: string) =>
    `ERROR ${path}: timeout after 2000 ms\n    at Client.read (client.js:${n % 300}:12)`,
]

export async function* followLogs(
  writer: Writer | undefined,
  { stream, follow, isOver, tail = keptLines, since = 0, signal }: LogOptions,
): AsyncGenerator<readonly LogLine[]> {
  if (writer === undefined)
    throw new RuntimeFailure('task-missing', 'nothing is kept of this task', true)
  const isWanted = (line: LogLine) => stream === 'both' || line.stream === stream
  const first = Math.ceil(Math.max(writer.startedAt, since) / lineMs)
  let next = Math.floor(Date.now() / lineMs)
  const from = Math.max(first, next - Math.min(tail, keptLines))
  yield lines(writer, from, next).filter(isWanted)
  while (follow && !signal.aborted && !isOver()) {
    await sleep(lineMs, undefined, { signal }).catch(() => {})
    const until = Math.floor(Date.now() / lineMs)
    yield lines(writer, next, until).filter(isWanted)
    next = until
  }
}

function lines({ job, slot }: Writer, from: number, until: number): LogLine[] {
  return Array.from({ length: Math.max(0, until - from) }, (_, i) => {
    const number = from + i
    const hash = hashText(`${job}/${slot} ${number}`) >>> 0
    const isRare = hash % 40 === 0
    const of = isRare ? rare : usual
    const path = paths[(hash >>> 4) % paths.length]!
    const text = of[(hash >>> 8) % of.length]!(hash >>> 3, path)
    const time = number * lineMs + (hash % lineMs)
    return { time, stream: isRare ? 'stderr' : 'stdout', position: String(number), text }
  })
}
