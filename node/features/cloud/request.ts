/** Sends a request to a cloud's metadata service or to its API, and explains a failure. */

import { once } from 'node:events'
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http'
import type { Schema } from '../../../protocol/base/schema.ts'
import { httpFor } from '../../base/http.ts'
import { readJson } from '../../base/json/shapes.ts'
import { readUpTo } from '../../base/read-up-to.ts'
import { JoinFailure } from '../../cluster/network/join/problem.ts'

export interface Service {
  /** Messages for the operator call the service by this name. */
  readonly name: string
  /** This says what the operator can do if the service refuses or is silent. */
  readonly advice: string
  /** A metadata service answers at once, and must never be asked through a proxy. */
  readonly isMetadata: boolean
}

interface Request {
  readonly method?: 'GET' | 'PUT'
  readonly headers?: OutgoingHttpHeaders
  /** If it is given, a 404 resolves with this text. */
  readonly ifMissing?: string
}

const metadataMs = 2000
const apiMs = 10_000
/** A page has 200 machines of at most 40 KiB. */
const answerLength = 8 * 1024 * 1024

/** Resolves with the body. Rejects with a JoinFailure, which has nothing of the body or the headers in it. */
export async function ask(service: Service, url: string, request: Request = {}): Promise<string> {
  const { status, body } = await send(service, url, request).catch((error) => {
    const why = error.name === 'AbortError' ? 'no answer' : (error.code ?? error.message)
    throw new JoinFailure(`${service.name} cannot be reached: ${why}`, service.advice)
  })
  if (status === 200) return body
  if (status === 404 && request.ifMissing !== undefined) return request.ifMissing
  throw new JoinFailure(`${service.name} answers with status ${status}`, service.advice)
}

/** Throws a JoinFailure if the body has another shape. */
export function readAnswer<T>(service: Service, body: string, schema: Schema<T>): T {
  const answer = readJson(body, schema)
  if (answer !== undefined) return answer
  throw new JoinFailure(`${service.name} gives an answer that cannot be read`, service.advice)
}

async function send({ isMetadata }: Service, url: string, { method, headers }: Request) {
  const client = httpFor(new URL(url).protocol)
  const agent = new client.Agent({ proxyEnv: isMetadata ? {} : process.env })
  const signal = AbortSignal.timeout(isMetadata ? metadataMs : apiMs)
  const sent = client.request(url, { method, headers, agent, signal }).on('error', () => undefined)
  const [answer] = (await once(sent.end(), 'response')) as [IncomingMessage]
  const body = await readUpTo(answer, answerLength, () => new Error('the answer is too long'))
  return { status: answer.statusCode, body: body.toString() }
}
