/** Tries a request at one agent after the other, as long as that cannot carry it out twice. */
import type { AgentList } from './agent-list.ts'
import type { Ask } from './client.ts'
import type { Endpoint } from './endpoint.ts'
import { CommandFailure, UnknownOutcome, Unreachable } from './failure.ts'

export interface Attempt {
  readonly endpoint: Endpoint
  /** Set as soon as there is a connection. */
  mayHaveArrived?: boolean
}

/** These describe the agent that answers, so no other can stand in for it. */
const aboutOneAgent = ['/healthz', '/readyz', '/metrics', '/v1/settings']
const dryRun = /^\/v1\/(?:(?:jobs|packages)\/[^/]+\/)?plan$/

export function isRepeatable({ method = 'GET', path }: Ask): boolean {
  return method === 'GET' || (method === 'POST' && dryRun.test(path))
}

export async function failOver<T>(
  agents: AgentList,
  ask: Ask,
  send: (attempt: Attempt) => Promise<T>,
  onFailover: (from: URL, to: URL) => void,
): Promise<T> {
  if (aboutOneAgent.includes(ask.path)) return await send({ endpoint: agents.current })
  const settle = (endpoint: Endpoint): void => {
    if (endpoint.api.host !== agents.current.api.host) onFailover(agents.current.api, endpoint.api)
    agents.current = endpoint
  }
  const tried = new Set<string>()
  const reasons: string[] = []
  let first: CommandFailure | undefined
  for (let endpoint = agents.next(tried); endpoint; endpoint = agents.next(tried)) {
    const attempt: Attempt = { endpoint }
    try {
      const result = await send(attempt)
      settle(endpoint)
      return result
    } catch (error) {
      if (!(error instanceof CommandFailure) || ask.signal?.aborted) throw error
      if (!mayTryAnother(ask, attempt, error)) {
        if (error.answer !== undefined) settle(endpoint)
        else if (error instanceof Unreachable && attempt.mayHaveArrived)
          throw new UnknownOutcome(endpoint.api, error.reason)
        throw error
      }
      const reason = error instanceof Unreachable ? error.reason : error.message
      if (first !== undefined) reasons.push(`also tried ${endpoint.api.origin}: ${reason}`)
      first ??= error
    }
    tried.add(endpoint.api.host)
    await agents.updated
  }
  if (!(first instanceof Unreachable) || reasons.length === 0) throw first
  throw new Unreachable(first.message, first.reason, reasons)
}

function mayTryAnother(ask: Ask, attempt: Attempt, failure: CommandFailure): boolean {
  // A stream can be read only once.
  if (ask.archive !== undefined) return false
  const { answer } = failure
  if (answer === undefined)
    return failure instanceof Unreachable && (isRepeatable(ask) || !attempt.mayHaveArrived)
  if (isRepeatable(ask)) return isUnavailable(failure)
  // These refusals come before the route runs. A plain `leaving` can also end a write that is under way.
  return answer.cause?.code === 'starting' || answer.cause?.code === 'closing'
}

/** Whether the agent is down, starting, leaving or behind, so that a read may succeed later or elsewhere. */
export function isUnavailable(error: unknown): boolean {
  const code = error instanceof CommandFailure ? error.answer?.code : undefined
  return error instanceof Unreachable || code === 'not-ready' || code === 'leaving'
}
