/** The reasons for which commands fail. */

import type { Issue } from '../../protocol/base/schema.ts'
import type { ApiError } from './api-error.ts'

/** A reason for which a command fails. The message tells the user what to do next. */
export class CommandFailure extends Error {
  override name = 'CommandFailure'
  /** Lines that are printed below the message. */
  readonly details: readonly string[]
  readonly exitCode: number
  /** Set if the failure is the answer of an agent. */
  answer: ApiError | undefined

  constructor(message: string, details: readonly string[] = [], exitCode = 1) {
    super(message)
    this.details = details
    this.exitCode = exitCode
  }

  get status(): number | undefined {
    return this.answer?.status
  }
}

/** A command that was run elsewhere has ended, and has said by itself what there is to say. */
export class Ended extends Error {
  override name = 'Ended'
  readonly exitCode: number

  constructor(exitCode: number) {
    super(`ended with ${exitCode}`)
    this.exitCode = exitCode
  }
}

/** What an agent has refused, with the fields that are wrong. */
export class Refusal extends CommandFailure {
  override name = 'Refusal'
  readonly issues: readonly Issue[]
  readonly advice: readonly string[]

  constructor(message: string, issues: readonly Issue[], advice: readonly string[] = []) {
    super(message, [...issues.map(describeIssue), ...advice])
    this.issues = issues
    this.advice = advice
  }
}

export function describeIssue({ path, message }: Issue): string {
  return path === '' ? message : `${path}: ${message}`
}

/** The agent does not take the token, so it is of no use to ask again. */
export class Unauthorized extends Refusal {}

/** The connection broke after a write was sent. It is no `Unreachable`, because callers retry those. */
export class UnknownOutcome extends CommandFailure {
  override name = 'UnknownOutcome'

  constructor(api: URL, reason: string) {
    super(`lost the connection to ${api.origin} during a request: ${reason}`, [
      'it may have been carried out, so it was not repeated: check the result before you try again',
    ])
  }
}

/** No agent answered at all. */
export class Unreachable extends CommandFailure {
  override name = 'Unreachable'
  /** What went wrong, without the address and the remedy. */
  readonly reason: string

  constructor(message: string, reason: string = message, details: readonly string[] = []) {
    super(message, details)
    this.reason = reason
  }
}

/** For `catch`: turns an agent's answer with one of these statuses into undefined. */
export function ignoreStatus(...statuses: number[]): (error: unknown) => undefined {
  return (error) => {
    if (!(error instanceof CommandFailure && statuses.includes(error.status ?? 0))) throw error
  }
}

/** For `catch`: a refusal becomes undefined. */
export function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof Refusal)) throw error
}
