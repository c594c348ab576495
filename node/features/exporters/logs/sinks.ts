/** The three kinds of receivers of logs: what each is told of a line, and how it is sent. */
import { once } from 'node:events'
import { connect, isIP, type Socket } from 'node:net'
import { finished } from 'node:stream/promises'
import type { LogsConfig } from '../config.ts'
import { encodeLogs, otlpHeaders, rejectionIn } from '../send/otlp.ts'
import { Poster, SendFailure, withinTime } from '../send/post.ts'
import type { Entry } from './read-task.ts'

/** This says which task has written a line. */
export interface Origin {
  readonly cluster: string
  readonly node: string
  /** For a run, this is the job that it is a run of. */
  readonly job: string
  readonly slot: number
  readonly allocation: string
  readonly task: string
}

export type Batch = readonly { readonly origin: Origin; readonly entries: readonly Entry[] }[]

export interface Sink {
  encode(batch: Batch): Uint8Array
  /** Resolves with undefined once the receiver has the bytes. Never rejects. */
  send(bytes: Uint8Array, stop: AbortSignal): Promise<SendFailure | undefined>
  close?(): void
}

export function sinkOf(config: LogsConfig): Sink {
  if (config.type === 'syslog')
    return { encode: toSyslog, send: (bytes, stop) => sendSyslog(config, bytes, stop) }
  const isLoki = config.type === 'loki'
  const poster = new Poster(config, isLoki ? undefined : rejectionIn)
  const lokiForm = config.structuredMetadata ? toLokiWithMetadata : toLoki
  const headers = isLoki ? { 'content-type': 'application/json' } : otlpHeaders
  return {
    encode: isLoki ? lokiForm : toOtlp,
    send: (bytes, stop) => poster.post(bytes, headers, stop),
    close: () => poster.close(),
  }
}

/** Writes the JSON of `POST /loki/api/v1/push`. It has only labels, which all versions of Loki take. */
function toLoki(batch: Batch): Uint8Array {
  const streams = batch.flatMap(({ origin, entries }) =>
    [...Map.groupBy(entries, ({ stream }) => stream)].map(([stream, ofStream]) => ({
      stream: { ...origin, slot: String(origin.slot), stream },
      values: ofStream.map(({ at, text }) => [String(at), text]),
    })),
  )
  return Buffer.from(JSON.stringify({ streams }))
}

/** Loki limits the number of streams. In this form a new instance adds none, but it needs Loki 3. */
function toLokiWithMetadata(batch: Batch): Uint8Array {
  const streams = batch.map(({ origin: { allocation, slot, ...labels }, entries }) => ({
    stream: labels,
    values: entries.map(({ at, text, stream }) => [
      String(at),
      text,
      { allocation, slot: String(slot), stream },
    ]),
  }))
  return Buffer.from(JSON.stringify({ streams: streams.filter(({ values }) => values.length > 0) }))
}

/** The names are those of OpenTelemetry's semantic conventions, where it has one. */
function toOtlp(batch: Batch): Uint8Array {
  const resources = batch.map(({ origin, entries }) => ({
    attributes: {
      'service.name': origin.job,
      'service.instance.id': origin.allocation,
      'host.name': origin.node,
      'starling.cluster': origin.cluster,
      'starling.slot': origin.slot,
      'starling.task': origin.task,
    },
    items: entries.map(({ at, text, stream }) => ({
      at,
      text,
      attributes: { 'log.iostream': stream },
    })),
  }))
  return encodeLogs(resources)
}

/** The facility is `user`. The severities are `info` and `err`, as with Docker, and `warning` for our notices. */
const priorities = { stdout: 8 + 6, stderr: 8 + 3, notice: 8 + 4 }

/** Writes messages of RFC 5424. Each has its length in front (RFC 6587), so no text can pose as another message. */
function toSyslog(batch: Batch): Uint8Array {
  const word = (text: string, max: number) => text.replace(/[^!-~]/g, '_').slice(0, max)
  const frames = batch.flatMap(({ origin: { node, job, allocation, task }, entries }) => {
    const head = `${word(node, 255)} ${word(job, 48)} ${word(allocation.slice(-128), 128)} ${word(task, 32)}`
    return entries.map(({ at, stream, text }) => {
      const time = new Date(Number(at / 1_000_000n)).toISOString()
      const message = `<${priorities[stream]}>1 ${time} ${head} - ${text}`
      return `${Buffer.byteLength(message)} ${message}`
    })
  })
  return Buffer.from(frames.join(''))
}

/**
 * Syslog confirms nothing, and what is written to a connection that has died is lost unnoticed. So each batch has a
 * connection of its own. A receiver that closes it in good order, after we have, has read all of it.
 */
async function sendSyslog(config: LogsConfig, bytes: Uint8Array, stop: AbortSignal) {
  let socket: Socket | undefined
  try {
    await withinTime(stop, async (signal) => {
      socket = dial(config).on('error', () => undefined)
      await once(socket, 'encrypted' in socket ? 'secureConnect' : 'connect', { signal })
      await finished(socket.end(bytes), { signal, readable: false })
      await finished(socket.resume(), { signal })
    })
    return undefined
  } catch (error) {
    return SendFailure.of(error)
  } finally {
    socket?.destroy()
  }
}

function dial({ url, ca }: LogsConfig): Socket {
  const { protocol, hostname, port } = new URL(url)
  const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) }
  if (protocol === 'tcp:') return connect(address)
  const name = isIP(address.host) === 0 && { servername: address.host }
  return process.getBuiltinModule('node:tls').connect({ ...address, ...name, ...(ca && { ca }) })
}
