/** A refusal in the words of Kubernetes. Clients act on its code and its reason, and print its message. */
import type { JsonObject } from '../../shared/json.ts'

export class StatusError extends Error {
  readonly code: number
  readonly reason: string
  readonly details: JsonObject | undefined

  constructor(code: number, reason: string, message: string, details?: JsonObject) {
    super(message)
    this.code = code
    this.reason = reason
    this.details = details
  }

  /** The body of the answer. */
  get status(): JsonObject {
    const { code, reason, message, details } = this
    const failure = { status: 'Failure', message, reason, ...(details && { details }), code }
    return { kind: 'Status', apiVersion: 'v1', metadata: {}, ...failure }
  }
}

export function badRequest(message: string): StatusError {
  return new StatusError(400, 'BadRequest', message)
}
