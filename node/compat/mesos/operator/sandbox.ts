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
import { Refusal } from '../../shared/refusal.ts'
import { type Call, siteOf } from './call.ts'

const streams = ['stdout', 'stderr'] as const
/** A client asks again for the rest. */
const lengthMax = 1024 * 1024

interface Log {
  readonly allocation: AllocationView
  readonly task: string
  readonly stream: (typeof streams)[number]
}

function placeIn(call: Call, path: string) {
  const [id = '', task = '', ...rest] = path.split('/').filter((part) => part && part !== '.')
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

export async function filesIn(call: Call, path: string) {
  const { allocation, task, file } = placeIn(call, path)
  if (file !== '') throw noSuchFile()
  const { id, runningSince, createdStamp } = allocation.body
  const mtime = Math.floor((runningSince ?? millisOf(createdStamp)) / 1000)
  const files = streams.map(async (stream) => {
    const { size } = await bytesOf(call, { allocation, task, stream }, 0, 0)
    const about = { mtime, nlink: 1, mode: '-r--r--r--', uid: '-', gid: '-' }
    return { path: `/${id}/${task}/${stream}`, size, ...about }
  })
  return await Promise.all(files)
}

function logAt(call: Call, path: string): Log {
  const { allocation, task, file } = placeIn(call, path)
  const stream = streams.find((each) => each === file)
  if (stream === undefined) throw noSuchFile()
  return { allocation, task, stream }
}

export function readBytes(call: Call, path: string, offset: number, length: number) {
  return bytesOf(call, logAt(call, path), offset, Math.min(length, lengthMax))
}

async function bytesOf(call: Call, log: Log, offset: number, length: number) {
  const parts: Buffer[] = []
  let size = 0
  for await (const text of textsOf(call, log)) {
    const bytes = Buffer.from(text)
    const part = bytes.subarray(Math.max(0, offset - size), Math.max(0, offset + length - size))
    if (part.length > 0) parts.push(part)
    size += bytes.length
  }
  return { data: Buffer.concat(parts), size }
}

/** This counts in signs, because clients add the length of the text to their offset. */
export async function readText(call: Call, path: string, offset: number, length: number) {
  const until = offset + Math.min(length, lengthMax)
  let [data, end] = ['', 0]
  for await (const read of textsOf(call, logAt(call, path))) {
    // Languages count these signs in different ways.
    const text = read.replace(/[\u{10000}-\u{10ffff}]/gu, '\ufffd')
    data += text.slice(Math.max(0, offset - end), Math.max(0, until - end))
    end += text.length
    if (end >= until) break
  }
  return { data, offset: Math.min(offset, end) }
}

async function* textsOf({ backend, reply }: Call, { allocation, task, stream }: Log) {
  const signal = signalOf(reply)
  try {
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
    throw new Refusal(
      answer.statusCode === 404 ? 404 : 502,
      'The node of the task has no such log.',
    )
  } catch (error) {
    explain(error)
  }
}
