/**
 * The requests of tokens that are under way. Logs, events and shells can go on for days, so they are cut off when
 * their token is revoked, expires, or ends with a rotation of the key.
 */
import type { ServerResponse } from 'node:http'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { accessLimits } from '../../base/limits.ts'
import { RequestProblem } from '../../http/problem.ts'
import type { Caller } from './caller.ts'

const recheckMs = 1000

export class OpenRequests {
  readonly controller = new Controller({
    name: 'open-requests',
    reconcile: () => this.#reconcile(),
  })
  readonly #isValid: (caller: Caller) => boolean
  readonly #byToken = new Map<string, Map<ServerResponse, Caller>>()

  constructor(isValid: (caller: Caller) => boolean) {
    this.#isValid = isValid
  }

  /** Throws a problem if the token has too many already. The cluster's token has no such limit. */
  add(caller: Caller, response: ServerResponse): void {
    const key = caller.id ?? caller.mark!
    const open = this.#byToken.get(key) ?? new Map()
    if (caller.kind !== 'owner' && open.size >= accessLimits.openRequests)
      throw new RequestProblem(
        'too-many-requests',
        `this token has ${open.size} requests in progress on this agent: close some, or use another agent`,
      )
    this.#byToken.set(key, open.set(response, caller))
    response.once('close', () => open.delete(response))
    this.controller.enqueue('', recheckMs)
  }

  #reconcile(): Result {
    for (const [id, open] of this.#byToken) {
      for (const [response, caller] of open) {
        if (!this.#isValid(caller)) response.req.socket.destroy()
        // A response that waits behind another one on its connection never hears that this has closed.
        if (response.req.socket.destroyed) open.delete(response)
      }
      if (open.size === 0) this.#byToken.delete(id)
    }
    if (this.#byToken.size > 0) return { requeueAfterMs: recheckMs }
  }
}
