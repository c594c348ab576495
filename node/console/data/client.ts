/** Asks the agent that has served the page. A refusal becomes an `ApiError` with the agent's own words. */

import { signal } from '@preact/signals'
import { ApiError, parseProblem } from '../../client/api-error.ts'
import { LastWrite } from '../../client/last-write.ts'
import { listAll, withQuery } from '../../client/requests.ts'
import { type Instead, instead } from './instead.ts'
import { givenUp } from './link.ts'

const tokenKey = 'starling-token'
/** True while the agent asks for a token that the page does not have. */
export const needsToken = signal(false)

/** The agent has refused a token because it came without TLS. */
export const isTokenExposed = signal(false)

export function token(): string | undefined {
  return sessionStorage.getItem(tokenKey) ?? undefined
}

/** The token is kept for this tab only, and sent as a header. */
export function setToken(text: string): void {
  sessionStorage.setItem(tokenKey, text)
  needsToken.value = false
}

export function forgetToken(): void {
  sessionStorage.removeItem(tokenKey)
  needsToken.value = true
}

export interface Ask {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE'
  /** Sent as JSON, or as YAML if it is text. */
  readonly body?: unknown
  readonly headers?: { readonly [name: string]: string }
  readonly signal?: AbortSignal
}

const lastWrite = new LastWrite()

/** The answer, to be read as a stream. Rejects with a `TypeError` if the agent cannot be reached. */
export async function send(path: string, { method = 'GET', body, headers, signal }: Ask = {}) {
  const other = instead.peek()
  if (other !== undefined) return answerFrom(other, method, path)
  const known = token()
  const type = typeof body === 'string' ? 'application/yaml' : 'application/json'
  const response = await fetch(path, {
    method,
    headers: {
      ...(known !== undefined && { authorization: `Bearer ${known}` }),
      ...(body !== undefined && { 'content-type': type }),
      ...(method === 'GET' && lastWrite.headers()),
      ...headers,
    },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
    ...(signal && { signal }),
  }).catch(tellOfSilence)
  if (
    response.ok &&
    method !== 'GET' &&
    response.headers.get('content-type')?.startsWith('application/json')
  )
    lastWrite.note(
      await response
        .clone()
        .json()
        .catch(() => null),
    )
  if (response.ok) return response
  if (response.status === 401) needsToken.value = true
  const refusal = new ApiError(response.status, parseProblem(await response.text().catch(() => '')))
  if (refusal.cause?.code === 'token-exposed') {
    isTokenExposed.value = true
    forgetToken()
  }
  throw refusal
}

/** Each browser has words of its own for this, such as `Failed to fetch`, and people cannot know what they mean. */
function tellOfSilence(error: Error): never {
  throw error instanceof TypeError ? new TypeError('The agent is not responding.') : error
}

function answerFrom(other: Instead, method: string, path: string): Response {
  const answer = method === 'GET' ? other.answer(path) : undefined
  if (answer !== undefined) return new Response(answer)
  const detail = method === 'GET' ? untold : 'A simulation is read-only.'
  throw new ApiError(501, { code: 'simulated', detail })
}

const untold = 'A simulation contains only nodes, jobs, instances and events.'

/** What takes longer is asked for again, over another connection. A slow agent gets twice as long the next time. */
let answerMaxMs = 10_000

export async function ask<T>(path: string, options: Ask = {}): Promise<T> {
  // To ask again for a change could make it twice.
  if (options.method !== undefined && options.method !== 'GET')
    return parseAnswer(await (await send(path, options)).text())
  const late = AbortSignal.timeout(answerMaxMs)
  const signal = options.signal ? AbortSignal.any([options.signal, late]) : late
  try {
    return parseAnswer(await (await send(path, { ...options, signal })).text())
  } catch (error) {
    if (late.aborted) {
      answerMaxMs *= 2
      givenUp.value += 1
    }
    throw error
  }
}

/** These turn the text that follows them, so that a page would read differently from what is there. */
const turning = /[\u202a-\u202e\u2066-\u2069]/g

/** Parses what the agent has sent. Whoever wrote a text in it cannot change how the rest of the page reads. */
export function parseAnswer<T>(json: string): T {
  return JSON.parse(json.replace(turning, '\ufffd')) as T
}

/** All items of a list, page after page. */
export async function list<T>(path: string, signal?: AbortSignal): Promise<T[]> {
  return await listAll<T>(withQuery(path, { limit: 10_000 }), (page) =>
    ask(page, signal ? { signal } : {}),
  )
}
