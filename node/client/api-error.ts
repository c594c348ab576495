/** The error for a request that an agent has refused, and the parser of its problem document. */
import type { ProblemCause } from '../../protocol/records/problem-cause.ts'
import type { PlacedIssue } from '../http/problem.ts'

/** A proxy in front of the agent may send a problem that lacks any of these. */
export interface ProblemBody {
  readonly code?: string
  readonly title?: string
  readonly detail?: string
  readonly cause?: ProblemCause | undefined
  readonly errors?: readonly PlacedIssue[]
}

/** The message names at most this many invalid fields. */
const fieldsMax = 3

export class ApiError extends Error {
  override name = 'ApiError'
  readonly status: number
  readonly code: string
  /** The agent's sentence, without the invalid fields. */
  readonly detail: string
  override readonly cause: ProblemCause | undefined
  readonly issues: readonly PlacedIssue[]

  constructor(status: number, problem: ProblemBody = {}) {
    const detail = problem.detail ?? problem.title ?? `the agent answered with status ${status}`
    const issues = problem.errors ?? []
    // An issue with a line number is shown at that line of the job file.
    const fields = issues.filter(({ line }) => line === undefined).slice(0, fieldsMax)
    const named = fields.map(({ path, message }) => `${path} ${message}`.trim())
    super(named.length === 0 ? detail : `${detail}: ${named.join('; ')}`)
    this.status = status
    this.code = problem.code ?? 'unknown'
    this.detail = detail
    this.cause = problem.cause
    this.issues = issues
  }
}

/** Returns undefined if the text is not a problem document, such as the error page of a proxy. */
export function parseProblem(text: string): ProblemBody | undefined {
  try {
    const body: unknown = JSON.parse(text)
    const isProblem = typeof body === 'object' && body !== null && 'status' in body
    // The Kubernetes API refuses with a Status.
    if (isProblem && body.status === 'Failure' && 'message' in body)
      return { detail: String(body.message) }
    return isProblem ? (body as ProblemBody) : undefined
  } catch {
    return undefined
  }
}
