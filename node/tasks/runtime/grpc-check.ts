/**
 * Asks the standard health service of a gRPC server, `grpc.health.v1.Health/Check`. A request and an answer are one
 * message of one field each, so this needs neither a gRPC library nor generated code.
 */
import { type ClientHttp2Stream, connect, type IncomingHttpHeaders } from 'node:http2'
import { connect as connectSocket } from 'node:net'
import { attempt } from '../../base/attempt.ts'
import type { CheckResult, CheckTarget } from './check.ts'

const answers = ['UNKNOWN', 'SERVING', 'NOT_SERVING', 'SERVICE_UNKNOWN']
/** An answer of the health service has 7 bytes. */
const answerMax = 1024

export function checkGrpc(
  service: string,
  { host, port }: Pick<CheckTarget, 'host' | 'port'>,
  timeoutMs: number,
): Promise<CheckResult> {
  return new Promise((resolve) => {
    const session = connect(`http://localhost:${port}`, {
      createConnection: () => connectSocket({ host, port }),
    })
    const finish = (passing: boolean, output: string): void => {
      clearTimeout(timer)
      session.destroy()
      resolve({ passing, output })
    }
    const fail = (error: Error): void => finish(false, error.message)
    const timer = setTimeout(() => finish(false, `no answer within ${timeoutMs} ms`), timeoutMs)
    session.on('error', fail)
    const stream = session.request({
      ':method': 'POST',
      ':path': '/grpc.health.v1.Health/Check',
      'content-type': 'application/grpc',
      te: 'trailers',
      'user-agent': 'starling-check',
    })
    stream.on('error', fail)
    readAnswer(stream, (output) => finish(output === 'SERVING', output))
    stream.end(frame(requestFor(service)))
  })
}

function readAnswer(stream: ClientHttp2Stream, done: (output: string) => void): void {
  // A server that refuses the request sends the status of gRPC in the headers, otherwise it comes at the end.
  let headers: IncomingHttpHeaders = {}
  const parts: Buffer[] = []
  let length = 0
  stream.on('response', (first) => {
    headers = first
  })
  stream.on('trailers', (last) => {
    headers = { ...headers, ...last }
  })
  stream.on('data', (bytes: Buffer) => {
    parts.push(bytes)
    length += bytes.length
    if (length > answerMax) done('invalid response from the gRPC health service')
  })
  stream.once('end', () => done(describeAnswer(headers, Buffer.concat(parts))))
}

export function describeAnswer(headers: IncomingHttpHeaders, answer: Buffer): string {
  const status = headers['grpc-status']
  if (status === undefined) return `no gRPC server: HTTP status ${headers[':status']}`
  if (status !== '0') return `gRPC status ${status}: ${decode(headers['grpc-message'])}`
  const message = answer.subarray(5)
  // The default of a field, here UNKNOWN, is not sent.
  const value = message[0] === 0x08 ? message[1]! : 0
  return answers[value] ?? `status ${value}`
}

/** Servers encode blanks and much else as in a URL. */
function decode(message: string | string[] = ''): string {
  return attempt(() => decodeURIComponent(String(message))) ?? String(message)
}

/** The name of the service is field 1, a text. No name means the whole server. */
function requestFor(service: string): Buffer {
  const name = Buffer.from(service)
  if (name.length === 0) return name
  const length = name.length < 128 ? [name.length] : [(name.length % 128) + 128, name.length >> 7]
  return Buffer.concat([Buffer.from([0x0a, ...length]), name])
}

/** Each message has a flag, here for no compression, and its length before it. */
function frame(message: Buffer): Buffer {
  const head = Buffer.alloc(5)
  head.writeUInt32BE(message.length, 1)
  return Buffer.concat([head, message])
}
