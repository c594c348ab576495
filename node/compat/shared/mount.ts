/**
 * Mounts a compatibility API on the agent's HTTP server, behind the same access control. Every agent loads this file
 * and the `mount.ts` of each API, so these import little. The rest of an API is loaded on first use.
 */
import type { FastifyError, FastifyInstance, FastifyReply } from 'fastify'
import type { Backend } from '../../api/backend.ts'
import { RequestProblem } from '../../http/problem.ts'
import type { Agent } from './agent.ts'
import { Refusal } from './refusal.ts'

/** How an API receives bodies and sends errors. */
export interface Format {
  /** Handlers get each body unparsed, whatever its media type. */
  readonly bodyAs: 'string' | 'buffer'
  /** The message of a 500, if the API has its own. */
  readonly failureMessage?: string
  /** The status is already set. `problem` is given if the agent's own HTTP layer refused the request. */
  sendRefusal(reply: FastifyReply, refusal: Refusal, problem: RequestProblem | undefined): void
}

/** `app` must be the API's own plugin, because this replaces its body parsers and its error handler. */
export function useFormat(app: FastifyInstance, format: Format, onError: Agent['onError']): void {
  const { bodyAs, failureMessage = 'The agent failed. Its log says why.' } = format
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', { parseAs: bodyAs }, (_, body, done) => done(null, body))
  app.setErrorHandler((error: FastifyError, request, reply) => {
    const expected = refusalOf(error)
    if (expected === undefined) onError(error, `${request.method} ${request.url}`)
    if (reply.sent) return
    const refusal = expected ?? new Refusal(500, failureMessage)
    const problem = error instanceof RequestProblem ? error : undefined
    format.sendRefusal(reply.code(refusal.status), refusal, problem)
  })
}

/** Returns undefined for a bug of ours. */
function refusalOf(error: FastifyError): Refusal | undefined {
  if (error instanceof Refusal) return error
  const status = error instanceof RequestProblem ? error.status : error.statusCode
  return status === undefined || status === 500 ? undefined : new Refusal(status, error.message)
}

/** A part of an API that is loaded once, on first use. */
export class Lazy<T extends { close?(): unknown }> {
  readonly #load: () => Promise<T>
  #loaded: Promise<T> | undefined

  constructor(load: () => Promise<T>) {
    this.#load = load
  }

  get(): Promise<T> {
    this.#loaded ??= this.#load()
    return this.#loaded
  }

  /** Closes the part when the server closes, if it was loaded. */
  closeWith(app: FastifyInstance): void {
    app.addHook('onClose', async () => {
      const part = await this.#loaded
      await part?.close?.()
    })
  }
}

/** An agent that has not read its journal would say that everything is gone. */
export function requireReady(backend: Backend): void {
  if (!backend.ready())
    throw new Refusal(503, 'This agent is starting or leaving. Try again, or ask another one.')
}
