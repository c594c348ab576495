/**
 * The requests of access tokens that are under way. Logs, events and shells can go on for days, so they are cut off
 * when their token is revoked or expires.
 */
import type { ServerResponse } from 'node:http'
import { accessLimits } from '../base/limits.ts'
import { RequestProblem } from '../http/problem.ts'

const lookMs = 1000

export class OpenRequests {
  readonly #isValid: (id: string) => boolean
  readonly #byToken = new Map<string, Set<ServerResponse>>()
  #timer: NodeJS.Timeout | undefined

  constructor(isValid: (id: string) => boolean) {
    this.#isValid = isValid
  }

  /** Throws a problem if the token has too many already. */
  add(id: string, response: ServerResponse): void {
    const open = this.#byToken.get(id) ?? new Set()
    if (open.size >= accessLimits.openRequests)
      throw new RequestProblem(
        'too-many-requests',
        `this token has ${open.size} requests under way at this agent: end some, or ask another agent`,
      )
    this.#byToken.set(id, open.add(response))
    response.once('close', () => open.delete(response))
    this.#timer ??= setInterval(() => this.#look(), lookMs).unref()
  }

  close(): void {
    clearInterval(this.#timer)
    this.#timer = undefined
  }

  #look(): void {
    for (const [id, open] of this.#byToken) {
      if (!this.#isValid(id)) for (const { req } of open) req.socket.destroy()
      // A response that waits behind another one on its connection never hears that this has closed.
      for (const response of open) if (response.req.socket.destroyed) open.delete(response)
      if (open.size === 0) this.#byToken.delete(id)
    }
    if (this.#byToken.size === 0) this.close()
  }
}
