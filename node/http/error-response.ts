/** Answers requests that have failed, with a problem that the client can read, and never with a stack trace. */
import type { Socket } from 'node:net'
import type { FastifyError, FastifyReply, FastifyRequest } from 'fastify'
import { http } from '../base/http.ts'
import { isUnhurried } from './archive.ts'
import { jsonTypes, yamlTypes } from './body.ts'
import { bodyOf, headersOf, RequestProblem } from './problem.ts'
import type { Route } from './route.ts'

export function answerProblem(
  error: FastifyError | RequestProblem,
  request: FastifyRequest,
  reply: FastifyReply,
  onError: ((error: unknown, request: string) => void) | undefined,
): void {
  const problem = toProblem(error, request)
  if (problem.code === 'internal') onError?.(error, `${request.method} ${request.url}`)
  if (reply.sent) return
  reply
    .code(problem.status)
    .headers(headersOf(problem))
    .send(bodyOf(problem, pathOf(request.url)))
}

function toProblem(error: FastifyError | RequestProblem, request: FastifyRequest): RequestProblem {
  if (error instanceof RequestProblem) return error
  switch (error.code) {
    case 'FST_ERR_CTP_INVALID_MEDIA_TYPE':
      return unsupported(request.headers['content-type'])
    case 'FST_ERR_CTP_INVALID_CONTENT_LENGTH':
    case 'FST_ERR_BAD_URL':
    case 'FST_ERR_MAX_PARAM_LENGTH':
      return new RequestProblem('malformed', error.message)
    default:
      return new RequestProblem('internal', "internal error; see the agent's log")
  }
}

export function unsupported(type: string | undefined): RequestProblem {
  const [json, yaml] = [jsonTypes[0], yamlTypes[0]]
  const said = type === undefined ? 'without a content type' : `as ${type}`
  const detail = `the body came ${said}; send ${json} or ${yaml}`
  return new RequestProblem('unsupported-media-type', detail, {
    headers: { accept: [...jsonTypes, ...yamlTypes].join(', ') },
  })
}

/** Answers a request without a route: with 405 if the path has other methods, and otherwise with 404. */
export function answerUnknown(
  routes: readonly Route[],
  request: FastifyRequest,
  reply: FastifyReply,
): void {
  const path = pathOf(request.url)
  const allowed = routes.filter((route) => fits(route.path, path)).map(({ method }) => method)
  const allow = [...new Set(allowed)].join(', ')
  const problem =
    allow === ''
      ? new RequestProblem('not-found', `no route ${path}: ${whyUnknown(path)}`, {
          cause: { code: 'unknown-route' },
        })
      : new RequestProblem('method-not-allowed', `allowed here: ${allow}`, { headers: { allow } })
  answerProblem(problem, request, reply, undefined)
}

function whyUnknown(path: string): string {
  if (path.length > 1 && path.endsWith('/')) return 'no path ends with a /'
  if (path.includes('//')) return 'a name in it is empty'
  return 'GET /openapi.json lists them, and a / in an id is written %2F'
}

function fits(pattern: string, path: string): boolean {
  const [wanted, given] = [pattern.split('/'), path.split('/')]
  return (
    wanted.length === given.length &&
    wanted.every((part, i) => (part.startsWith(':') ? given[i] !== '' : part === given[i]))
  )
}

function pathOf(url: string): string {
  const end = url.indexOf('?')
  return end < 0 ? url : url.slice(0, end)
}

/** Answers what is no HTTP request, directly on the socket. */
export function answerClientError(error: Error & { code?: string }, socket: Socket): void {
  if (error.code === 'ERR_HTTP_REQUEST_TIMEOUT' && isUnhurried(socket)) return
  if (error.code === 'ECONNRESET' || !socket.writable) return void socket.destroy()
  const problem = clientProblem(error.code)
  const body = bodyOf(problem, '')
  const head = Object.entries({
    ...headersOf(problem),
    'content-length': String(Buffer.byteLength(body)),
    connection: 'close',
  }).map(([name, value]) => `${name}: ${value}\r\n`)
  const { status } = problem
  socket.end(`HTTP/1.1 ${status} ${http.STATUS_CODES[status] ?? ''}\r\n${head.join('')}\r\n${body}`)
}

function clientProblem(code: string | undefined): RequestProblem {
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT')
    return new RequestProblem('request-timeout', 'the request did not arrive in time')
  if (code === 'HPE_HEADER_OVERFLOW')
    return new RequestProblem('malformed', 'the headers are too large')
  return new RequestProblem('malformed', 'this is not an HTTP request')
}
