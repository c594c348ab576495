/** Runs a write on the newest version of its object, whichever agent has written that. */

import type { Command } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { isObject } from '../../shared/json.ts'
import { retryOvertaken } from '../../shared/overtaken.ts'
import type { Fields } from '../objects/object.ts'
import { conflict, refusedByCore } from '../objects/refusals.ts'
import { documentOf } from '../store/documents.ts'
import type { Plan } from '../store/submit.ts'
import { jobIdOf } from '../translate/names.ts'
import { bodyOf, type Call, isDryRun } from './call.ts'

const kindsWithJobs = /^(Deployment|StatefulSet|DaemonSet|ReplicaSet|Job|CronJob|Pod)$/

/** `change` reads the state and commits. It runs again if another agent has written first. */
export function onLatest<T>(
  call: Call,
  change: () => Promise<T>,
  refusal = (): Error => conflict(call.resource, call.name ?? ''),
): Promise<T> {
  return inTurn(call, async () => {
    if (call.name !== undefined) await readLatest(call, call.name)
    return retryOvertaken(change, refusal)
  })
}

/**
 * Like `onLatest`, but does not fetch the newest version first if the commit would reject a stale one anyway.
 * `decide` must write nothing.
 */
export function writeOnLatest<Decision extends { readonly plan: Plan }, T>(
  call: Call,
  decide: () => Decision,
  write: (decision: Decision) => Promise<T>,
): Promise<T> {
  const decideLocally = (): Decision | undefined => {
    try {
      const decision = isDryRun(call) ? undefined : decide()
      return decision && rejectsStale(call, decision.plan) ? decision : undefined
    } catch {
      // The replica may be stale. Otherwise the next decision throws the same.
      return undefined
    }
  }
  return inTurn(call, async () => {
    const local = decideLocally()
    if (local === undefined) await readLatest(call, call.name!)
    return retryOvertaken(
      (round) => write(round === 0 && local !== undefined ? local : decide()),
      () => conflict(call.resource, call.name!),
    )
  })
}

/** Whether the plan's first write has a condition on every record that `readLatest` would fetch. */
function rejectsStale(call: Call, { documents = [], steps = [], gifts, contested }: Plan): boolean {
  const [first] = documents
  if (gifts?.length || contested?.length) return false
  if (first?.name !== documentIn(call, call.name!) || first.ifStamp === undefined) return false
  // An existing job can be scaled or paused without a change of its document.
  const createsJob = steps.some((step) => step.type === 'submit-job' && step.ifMatch === '0')
  return createsJob || !kindsWithJobs.test(call.resource.kind)
}

function inTurn<T>(
  { store, resource, namespace, name }: Call,
  change: () => Promise<T>,
): Promise<T> {
  // A Lease may wait for a quorum, and no other object depends on it.
  return store.inTurn(resource.kind === 'Lease' ? `${namespace}/${name}` : namespace, change)
}

/** Controllers elect their leaders with Leases, or with conditional writes of other objects. */
export function quorumOf(call: Call): Command['quorum'] {
  if (call.resource.kind === 'Event') return undefined
  const isLock =
    call.resource.kind === 'Lease' ||
    (callerOf(call.request).kind === 'account' && isConditional(call))
  return isLock ? 'if-supported' : undefined
}

function documentIn({ resource, namespace = '' }: Call, name: string): string {
  return kindsWithJobs.test(resource.kind)
    ? jobIdOf(resource.kind, namespace, name)
    : documentOf(resource.plural, { namespace, name })
}

async function readLatest(call: Call, name: string): Promise<void> {
  const { backend, resource } = call
  const key = kinds.document.key(documentIn(call, name))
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
