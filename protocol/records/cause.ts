/**
 * How records and messages carry a reason. Its message stays in the string field that all releases read. Its code and
 * facts are in an optional `cause` beside that field.
 *
 * An older agent keeps a `cause` that it does not know, even when it writes another message. So a cause has the
 * checksum of its message, and counts only while that matches.
 */

import { hashText } from '../base/hash.ts'
import { limits } from '../base/limits.ts'
import { check, natural, object, refine, type Schema, text } from '../base/schema.ts'
import { olderReason, type ReasonKind } from './older-reasons.ts'
import { factSchemas } from './reason-facts.ts'
import type { Reason } from './reasons.ts'

/** It also has the facts of the reason. */
export type Cause = {
  readonly code: string
  readonly checksum: number
}

/** Codes and facts of later releases are kept and passed on. */
export const causeSchema: Schema<Cause> = refine(
  object(
    { code: text({ min: 1, max: 64 }), checksum: natural, ...factSchemas },
    { keepUnknown: true },
  ),
  (cause, path, complain) => {
    if (JSON.stringify(cause).length > limits.causeLength)
      complain(path, `must have at most ${limits.causeLength} characters as JSON`)
  },
)

/** Facts that break a limit are left out, because other nodes would reject the whole record. */
export function causeOf({ message, ...codeAndFacts }: Reason): Cause {
  const checksum = hashText(message)
  const cause = { ...codeAndFacts, checksum }
  return check(causeSchema, cause).ok ? cause : { code: cause.code, checksum }
}

export interface ReasonFields {
  readonly reason: string | null
  readonly cause?: Cause
}

/** The fields in which a new record or message has the reason. */
export function reasonFields(reason: Reason): Required<ReasonFields> & { readonly reason: string }
export function reasonFields(reason: Reason | null): ReasonFields
export function reasonFields(reason: Reason | null): ReasonFields {
  return reason === null ? { reason: null } : { reason: reason.message, cause: causeOf(reason) }
}

/** Returns a copy of the record with another reason, or with none. */
export function withReason<Body extends ReasonFields>(body: Body, reason: Reason | null): Body {
  const { cause: _, ...rest } = body
  return { ...rest, ...reasonFields(reason) } as Body
}

export function shortened(reason: Reason, length: number): Reason {
  if (reason.message.length <= length) return reason
  return { ...reason, message: reason.message.slice(0, length) }
}

interface Stored {
  readonly reason?: string | null | undefined
  readonly cause?: Cause | undefined
}

/** Returns the reason in a record or message. `kind` says which sentences an older agent may have written there. */
export function readReason(kind: ReasonKind, stored: Stored & { readonly reason: string }): Reason
export function readReason(kind: ReasonKind, stored: Stored): Reason | undefined
export function readReason(kind: ReasonKind, { reason, cause }: Stored): Reason | undefined {
  if (reason === null || reason === undefined) return undefined
  if (cause === undefined || cause.checksum !== hashText(reason)) return olderReason(kind, reason)
  const { checksum: _, ...codeAndFacts } = cause
  return { ...codeAndFacts, message: reason } as Reason
}

/** Returns the reason in an API answer or event. An older agent answers with the message alone. */
export function answeredReason(
  kind: ReasonKind,
  message: string | null | undefined,
  cause: Reason | undefined,
): Reason | undefined {
  return cause ?? readReason(kind, { reason: message })
}
