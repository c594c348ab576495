/** Deletes objects: one, all that a selector finds, or a namespace with everything in it. */

import { stampAt } from '../../../../protocol/base/id.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Json } from '../../shared/json.ts'
import { requireBudget } from '../kinds/budgets.ts'
import { permanentNamespaces } from '../kinds/namespaces.ts'
import type { Deletion, Held } from '../kinds/resource.ts'
import { currentResources } from '../kinds/resources.ts'
import { type Fields, timeAt, withMetadata, without } from '../objects/object.ts'
import { forbidden, groupOf, notAllowed, refusedByCore } from '../objects/refusals.ts'
import { checkFields } from '../schema/check.ts'
import { StatusError } from '../schema/status-error.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { jobIdsIn } from '../store/stems.ts'
import type { Plan } from '../store/submit.ts'
import { bodyOf, type Call, isDryRun, numberOf, objectIn, success, warn } from './call.ts'
import { commit } from './commit.ts'
import { onLatest } from './consistency.ts'
import { find, findOrRefuse, selectionOf, shown } from './read.ts'
import { everything, scanAll } from './scan.ts'
import { requireVersion } from './write.ts'

export function deleteOne(call: Call): Promise<Fields> {
  const options = optionsOf(call)
  return onLatest(call, async () => {
    const state = call.store.state()
    if (hasJustGone(state, call.namespace) && find(state, call) === undefined)
      return success({ name: call.name })
    const held = findOrRefuse(state, call)
    await remove(call, state, held, options)
    const left = isDryRun(call, options.dryRun) ? undefined : find(call.store.state(), call)
    const { name, uid } = held.object.metadata
    // Typed clients expect a Pod or a Service back, and a Status for other kinds.
    if (left !== undefined || /^(Pod|Service|ServiceAccount)$/.test(call.resource.kind))
      return shown(left?.object.metadata.uid === uid ? left! : held)
    return success({
      name,
      uid,
      group: groupOf(call.resource.apiVersion),
      kind: call.resource.plural,
    })
  })
}

const emptyingMs = 30_000

/** Kubernetes takes a while to empty a namespace. So `kubectl delete -f` passes there with the Namespace first. */
function hasJustGone(state: State, namespace: string | undefined): boolean {
  if (namespace === undefined) return false
  const document = documentOf('namespaces', { namespace: '', name: namespace })
  const record = state.view.record(kinds.document.key(document))
  return record?.body === null && record.stamp > stampAt(state.now - emptyingMs)
}

export function deleteSelected(call: Call): Promise<Fields> {
  const { resource, namespace } = call
  if (resource.isGlobal ? resource.kind === 'Namespace' : namespace === undefined)
    throw notAllowed('name one namespace: they are not all emptied by one request')
  const [options, selection] = [optionsOf(call), selectionOf(call)]
  return onLatest(call, async () => {
    const reading = call.store.reading()
    for (const { object } of (await scanAll(call, selection, reading)).values()) {
      await reading.pauseIfDue()
      const state = call.store.state()
      const held = find(state, { ...call, name: object.metadata.name })
      if (held !== undefined) await remove(call, state, held, options)
    }
    return success()
  })
}

/** Deletes a pod, unless that would leave fewer healthy ones than a disruption budget asks for. */
export function evict(call: Call): Promise<Fields> {
  const options = checked(objectIn(call).deleteOptions ?? {})
  const change = async (): Promise<Fields> => {
    const state = call.store.state()
    const held = findOrRefuse(state, call)
    const contested = requireBudget(state, held.object)
    await remove(call, state, held, options, contested)
    call.reply.code(201)
    return { ...success(), code: 201 }
  }
  // `kubectl drain` retries only after a 429.
  const busy = () =>
    new StatusError(429, 'TooManyRequests', 'Other evictions are in progress. Try again.')
  return onLatest(call, change, busy)
}

function checked(options: Json): Fields {
  return checkFields({ apiVersion: 'v1', kind: 'DeleteOptions' }, options, 'Ignore').object
}

/** kubectl says in the body, and not in the query, that a deletion is only a dry run. */
function optionsOf(call: Call): Fields {
  const inQuery = {
    propagationPolicy: call.query.get('propagationPolicy'),
    orphanDependents: call.query.get('orphanDependents') === 'true',
    gracePeriodSeconds: numberOf(call, 'gracePeriodSeconds'),
  }
  return {
    ...inQuery,
    ...((call.request.body as Buffer | undefined)?.length ? checked(bodyOf(call)) : {}),
  }
}

async function remove(
  call: Call,
  state: State,
  held: Held,
  options: Fields,
  contested: readonly string[] = [],
): Promise<void> {
  const { resource } = call
  const { name } = held.object.metadata
  if (resource.remove === undefined)
    throw notAllowed(`${resource.plural} are computed from the jobs, and cannot be deleted`)
  requireVersion(call, state, held, options.preconditions ?? {})
  const isDry = isDryRun(call, options.dryRun)
  const isOrphaning = options.propagationPolicy === 'Orphan' || options.orphanDependents
  const plan = planOf(call, state, held, {
    isForced: options.gracePeriodSeconds === 0,
    isOrphaning,
  })
  if (resource.kind === 'Namespace') await empty(call, name, isDry)
  const own = resource.kind === 'Pod' ? held.object.spec.terminationGracePeriodSeconds : undefined
  const isOther = own !== undefined && (options.gracePeriodSeconds || own) !== own
  const grace = isOther
    ? [`gracePeriodSeconds is ignored: the containers get ${own} s to exit, as their pod says`]
    : []
  warn(call, [...grace, ...(await commit(call, name, { contested, ...plan }, isDry))])
}

/** An object with finalizers is only marked. The write that takes the last one away deletes it. */
function planOf({ resource }: Call, state: State, held: Held, how: Deletion): Plan {
  const { finalizers, deletionTimestamp } = held.object.metadata
  if (finalizers === undefined) return resource.remove!(state, held, how)
  if (deletionTimestamp !== undefined) return {}
  const marked = withMetadata(without(held.object, 'status'), {
    deletionTimestamp: timeAt(state.now),
  })
  return resource.write!(state, marked, held)
}

/** The jobs go first, and with them all that is computed from them. */
async function empty(
  { store, resource: namespaces }: Call,
  namespace: string,
  isDry: boolean,
): Promise<void> {
  if (permanentNamespaces.includes(namespace))
    throw forbidden(namespaces, namespace, 'this namespace may not be deleted')
  if (isDry) return
  const reading = store.reading()
  const carryOut = async (plan: Plan): Promise<void> => {
    const problem = await store.commit(plan)
    if (problem !== undefined && problem.code !== 'not-found')
      throw refusedByCore(namespaces, namespace, problem)
    await reading.pauseIfDue()
  }
  await store.inTurn(namespace, async () => {
    for (const job of jobIdsIn(store.state(), namespace))
      await carryOut({ steps: [{ type: 'delete-job', job, ifMatch: null, copies: null }] })
    for (const resource of currentResources.filter((each) => !each.isGlobal && each.remove)) {
      const all = await scanAll({ store, resource, namespace }, everything, reading)
      for (const { object } of all.values()) {
        const state = store.state()
        const held = find(state, { resource, namespace, name: object.metadata.name })
        const how = { isForced: false, isWithNamespace: true }
        await carryOut(held === undefined ? {} : resource.remove!(state, held, how))
      }
    }
  })
}
