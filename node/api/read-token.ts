/**
 * A read token names the records of one write. A request that brings it waits until this agent has them. It has a
 * MAC, because otherwise a client could use the wait to learn about records that it may not read.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance } from 'fastify'
import { stampAt } from '../../protocol/base/id.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { isSameToken } from '../http/auth.ts'
import { parameterProblem } from '../http/parameter.ts'
import { RequestProblem } from '../http/problem.ts'
import { readTokenHeader } from '../http/read-token-header.ts'
import type { Backend } from './backend.ts'

type Source = Pick<Backend, 'view' | 'sealer' | 'config'>
export type Version = readonly [key: string, stamp: number]

/** So many keys of 256 characters fit well into the 16 KiB of all headers. */
export const keysMax = 16
const waitMs = 2000
const pollMs = 5

/** Returns undefined if this agent has no record of the keys. */
export function readTokenFor(backend: Source, keys: readonly string[]): string | undefined {
  const view = backend.view()
  const newest = keys
    .map((key) => view.record(key))
    .filter((record) => record !== undefined)
    .sort((a, b) => b.stamp - a.stamp)
    .slice(0, keysMax)
  if (newest.length === 0) return undefined
  const versions = newest.map(({ key, stamp }): Version => [key, stamp])
  const text = Buffer.from(JSON.stringify(versions)).toString('base64url')
  const { sealer } = backend
  return `${sealer.key}.${text}.${sealer.macOf(text, sealer.key)}`
}

export function awaitReadTokens(app: FastifyInstance, backend: Source): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const token = request.headers[readTokenHeader]
    if (typeof token !== 'string') return done()
    awaitWrite(backend, token).then(() => done(), done)
  })
}

async function awaitWrite(backend: Source, token: string): Promise<void> {
  const [key = '', text = '', mac = ''] = token.split('.')
  const expected = backend.sealer.macOf(text, key)
  // The key was retired by a rotation, which takes longer than replication.
  if (text !== '' && expected === undefined) return
  if (expected === undefined || !isSameToken(mac, expected))
    throw parameterProblem([{ path: readTokenHeader, message: 'is not a token of this cluster' }])
  // The tombstone of an old deletion may be gone.
  const oldUpTo = stampAt(Math.floor(backend.view().time() - backend.config.tombstoneTtlMs / 2))
  const named = JSON.parse(Buffer.from(text, 'base64url').toString()) as Version[]
  const versions = named.filter(([, stamp]) => stamp > oldUpTo)
  if (!(await awaitVersions(backend, versions)))
    throw new RequestProblem('not-ready', 'this agent has not received the write of the read token')
}

/** Resolves with false if the records have not arrived in time. */
export async function awaitVersions(
  backend: Pick<Backend, 'view'>,
  versions: readonly Version[],
): Promise<boolean> {
  const endsAt = performance.now() + waitMs
  while (!hasAll(backend.view(), versions)) {
    if (performance.now() > endsAt) return false
    await sleep(pollMs)
  }
  return true
}

function hasAll(view: ClusterView, versions: readonly Version[]): boolean {
  return versions.every(([key, stamp]) => (view.record(key)?.stamp ?? 0) >= stamp)
}
