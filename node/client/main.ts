/** `starling/client`: the CLI's client for programs. They get its types from `package.d.ts`. */
import type { Page } from '../http/page.ts'
import type { Ask } from './client.ts'
import { LogReader } from './log-reader.ts'
import type {
  ConnectOptions,
  LogLine,
  LogOptions,
  RequestOptions,
  TypedClient,
} from './public-types.ts'
import { listAll, pathOf, type Query, withQuery } from './requests.ts'
import { clientFor } from './target.ts'

export { CommandFailure as StarlingError, UnknownOutcome, Unreachable } from './failure.ts'

interface Input extends RequestOptions {
  readonly params?: { readonly [name: string]: string }
  readonly query?: Query
  readonly body?: unknown
}

type AnyApi = { [route: string]: { input: Input; output: Page<unknown> } }

/** Sends nothing until the first request. */
export function connect(options: ConnectOptions = {}): TypedClient<AnyApi> {
  const client = clientFor(options)
  const send = async (ask: Ask): Promise<Page<unknown>> => {
    try {
      return (await client.ask(ask)).body as Page<unknown>
    } catch (error) {
      ask.signal?.throwIfAborted()
      throw error
    }
  }
  return {
    request: async (route: string, input?: Input) => await send(askOf(route, input)),
    async list(route: string, input?: Input): Promise<unknown[]> {
      const ask = askOf(route, input)
      return await listAll(ask.path, (path) => send({ ...ask, path }))
    },
    async *logs(job: string, { signal, ...query }: LogOptions = {}): AsyncIterable<LogLine> {
      const reader = new LogReader(
        client,
        pathOf('jobs', job, 'logs'),
        { ...query, format: 'json' },
        signal,
      )
      for await (const lines of reader.lines()) yield* lines
    },
  } as TypedClient<AnyApi>
}

function askOf(route: string, { params = {}, query = {}, ...rest }: Input = {}): Ask {
  const [, method, pattern] = /^(GET|POST|PUT|DELETE) (\/\S*)$/.exec(route) ?? []
  if (pattern === undefined) throw new TypeError(`${route} is not a route such as "GET /v1/jobs"`)
  const path = pattern.replace(/\{(\w+)\}/g, (_, name: string) => {
    const value = params[name]
    // A URL would drop such a segment, and lead to another route.
    if (!value || value === '.' || value === '..')
      throw new TypeError(`${route} needs a valid params.${name}`)
    return encodeURIComponent(value)
  })
  return { ...rest, method: method as NonNullable<Ask['method']>, path: withQuery(path, query) }
}
