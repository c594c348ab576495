/** How a request gets the newest version of its object, whichever agent has written that. */

import type { Command } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { isObject } from '../../shared/json.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields } from '../objects/object.ts'
import { refusedByCore } from '../objects/refusals.ts'
import { documentOf, isPart } from '../store/documents.ts'
import type { Plan } from '../store/submit.ts'
import { jobIdOf } from '../translate/names.ts'
import { bodyOf, type Call, isDryRun } from './call.ts'
import { find } from './read.ts'

const kindsWithJobs = /^(Deployment|StatefulSet|DaemonSet|ReplicaSet|Job|CronJob|Pod)$/

/** The commit rejects the creation of an object that exists elsewhere, so this needs no `readLatest` first. */
export function isPlainCreation(call: Call): boolean {
  return (
    call.request.method === 'POST' &&
    !isDryRun(call) &&
    !kindsWithJobs.test(builtInKind(call.resource)) &&
    find(call.store.state(), call) === undefined
  )
}

/** Whether the plan's first write has a condition on every record that `readLatest` would fetch. */
export function rejectsStale(
  call: Call,
  { documents = [], steps = [], gifts, contested }: Plan,
): boolean {
  const first = documents.find(({ name }) => !isPart(name))
  if (gifts?.length || contested?.length) return false
  if (first?.name !== documentIn(call, call.name!) || first.ifStamp === undefined) return false
  // An existing job can be scaled or paused without a change of its document.
  const createsJob = steps.some((step) => step.type === 'submit-job' && step.ifMatch === '0')
  return createsJob || !kindsWithJobs.test(builtInKind(call.resource))
}

/** Controllers elect their leaders with Leases, or with conditional writes of other objects. */
export function quorumOf(call: Call): Command['quorum'] {
  if (builtInKind(call.resource) === 'Event') return undefined
  const isLock =
    builtInKind(call.resource) === 'Lease' ||
    (callerOf(call.request).kind === 'account' && isConditional(call))
  return isLock ? 'if-supported' : undefined
}

export function documentIn(
  { resource, namespace = '' }: Pick<Call, 'resource' | 'namespace'>,
  name: string,
): string {
  return kindsWithJobs.test(builtInKind(resource))
    ? jobIdOf(resource.kind, namespace, name)
    : documentOf(resource.storedAs ?? resource.plural, { namespace, name })
}

export async function readLatest(call: Call): Promise<void> {
  const { backend, resource, name = '' } = call
  const key = kinds.document.key(documentIn(call, name))
  const related = settingKeysOf(call, name)
  const reply = await backend.request({ type: 'read-latest', key, related, quorum: quorumOf(call) })
  if (!reply.ok) throw refusedByCore(resource, name, reply.problem)
}

/** Tasks read a ConfigMap as a variable, and a Secret as a secret. */
function settingKeysOf({ resource, namespace = '' }: Call, name: string): string[] {
  const kind = builtInKind(resource)
  if (kind !== 'ConfigMap' && kind !== 'Secret') return []
  return [(kind === 'Secret' ? kinds.secret : kinds.variable).key(jobIdOf(kind, namespace, name))]
}

export function isConditional(call: Call): boolean {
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
