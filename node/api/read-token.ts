/**
 * A read token names the records of one write. A request that brings it waits until this agent has them. It is sealed,
 * because otherwise a client could use the wait to learn about records that it may not read.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { FastifyInstance } from 'fastify'
import { stampAt } from '../../protocol/base/id.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { parameterProblem } from '../http/parameter.ts'
import { RequestProblem } from '../http/problem.ts'
import { readTokenHeader } from '../http/read-token-header.ts'
import type { Backend } from './backend.ts'

type Source = Pick<Backend, 'view' | 'sealer' | 'config'>
type Version = readonly [key: string, stamp: number]

/** No secret or document has a name with a space. */
const sealedAs = 'read token'
/** So many keys of 256 characters fit well into the 16 KiB of all headers. */
const keysMax = 16
const waitMs = 2000
const pollMs = 5

/** Returns undefined if this agent has no record of the keys. */
export function readTokenFor(backend: Source, keys: readonly string[]): string | undefined {
  const view = backend.view()
  const newest = keys
    .flatMap((key) => view.record(key) ?? [])
    .sort((a, b) => b.stamp - a.stamp)
    .slice(0, keysMax)
  if (newest.length === 0) return undefined
  const versions = newest.map(({ key, stamp }): Version => [key, stamp])
  const { key, text } = backend.sealer.seal(sealedAs, JSON.stringify(versions))
  return `${key}.${text}`
}

export function awaitReadTokens(app: FastifyInstance, backend: Source): void {
  app.addHook('onRequest', (request, _reply, done) => {
    const token = request.headers[readTokenHeader]
    if (typeof token !== 'string') return done()
    awaitWrite(backend, token).then(() => done(), done)
  })
}

async function awaitWrite(backend: Source, token: string): Promise<void> {
  const [key = '', text = ''] = token.split('.')
  // The key was retired by a rotation, which takes longer than replication.
  if (text !== '' && backend.sealer.standingOf({ key }) === 'unknown') return
  const opened = backend.sealer.open(sealedAs, { key, text })
  if (opened === undefined)
    throw parameterProblem([{ path: readTokenHeader, message: 'is not a token of this cluster' }])
  // The tombstone of an old deletion may be gone.
  const oldUpTo = stampAt(Math.floor(backend.view().time() - backend.config.tombstoneTtlMs / 2))
  const versions = (JSON.parse(opened) as Version[]).filter(([, stamp]) => stamp > oldUpTo)
  const endsAt = performance.now() + waitMs
  while (!hasAll(backend.view(), versions)) {
    if (performance.now() > endsAt)
      throw new RequestProblem(
        'not-ready',
        'this agent has not received the write of the read token',
      )
    await sleep(pollMs)
  }
}

function hasAll(view: ClusterView, versions: readonly Version[]): boolean {
  return versions.every(([key, stamp]) => (view.record(key)?.stamp ?? 0) >= stamp)
}
