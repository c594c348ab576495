/** The answers that the proxy gives by itself. They name no job and no node, since strangers read them. */
import type { Exchange, Headers } from './exchange.ts'

const refusals = {
  malformed: [400, 'The request has no valid host, or its path has a segment that is . or ..'],
  'ambiguous-path': [400, 'The path is another spelling of a restricted one.'],
  unauthorized: [401, 'A valid name and password are required.'],
  forbidden: [403, 'Your address is not allowed.'],
  'no-route': [404, 'There is no route for this host and path.'],
  'too-large': [413, 'The body of the request is larger than its route allows.'],
  broken: [502, 'The service sent an incomplete response.'],
  unreachable: [502, 'No instance of the service accepts connections.'],
  'no-instance': [503, 'The service has no healthy instance.'],
  'no-authenticator': [503, 'The authentication service is unavailable.'],
  'catching-up': [503, 'The routes are still loading. Try again later.'],
  busy: [503, 'Too many requests are in progress. Try again later.'],
  timeout: [504, 'The service has not answered in time.'],
} as const

export type Refusal = keyof typeof refusals

/** Returns the status. */
export function refuse(exchange: Exchange, refusal: Refusal, headers: Headers = {}): number {
  const [status, text] = refusals[refusal]
  return answer(exchange, status, `${text}\n`, headers)
}

/** A string has to be ASCII. Returns the status. */
export function answer(
  exchange: Exchange,
  status: number,
  text: string | Buffer,
  headers: Headers = {},
): number {
  try {
    exchange.respond(
      status,
      { 'content-type': 'text/plain', ...headers, 'content-length': `${text.length}` },
      false,
    )
    exchange.write(text, () => undefined)
    exchange.end()
  } catch {
    exchange.abort()
  }
  return status
}
