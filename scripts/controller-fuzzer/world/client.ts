/** A client of the CLI that calls the real route handlers of one agent, without HTTP. */
import { type Caller, setCaller } from '../../../node/api/auth/caller.ts'
import type { ApiError } from '../../../node/client/api-error.ts'
import type { Client } from '../../../node/client/client.ts'
import { Refusal } from '../../../node/client/failure.ts'
import type { Page } from '../../../node/http/page.ts'
import { RequestProblem } from '../../../node/http/problem.ts'
import type { Route } from '../../../node/http/route.ts'

type Call = Parameters<Route['handle']>[0]

/** `travel` is awaited before each request and each response. It may delay or fail them. */
export function clientFor(routes: readonly Route[], travel: () => Promise<void>): Client {
  const send = async (
    method: string,
    path: string,
    query = {},
    body?: unknown,
  ): Promise<unknown> => {
    const [, , kind, id, ...rest] = path.split('/')
    const pattern = ['/v1', kind, ...(id ? [':id'] : []), ...rest].join('/')
    const route = routes.find((each) => each.method === method && each.path === pattern)!
    const params = { id: decodeURIComponent(id ?? '') }
    const json: unknown = body && JSON.parse(JSON.stringify(body))
    const call = { params, query, body: json, request: { raw: {}, headers: {} } } as unknown as Call
    setCaller(call.request, { role: 'admin', folders: null } as Caller)
    await travel()
    try {
      return await route.handle(call)
    } catch (error) {
      if (!(error instanceof RequestProblem)) throw error
      const refusal = new Refusal(error.message, [])
      refusal.answer = { status: error.status } as ApiError
      throw refusal
    } finally {
      await travel()
    }
  }
  return {
    get: (path, query) => send('GET', path, query),
    list: async (path, query) => ((await send('GET', path, query)) as Page<unknown>).items,
    post: (path, body, query) => send('POST', path, query, body),
    delete: (path, query) => send('DELETE', path, query),
  } as Client
}
