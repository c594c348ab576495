/** A request at this door, and how its path, its query and its body are read. */

import type { FastifyReply, FastifyRequest } from 'fastify'
import { check, type Schema } from '../../../../protocol/base/schema.ts'
import type { Agent } from '../../shared/agent.ts'
import type { Note } from '../../shared/conversion.ts'
import { Refusal } from '../../shared/refusal.ts'
import { unreadIn, unreadText } from '../../shared/unread.ts'
import { warningsMax } from '../../shared/warning-headers.ts'
import { invalid, notesOf, within } from './refusal.ts'

export interface Call extends Agent {
  readonly request: FastifyRequest
  readonly reply: FastifyReply
  readonly query: URLSearchParams
  /** What the groups of the route's pattern have matched. */
  readonly params: readonly string[]
  /** Once a request has written, it must neither be repeated nor fail for lack of allocations. */
  readonly progress: { hasWritten: boolean }
}

/** Returns the body of the answer, or `reply` if it has answered by itself. */
export type Handler = (call: Call) => unknown

/** The first pattern that matches the whole path counts. */
export type Routes = readonly (readonly [RegExp, { readonly [method: string]: Handler }])[]

/** Python writes `True`. */
export function flag({ query }: Call, name: string, usual = false): boolean {
  const given = query.get(name)?.toLowerCase()
  if (given === undefined) return usual
  if (given === 'true' || given === 'false') return given === 'true'
  throw new Refusal(400, `The parameter ${name} must be true or false.`)
}

export function bodyOf({ request }: Call): unknown {
  try {
    return JSON.parse(String(request.body ?? '').replace(/^\uFEFF/, ''))
  } catch (error) {
    const details = [{ path: '/', errors: [(error as Error).message] }]
    throw new Refusal(400, 'Invalid JSON', { details })
  }
}

/** `place` is the path of the value within the body. The notes name the fields that are not known. */
export function read<T>(
  schema: Schema<T>,
  given: unknown,
  place = '',
): { value: T; notes: Note[] } {
  const checked = check(schema, given)
  if (!checked.ok) throw invalid(within(place, notesOf(checked.issues)))
  const unknown = unreadIn(given, checked.value).slice(0, warningsMax)
  return {
    value: checked.value,
    notes: unknown.map((path) => ({ path: path.slice(0, 128), text: unreadText })),
  }
}

export function withStatus<T>({ reply }: Call, status: number, body?: T): T | '' {
  reply.code(status)
  return body ?? ''
}

export function plainText({ reply }: Call, text: string): FastifyReply {
  return reply.type('text/plain; charset=utf-8').send(text)
}

export function timeText(ms: number): string {
  return new Date(ms).toISOString()
}
