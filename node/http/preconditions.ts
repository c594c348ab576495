/**
 * `If-Match` and `If-None-Match`: by them a client says what it has seen, so that its write does not undo somebody
 * else's. A write that cannot honour such a header refuses it, since to ignore it would lose that update.
 */
import type { IncomingHttpHeaders } from 'node:http'
import type { WriteMode } from '../../protocol/contract/request.ts'
import { parameterProblem } from './parameter.ts'
import type { RequestProblem } from './problem.ts'
import type { Route } from './route.ts'

export const ifMatch = {
  'If-Match': 'The ETag or the version that the client saw: another one is a 409.',
}
export const ifNoneMatch = {
  'If-None-Match': 'With `*`, the request succeeds only if the object does not exist yet.',
}

/** The one version that the header names, with or without quotes. `*` asks only for something that is there: null. */
export function ifMatchOf({ 'if-match': header }: IncomingHttpHeaders): string | null {
  if (header === undefined || header.trim() === '*') return null
  const [, version] = /^\s*"?([^",\s]+)"?\s*$/.exec(header) ?? []
  if (version === undefined) throw headerProblem('If-Match', 'must be one version, or *')
  return version
}

/** What a PUT may do: `otherwise` applies where no header says that the thing is, or is not, there. */
export function putMode(headers: IncomingHttpHeaders, otherwise: WriteMode): WriteMode {
  const none = headers['if-none-match']
  if (none !== undefined && none !== '*') throw headerProblem('If-None-Match', 'must be *')
  if (none !== undefined) return 'create'
  return headers['if-match'] === undefined ? otherwise : 'replace'
}

export function refuseUnknownPreconditions(
  { method, headers: known = {} }: Pick<Route, 'method' | 'headers'>,
  given: IncomingHttpHeaders,
): void {
  if (method === 'GET') return
  for (const name of ['If-Match', 'If-None-Match'])
    if (given[name.toLowerCase()] !== undefined && !Object.hasOwn(known, name))
      throw headerProblem(name, 'has no meaning for this request; leave it out')
}

function headerProblem(header: string, message: string): RequestProblem {
  return parameterProblem([{ path: header, message }])
}
