/** Sends a body to a receiver over HTTP. No redirect is followed, so a receiver cannot send the agent elsewhere. */

import { once } from 'node:events'
import type { Agent, IncomingMessage } from 'node:http'
import { httpFor } from '../../../base/http.ts'
import { retryAfterMsOf } from '../../../base/retry-after.ts'
import { version } from '../../../base/version.ts'
import { outletLimits } from './limits.ts'

type Headers = { readonly [name: string]: string }

export interface Receiver {
  readonly url: string
  /** The default is POST. */
  readonly method?: 'GET' | undefined
  readonly headers?: Headers | undefined
  /** These certificates in PEM are trusted instead of the usual ones. */
  readonly ca?: string | undefined
}

/** The receiver has not taken what was sent. The message has no part of the URL, which may be a secret. */
export class SendFailure extends Error {
  override name = 'SendFailure'
  /** This is undefined if there was no answer. */
  readonly status: number | undefined
  readonly retryAfterMs: number

  constructor(message: string, status?: number, retryAfterMs = 0) {
    super(message)
    this.status = status
    this.retryAfterMs = retryAfterMs
  }

  /** The receiver will never take this body, whereas a wrong password or path can be put right. */
  get isAboutContent(): boolean {
    return this.status === 400 || this.status === 413 || this.status === 422
  }

  static of(error: unknown): SendFailure {
    const { name, code, message } = error as NodeJS.ErrnoException
    const isLate = name === 'AbortError' || name === 'TimeoutError'
    return new SendFailure(isLate ? 'the request timed out' : (code ?? message))
  }
}

/** The receiver has taken the batch, except for so many items. It must not be sent again. */
export class PartialFailure extends SendFailure {
  readonly rejected: number

  constructor(rejected: number, said: string) {
    super(forLog(said) || 'unknown error', 200)
    this.rejected = rejected
  }
}

type ReadSuccess = (body: Uint8Array) => PartialFailure | undefined

/** So much of a refusal goes into the log. Loki says there what it dislikes. */
const saidLength = 200
const answerLength = 64 * 1024
const retryAfterMaxMs = 300_000
/** Servers close idle connections after 5 s or later. A request that meets that moment would fail. */
const idleMs = 4000

export class Poster {
  readonly #receiver: Receiver
  readonly #client: ReturnType<typeof httpFor>
  readonly #agent: Agent
  readonly #readSuccess: ReadSuccess | undefined

  constructor(receiver: Receiver, readSuccess?: ReadSuccess) {
    this.#readSuccess = readSuccess
    const { url, ca } = receiver
    this.#receiver = receiver
    this.#client = httpFor(new URL(url).protocol)
    const options = { keepAlive: true, timeout: idleMs, proxyEnv: process.env, ...(ca && { ca }) }
    this.#agent = new this.#client.Agent(options)
  }

  /** Resolves with undefined if the receiver has taken everything. Never rejects. */
  async post(
    body: string | Uint8Array,
    own: Headers,
    stop: AbortSignal,
  ): Promise<SendFailure | undefined> {
    const { url, method = 'POST', headers: given } = this.#receiver
    const headers = { 'user-agent': `starling/${version}`, ...given, ...own }
    try {
      return await withinTime(stop, async (signal) => {
        const options = { method, headers, agent: this.#agent, signal }
        const sent = this.#client.request(url, options).on('error', () => undefined)
        const [answer] = (await once(sent.end(body), 'response')) as [IncomingMessage]
        const said = await beginningOf(answer)
        return failureIn(answer, said) ?? this.#readSuccess?.(said)
      })
    } catch (error) {
      return SendFailure.of(error)
    }
  }

  close(): void {
    this.#agent.destroy()
  }
}

/** Gives the work a signal that aborts with `stop`, and when a receiver has had enough time to answer. */
export async function withinTime<T>(
  stop: AbortSignal,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  stop.throwIfAborted()
  const limit = new AbortController()
  const abort = () => limit.abort()
  const timer = setTimeout(abort, outletLimits.answerMs)
  stop.addEventListener('abort', abort)
  try {
    return await work(limit.signal)
  } finally {
    clearTimeout(timer)
    stop.removeEventListener('abort', abort)
  }
}

async function beginningOf(answer: IncomingMessage): Promise<Buffer> {
  const pieces: Buffer[] = []
  let length = 0
  try {
    for await (const piece of answer) {
      pieces.push(piece)
      length += piece.length
      if (length > answerLength) break
    }
  } catch {
    // The status has said all that counts.
  }
  return Buffer.concat(pieces)
}

function forLog(said: string): string {
  return said
    .slice(0, saidLength)
    .replace(/[^ -~]+/g, ' ')
    .trim()
}

function failureIn({ statusCode: status = 0, headers }: IncomingMessage, body: Buffer) {
  if (status >= 200 && status < 300) return undefined
  // The pages for other statuses often repeat the path.
  const said = status === 400 ? forLog(body.toString()) : ''
  const message = `HTTP status ${status}${said && `: ${said}`}`
  return new SendFailure(message, status, retryAfterMsOf(headers['retry-after'], retryAfterMaxMs))
}
