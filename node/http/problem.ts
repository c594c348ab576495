/**
 * The errors that clients get, as problems of RFC 9457. `code` is for programs, `detail` is for people, and
 * `errors` names each wrong field. `cause` tells apart problems that have the same code. One table has the status of
 * every code, so that clients can rely on it, and the OpenAPI document lists it.
 */

import type { Issue } from '../../protocol/base/schema.ts'
import { described, integer, list, object, optional, text } from '../../protocol/base/schema.ts'
import type { Problem, ProblemCode } from '../../protocol/contract/request.ts'
import type { ProblemCause } from '../../protocol/records/problem-cause.ts'
import type { Route, Shape } from './route.ts'

export type ApiProblemCode = keyof typeof meanings

interface Meaning {
  readonly status: number
  readonly title: string
  readonly retryAfterSeconds?: number
}

const meanings = {
  malformed: { status: 400, title: 'The body cannot be read' },
  'bad-parameter': { status: 400, title: 'A parameter is not valid' },
  ambiguous: { status: 400, title: 'The name fits more than one' },
  unauthorized: { status: 401, title: 'A token is needed' },
  'cross-site': { status: 403, title: 'Refused from another web site' },
  forbidden: { status: 403, title: 'The token does not allow that' },
  'not-permitted': { status: 403, title: 'The user of the task may not do that' },
  'not-found': { status: 404, title: 'There is no such thing' },
  'method-not-allowed': { status: 405, title: 'The method is not allowed here' },
  'request-timeout': { status: 408, title: 'The request took too long to arrive' },
  exists: { status: 409, title: 'It exists already' },
  'version-mismatch': { status: 409, title: 'It has changed meanwhile' },
  'too-large': { status: 413, title: 'The body is too large' },
  'unsupported-media-type': { status: 415, title: 'The content type is not supported' },
  invalid: { status: 422, title: 'The content is not valid' },
  'upgrade-required': { status: 426, title: 'A WebSocket is needed' },
  'too-many-requests': { status: 429, title: 'The client asks too often', retryAfterSeconds: 1 },
  internal: { status: 500, title: 'The agent failed' },
  unreachable: { status: 502, title: 'Another agent cannot be reached' },
  'too-few-copies': { status: 503, title: 'The write reached too few nodes' },
  'no-quorum': { status: 503, title: 'There is no quorum', retryAfterSeconds: 1 },
  'outcome-unknown': { status: 503, title: 'The write may or may not take effect' },
  overloaded: { status: 503, title: 'The agent is busy', retryAfterSeconds: 1 },
  leaving: { status: 503, title: 'The agent is leaving', retryAfterSeconds: 5 },
  'not-ready': { status: 503, title: 'The agent is not ready', retryAfterSeconds: 1 },
  'runtime-failed': { status: 503, title: 'The runtime of the node cannot tell' },
  'prediction-failed': { status: 503, title: 'There is no prediction' },
  'timed-out': { status: 504, title: 'Another agent did not answer in time' },
  'storage-failed': { status: 507, title: 'The write cannot be stored' },
}

export const problems: { readonly [code in ApiProblemCode | ProblemCode]: Meaning } = meanings

export const problemType = 'application/problem+json'

const issueSchema = object({
  path: text({ max: 4096 }),
  message: text({ max: 4096 }),
  suggestion: described('The known field that was probably meant.', optional(text({ max: 256 }))),
  /** Where it is in the YAML that was sent. Both begin with 1. */
  line: optional(integer(1, Number.MAX_SAFE_INTEGER)),
  column: optional(integer(1, Number.MAX_SAFE_INTEGER)),
})

const causeSchema = object({
  code: text({ max: 64 }),
  job: optional(text({ max: 256 })),
  slot: optional(integer(0, Number.MAX_SAFE_INTEGER)),
})

export const problemSchema = object({
  type: text({ max: 256 }),
  title: text({ max: 256 }),
  status: integer(400, 599),
  detail: text({ max: 16_384 }),
  instance: text({ max: 16_384 }),
  code: text({ max: 64 }),
  cause: described('Tells apart problems that have the same code.', optional(causeSchema)),
  errors: optional(list(issueSchema, 64)),
  copies: optional(integer(0, 100_000)),
})

export const problemShape: Shape = { name: 'Problem', schema: problemSchema }

/** Declares that a route may answer with a problem of each status. */
export function problemAnswers(...statuses: number[]): Route['answers'] {
  return Object.fromEntries(statuses.map((status) => [status, { shape: problemShape }]))
}

/** What is wrong with a field, and where it is in the YAML that was sent. */
export interface PlacedIssue extends Issue {
  readonly line?: number
  readonly column?: number
}

interface Extras {
  cause?: ProblemCause | undefined
  issues?: readonly PlacedIssue[] | undefined
  copies?: number | undefined
  headers?: { readonly [name: string]: string }
}

/** Thrown by those who handle a request. The server answers with it. */
export class RequestProblem extends Error {
  override name = 'RequestProblem'
  readonly code: ApiProblemCode
  override readonly cause: ProblemCause | undefined
  readonly issues: readonly PlacedIssue[] | undefined
  readonly copies: number | undefined
  readonly headers: { readonly [name: string]: string }

  constructor(code: ApiProblemCode, detail: string, extras: Extras = {}) {
    super(detail)
    this.code = code
    this.cause = extras.cause
    this.issues = extras.issues
    this.copies = extras.copies
    this.headers = extras.headers ?? {}
  }

  get status(): number {
    return problems[this.code].status
  }
}

export function fromCore({ code, detail, cause, issues, copies }: Problem): RequestProblem {
  return new RequestProblem(code, detail, { cause, issues, copies })
}

export function headersOf(problem: RequestProblem): { [name: string]: string } {
  const { retryAfterSeconds } = problems[problem.code]
  return {
    'content-type': problemType,
    ...(retryAfterSeconds !== undefined && { 'retry-after': String(retryAfterSeconds) }),
    ...problem.headers,
  }
}

/** `instance` is the path of the request, without the query. */
export function bodyOf(problem: RequestProblem, instance: string): string {
  const { status, title } = problems[problem.code]
  return JSON.stringify({
    type: `urn:starling:problem:${problem.code}`,
    title,
    status,
    detail: problem.message,
    instance,
    code: problem.code,
    cause: problem.cause,
    errors: problem.issues,
    copies: problem.copies,
  })
}
