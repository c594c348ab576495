/**
 * The two files that each sandbox of Mesos has, `stdout` and `stderr`, for `dcos task log` and `ls`. They are the logs
 * of the task. Clients ask by offset, so each request reads the log from its beginning.
 */
import { millisOf } from '../../../../protocol/base/id.ts'
import type { AllocationView } from '../../../../protocol/contract/view.ts'
import { readInstance } from '../../../api/instance-logs.ts'
import { admitReader, explain } from '../../../api/logs.ts'
import { answerTimeoutMs, ask } from '../../../api/proxy.ts'
import { signalOf } from '../../../http/stream.ts'
import type { Call, Routes } from '../http/call.ts'
import { Refusal } from '../http/refusal.ts'
import { siteOf } from '../store/site.ts'

export const sandboxRoutes: Routes = [
  [/^\/(?:slave|agent)\/[^/]+\/files\/browse(?:\.json)?$/, { GET: browse }],
  [/^\/(?:slave|agent)\/[^/]+\/files\/read(?:\.json)?$/, { GET: readFile }],
]

const streams = ['stdout', 'stderr'] as const
/** A client asks again for the rest. */
const lengthMax = 1024 * 1024

interface Log {
  readonly allocation: AllocationView
  readonly task: string
  readonly stream: (typeof streams)[number]
}

function placeIn(call: Call) {
  const path = (call.query.get('path') ?? '').split('/').filter((part) => part && part !== '.')
  const [id = '', task = '', ...rest] = path
  const allocation = siteOf(call).allocation(id)
  if (!allocation?.body.tasks.some(({ name }) => name === task))
    throw new Refusal(404, 'There is no such task.')
  admitReader(call.backend, call.reply)
  return { allocation, task, file: rest.join('/') }
}

function noSuchFile(): Refusal {
  return new Refusal(
    404,
    'Only stdout and stderr can be read here. `starling cp` copies other files.',
  )
}

async function browse(call: Call) {
  const { allocation, task, file } = placeIn(call)
  if (file !== '') throw noSuchFile()
  const { id, runningSince, createdStamp } = allocation.body
  const mtime = Math.floor((runningSince ?? millisOf(createdStamp)) / 1000)
  const files = streams.map(async (stream) => {
    const { end: size } = await part(call, { allocation, task, stream }, Infinity, 0)
    const about = { mtime, nlink: 1, mode: '-r--r--r--', uid: '-', gid: '-' }
    return { path: `/${id}/${task}/${stream}`, size, ...about }
  })
  return await Promise.all(files)
}

/** The offset -1 asks for the size. */
async function readFile(call: Call) {
  const { allocation, task, file } = placeIn(call)
  const stream = streams.find((each) => each === file)
  if (stream === undefined) throw noSuchFile()
  const [offset, length] = ['offset', 'length'].map((name) => {
    const given = call.query.get(name) ?? '-1'
    if (/^(-1|\d{1,15})$/.test(given)) return given === '-1' ? Infinity : Number(given)
    throw new Refusal(400, `The parameter ${name} must be a whole number.`)
  }) as [number, number]
  const log = { allocation, task, stream }
  const { data, end } = await part(call, log, offset, Math.min(length, lengthMax))
  return { data, offset: Math.min(offset, end) }
}

/** `end` is how far the log was read. */
async function part(call: Call, log: Log, offset: number, length: number) {
  let [data, end] = ['', 0]
  try {
    for await (const read of textsOf(call, log)) {
      // Clients add the length of the data to their offset, and languages count these signs in different ways.
      const text = read.replace(/[\u{10000}-\u{10ffff}]/gu, '\ufffd')
      data += text.slice(Math.max(0, offset - end), Math.max(0, offset + length - end))
      end += text.length
      if (end >= offset + length) break
    }
  } catch (error) {
    explain(error)
  }
  return { data, end }
}

async function* textsOf({ backend, reply }: Call, { allocation, task, stream }: Log) {
  const signal = signalOf(reply)
  if (allocation.member === backend.self) {
    const query = { stream, follow: false, tasks: [task] }
    for await (const lines of readInstance(backend, allocation, query, signal))
      yield lines.map(({ text }) => `${text}\n`).join('')
    return
  }
  const path = `/v1/allocations/${allocation.body.id}/logs?${new URLSearchParams({ task, stream })}`
  const answer = await ask(backend, allocation.member, path, signal, answerTimeoutMs)
  if (answer.statusCode === 200) return yield* answer.setEncoding('utf8') as AsyncIterable<string>
  answer.resume()
  throw new Refusal(answer.statusCode === 404 ? 404 : 502, 'The node of the task has no such log.')
}
