/** The API of a test cluster, on a free port of loopback, and what the tests ask of it. */

import { duplexPair } from 'node:stream'
import type { Api, ApiOptions } from '../../../node/api/server.ts'
import { untilWithin } from '../../../scripts/cluster/wait.ts'
import { apiOf, TestBackend } from './backend.ts'
import { memberNamed, TestCluster } from './cluster.ts'

export interface Asked {
  status: number
  headers: Headers
  text: string
  /** An array where each line is JSON. */
  // biome-ignore lint/suspicious/noExplicitAny: tests read answers of every shape.
  json: any
}

export interface Running {
  cluster: TestCluster
  backend: TestBackend
  api: Api
  url: string
  /** What the API reported as its own failures. */
  failures: unknown[]
  ask(method: string, path: string, body?: unknown, headers?: HeadersInit): Promise<Asked>
  close(): Promise<void>
}

export async function startApi(
  names = ['n1', 'n2', 'n3'],
  options: ApiOptions = {},
): Promise<Running> {
  return serve(new TestCluster(names), names[0]!, options)
}

export async function serve(
  cluster: TestCluster,
  name: string,
  options: ApiOptions = {},
  token?: string,
  port = 0,
): Promise<Running> {
  const failures: unknown[] = []
  const backend = new TestBackend(cluster, name)
  backend.tokens = token === undefined ? undefined : [token]
  const api = apiOf(backend, { onError: (error) => failures.push(error), ...options })
  const { url } = await api.listen('127.0.0.1', port)
  cluster.dialers.set(memberNamed(name), async () => {
    const [near, far] = duplexPair()
    api.acceptStream(far)
    return near
  })
  const ask: Running['ask'] = (method, path, body, headers) =>
    askOf(url, method, path, body, headers)
  return { cluster, backend, api, url, failures, ask, close: () => api.close() }
}

/** Text goes as it is, anything else as JSON. */
export async function askOf(
  url: string,
  method: string,
  path: string,
  body?: unknown,
  headers: HeadersInit = {},
): Promise<Asked> {
  const type = body === undefined ? {} : { 'content-type': 'application/json' }
  const answer = await fetch(url + path, {
    method,
    headers: { ...type, ...headers },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  })
  const text = await answer.text()
  const answered = answer.headers.get('content-type') ?? ''
  const isJson = /^application\/(problem\+)?json/.test(answered)
  const lines = answered.startsWith('application/x-ndjson') ? text.trim().split('\n') : undefined
  const json = isJson && text !== '' ? JSON.parse(text) : lines?.map((line) => JSON.parse(line))
  return { status: answer.status, headers: answer.headers, text, json }
}

export function webJob(changes: object = {}): object {
  return {
    id: 'web',
    count: 3,
    tasks: [{ name: 'server', process: { command: ['serve'] }, ports: [{ name: 'http' }] }],
    services: [{ name: 'web', port: 'http' }],
    ...changes,
  }
}

/** Waits for what another process or connection is about to do. */
export const until = untilWithin(5000, 5)
