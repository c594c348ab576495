/**
 * Reads bodies of text up to a maximum size. If a body is larger, the rest is read and dropped, up to another
 * maximum, before the refusal is sent. A client that is still writing when its connection closes would only see a
 * reset connection, and not the reason.
 */

import type { IncomingHttpHeaders } from 'node:http'
import type { Readable } from 'node:stream'
import {
  type Checked,
  check,
  type Infer,
  type Issue,
  type Schema,
} from '../../protocol/base/schema.ts'
import { type Input, normalize } from '../../protocol/input/normalize.ts'
import { decodeText, EncodingError } from '../../protocol/input/text.ts'
import { httpLimits } from '../base/limits.ts'
import { RequestProblem } from './problem.ts'

export const jsonTypes = ['application/json']
export const yamlTypes = ['application/yaml', 'application/x-yaml', 'text/yaml', 'text/x-yaml']

export interface TextBody {
  readonly parse: (text: string) => unknown
  /** What is said about a body that is too large, if there is more to say than the size of bodies. */
  readonly limit?: string | undefined
}

/** Resolves with undefined if the body is blank. */
export async function readBody(
  headers: IncomingHttpHeaders,
  body: Readable,
  { parse, limit }: TextBody,
): Promise<unknown> {
  const text = await readText(headers, body, limit)
  return text.trimStart() === '' ? undefined : parse(text)
}

async function readText(
  headers: IncomingHttpHeaders,
  body: Readable,
  limit: string | undefined,
): Promise<string> {
  const encoding = headers['content-encoding']
  if (encoding !== undefined && encoding !== 'identity') {
    body.resume()
    throw new RequestProblem(
      'unsupported-media-type',
      `content encoding ${encoding} is not supported`,
    )
  }
  const bytes = await readBytes(body, httpLimits.bodyBytes, limit)
  try {
    return decodeText(bytes)
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error
    throw new RequestProblem('malformed', `the body is not ${error.encoding} in line ${error.line}`)
  }
}

/** Uses listeners, as `for await` takes three times as long for a small body. */
export function readBytes(
  body: Readable,
  max: number,
  limit = `the limit is ${max} bytes`,
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let length = 0
    const tooLarge = () => reject(new RequestProblem('too-large', limit))
    body.on('data', (chunk: Buffer) => {
      length += chunk.length
      if (length <= max) chunks.push(chunk)
      else chunks.length = 0
      if (length > httpLimits.discardBytes) {
        body.pause()
        tooLarge()
      }
    })
    body.on('end', () => {
      if (length > max) tooLarge()
      else resolve(chunks.length === 1 ? chunks[0]! : Buffer.concat(chunks, length))
    })
    const brokeOff = () => {
      if (!body.readableEnded) reject(new RequestProblem('malformed', 'the body is incomplete'))
    }
    body.on('error', brokeOff)
    body.on('close', brokeOff)
  })
}

/** Throws a problem that names each wrong field. `what` says what the body is, for people. */
export function checkBody<S extends Schema<unknown>>(
  what: string,
  schema: S,
  body: unknown,
): Infer<S> {
  const checked = check(schema, body) as Checked<Infer<S>>
  if (checked.ok) return checked.value
  throw new RequestProblem('invalid', `the ${what} is not valid`, { issues: checked.issues })
}

/** The `normalize` of a shape whose bodies people write as files. */
export function asWritten(what: string, schema: Schema<unknown>): (input: Input) => unknown {
  return (input) => {
    const issues: Issue[] = []
    const value = normalize(schema.json, input, issues)
    if (issues.length === 0) return value
    throw new RequestProblem('invalid', `the ${what} is not valid`, { issues })
  }
}
