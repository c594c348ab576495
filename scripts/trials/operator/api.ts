/** Requests to the Kubernetes API of one chosen agent. */
import assert from 'node:assert/strict'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { untilSucceeds } from '../../cluster/wait.ts'
import type { Shown } from '../services/bed.ts'

export const patienceMs = 120_000

/** The kinds in the operator's cache. */
export const paths = {
  sites: '/apis/example.com/v1/namespaces/shop/sites',
  configmaps: '/api/v1/namespaces/shop/configmaps',
  deployments: '/apis/apps/v1/namespaces/shop/deployments',
  services: '/api/v1/namespaces/shop/services',
  pods: '/api/v1/namespaces/shop/pods',
}

export type Kind = keyof typeof paths
export type Lists = Record<Kind, { items: Shown[] }>
export const kinds = Object.keys(paths) as Kind[]

const verbs = {
  get: ['GET', 'application/json'],
  delete: ['DELETE', 'application/json'],
  merge: ['PATCH', 'application/merge-patch+json'],
  apply: ['PATCH', 'application/apply-patch+yaml'],
} as const

type Verb = keyof typeof verbs

/** A deletion of a missing object succeeds, so every verb can be repeated. */
export async function ask(
  agent: LocalAgent,
  verb: Verb,
  path: string,
  body?: object,
): Promise<Shown> {
  const [method, type] = verbs[verb]
  const response = await fetch(agent.api + path, {
    method,
    headers: { 'content-type': type, authorization: `Bearer ${agent.token}` },
    body: body === undefined ? null : JSON.stringify(body),
    signal: AbortSignal.timeout(patienceMs),
  })
  const text = await response.text()
  const isGone = verb === 'delete' && response.status === 404
  assert.ok(response.ok || isGone, `${verb} ${path} at ${agent.name}: ${text}`)
  return JSON.parse(text)
}

/** Repeats the write until the agent confirms it. */
export function write(agent: LocalAgent, verb: Verb, path: string, body?: object): Promise<Shown> {
  return untilSucceeds(() => ask(agent, verb, path, body), `${verb} ${path}`, patienceMs)
}

export async function listAll(agent: LocalAgent): Promise<Lists> {
  const entries = kinds.map(async (kind) => [kind, await ask(agent, 'get', paths[kind])])
  return Object.fromEntries(await Promise.all(entries))
}
