/** Runs a write on the newest version of its object, whichever agent has written that. */

import type { Command } from '../../../../protocol/contract/request.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { isObject } from '../../shared/json.ts'
import { Overtaken, retryOvertaken } from '../../shared/overtaken.ts'
import type { Held } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields } from '../objects/object.ts'
import { conflict, refusedByCore } from '../objects/refusals.ts'
import { documentOf, isPart } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import { jobIdOf } from '../translate/names.ts'
import { bodyOf, type Call, isDryRun } from './call.ts'
import { find } from './read.ts'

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

/**
 * For a change that first needs a review which takes long, such as that of a webhook. Other writes of the namespace go
 * on meanwhile, also those of the webhook. Both steps run again if the object has changed between them.
 */
export function afterReview<Reviewed, T>(
  call: Call,
  review: (held: Held | undefined) => Promise<Reviewed>,
  change: (reviewed: Reviewed, held: Held | undefined, state: State) => Promise<T>,
  refusal = (): Error => conflict(call.resource, call.name!),
): Promise<T> {
  const { store } = call
  // The commit rejects the creation of an object that exists elsewhere, and the next round fetches that.
  const isNew = (): boolean =>
    call.request.method === 'POST' &&
    !isDryRun(call) &&
    !kindsWithJobs.test(builtInKind(call.resource)) &&
    find(store.state(), call) === undefined
  const attempt = async (round: number): Promise<T> => {
    if (round > 0 || !isNew()) await readLatest(call, call.name!)
    const before = find(store.state(), call)
    const reviewed = await review(before)
    return inTurn(call, () => {
      const state = store.state()
      const held = find(state, call)
      if (held?.written !== before?.written) throw new Overtaken()
      return change(reviewed, held, state)
    })
  }
  // Changes of one object at this agent wait for each other, so that they need no second review.
  return store.inTurn(`review ${documentIn(call, call.name!)}`, () =>
    retryOvertaken(attempt, refusal),
  )
}

/** Whether the plan's first write has a condition on every record that `readLatest` would fetch. */
function rejectsStale(call: Call, { documents = [], steps = [], gifts, contested }: Plan): boolean {
  const first = documents.find(({ name }) => !isPart(name))
  if (gifts?.length || contested?.length) return false
  if (first?.name !== documentIn(call, call.name!) || first.ifStamp === undefined) return false
  // An existing job can be scaled or paused without a change of its document.
  const createsJob = steps.some((step) => step.type === 'submit-job' && step.ifMatch === '0')
  return createsJob || !kindsWithJobs.test(builtInKind(call.resource))
}

function inTurn<T>(
  { store, resource, namespace, name }: Call,
  change: () => Promise<T>,
): Promise<T> {
  // A Lease may wait for a quorum, and no other object depends on it.
  return store.inTurn(
    builtInKind(resource) === 'Lease' ? `${namespace}/${name}` : namespace,
    change,
  )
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

async function readLatest(call: Call, name: string): Promise<void> {
  const { backend, resource } = call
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
