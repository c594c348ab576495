/** A refusal in the words of Kubernetes. Clients act on its code and its reason, and print its message. */

import type { JsonObject } from '../../shared/json.ts'
import { Refusal } from '../../shared/refusal.ts'

export class StatusError extends Refusal {
  readonly reason: string
  readonly details: JsonObject | undefined

  constructor(code: number, reason: string, message: string, details?: JsonObject) {
    super(code, message)
    this.reason = reason
    this.details = details
  }

  /** Kubernetes calls the HTTP status `code`. */
  get code(): number {
    return this.status
  }

  /** The `Status` object of the response. */
  get body(): JsonObject {
    const { code, reason, details } = this
    // Clients look for the one word that Kubernetes says.
    const message = code === 401 ? `Unauthorized: ${this.message}` : this.message
    const failure = { status: 'Failure', message, reason, ...(details && { details }), code }
    return { kind: 'Status', apiVersion: 'v1', metadata: {}, ...failure }
  }
}

export function badRequest(message: string): StatusError {
  return new StatusError(400, 'BadRequest', message)
}
