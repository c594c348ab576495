/** Runs a write on the newest version of its object, whichever agent has written that. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { isObject } from '../../shared/json.ts'
import type { Fields } from '../objects/object.ts'
import { conflict, refusedByCore } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import { jobIdOf } from '../translate/names.ts'
import { bodyOf, type Call } from './call.ts'

/** Another agent has written the object since this request read it. Nothing was written. */
export class Overtaken extends Error {}

/** Of the requests that compete, one succeeds in each round. */
const roundsMax = 16
const backOffMs = 5
const kindsWithJobs = /^(Deployment|StatefulSet|DaemonSet|ReplicaSet|Job|CronJob|Pod)$/

/** `change` reads the state and commits. It runs again if another agent has written first. */
export function onLatest<T>(call: Call, change: () => Promise<T>): Promise<T> {
  const { store, resource, namespace, name } = call
  // A Lease may wait for a quorum, and no other object depends on it.
  const turn = resource.kind === 'Lease' ? `${namespace}/${name}` : namespace
  return store.inTurn(turn, async () => {
    if (name !== undefined) await readLatest(call, name)
    for (let round = 0; round < roundsMax; round++) {
      try {
        return await change()
      } catch (error) {
        if (!(error instanceof Overtaken)) throw error
      }
      // The parts of a large object come by gossip, after the record that names them.
      if (round > 0) await sleep(round * backOffMs)
    }
    throw conflict(resource, name ?? '')
  })
}

/** Controllers elect their leaders with Leases, or with conditional writes of other objects. */
export function quorumOf(call: Call): Command['quorum'] {
  const isLock =
    call.resource.kind === 'Lease' ||
    (callerOf(call.request).kind === 'account' && isConditional(call))
  return isLock ? 'if-supported' : undefined
}

async function readLatest(call: Call, name: string): Promise<void> {
  const { backend, resource, namespace = '' } = call
  const document = kindsWithJobs.test(resource.kind)
    ? jobIdOf(resource.kind, namespace, name)
    : documentOf(resource.plural, { namespace, name })
  const key = kinds.document.key(document)
  const reply = await backend.request({ type: 'read-latest', key, quorum: quorumOf(call) })
  if (!reply.ok) throw refusedByCore(resource, name, reply.problem)
}

function isConditional(call: Call): boolean {
  const { request, subresource } = call
  if (!(request.body as Buffer | undefined)?.length) return false
  const body = bodyOf(call)
  if (Array.isArray(body)) return body.some(isConditionalOperation)
  if (!isObject(body)) return false
  const { metadata, preconditions } = body as Fields
  if (request.method === 'POST') return subresource === undefined && Boolean(metadata?.name)
  return Boolean(metadata?.resourceVersion || preconditions?.resourceVersion)
}

/** An operation of a JSON patch. */
function isConditionalOperation(operation: unknown): boolean {
  const { op, path } = (operation ?? {}) as Fields
  return op === 'test' || path === '/metadata/resourceVersion'
}
