/** Deletes objects: one, all that a selector finds, or a namespace with everything in it. */

import { stampAt } from '../../../../protocol/base/id.ts'
import { isEnded } from '../../../../protocol/records/allocation.ts'
import { handoffTaskOf } from '../../../../protocol/records/job/handoff.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Json } from '../../shared/json.ts'
import { hasRulesFor } from '../admission/rules.ts'
import { requireBudget } from '../kinds/budgets.ts'
import { markedForDeletion, planDeletion } from '../kinds/deletion.ts'
import type { HeldPod } from '../kinds/pods.ts'
import type { Deletion, Held } from '../kinds/resource.ts'
import { currentResources } from '../kinds/resources.ts'
import { builtInKind } from '../objects/groups.ts'
import type { Fields } from '../objects/object.ts'
import { detailsOf, invalid, notAllowed, notFound, withCode } from '../objects/refusals.ts'
import { checkFields } from '../schema/check.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { bodyOf, type Call, isDryRun, numberOf, objectIn, success, warn } from './call.ts'
import { type Decision, type Write, writeObject } from './commit.ts'
import { requireVersion } from './draft.ts'
import { empty, requireDeletable } from './empty.ts'
import { findOrRefuse, findWritten, selectionOf, shown } from './read.ts'
import { type Removal, requesterOf, reviewDeletion } from './review.ts'
import { scanAll } from './scan.ts'

const policies = ['Foreground', 'Background', 'Orphan']

/** Typed clients expect the deleted object back for these kinds, and a Status for the others. */
const returnedKinds =
  /^(Pod(Template)?|Service(Account)?|PersistentVolume.*|ResourceQuota|StorageClass|CustomResourceDefinition)$/

export function deleteOne(call: Call): Promise<Fields> {
  const options = optionsOf(call)
  const answerOf = async (held: Held): Promise<Fields> => {
    const left = isDryRun(call, options.dryRun)
      ? wouldRemain(call, held, options)
      : await findWritten(call)
    const { name, uid } = held.object.metadata
    if (left !== undefined || returnedKinds.test(builtInKind(call.resource)))
      return shown(left?.object.metadata.uid === uid ? left! : held)
    return success({ ...detailsOf(name, call.resource.apiVersion, call.resource.plural), uid })
  }
  return deleteObject(call, options, (state, held) => {
    if (held !== undefined)
      return { ...removal(call, state, held, options), answer: () => answerOf(held) }
    if (!hasJustGone(state, call.namespace)) throw notFound(call.resource, call.name!)
    return { answer: () => success({ name: call.name }) }
  })
}

function wouldRemain({ store, resource }: Call, held: Held, options: Fields): Held | undefined {
  const marked = markedForDeletion(store.state(), resource, held, deletionBy(options))
  return marked && { ...held, object: { ...held.object, ...marked } }
}

function deletionBy(options: Fields): Deletion {
  return {
    isForced: options.gracePeriodSeconds === 0,
    isOrphaning: options.propagationPolicy === 'Orphan' || options.orphanDependents,
    isForeground: options.propagationPolicy === 'Foreground',
  }
}

/** Calls `decide` once no webhook or policy objects to the deletion. */
function deleteObject<T>(
  call: Call,
  options: Fields,
  decide: Write<T, void>['decide'],
): Promise<T> {
  const { store, resource } = call
  const isNamespace = builtInKind(resource) === 'Namespace'
  const isDry = isDryRun(call, options.dryRun)
  const review = async (held: Held | undefined): Promise<void> => {
    if (held === undefined) return
    const requester = requesterOf(call, isDry)
    warn(call, await reviewDeletion(store, requester, { ...inCurrentVersion(call, held), options }))
    if (isNamespace) await requireDeletable(store, requester, call.name!)
  }
  const isReviewed = isNamespace || hasRulesFor(store.state(), resource)
  return writeObject(call, { isDryRun: isDry, review: isReviewed ? review : undefined, decide })
}

/** An outdated version can only be read and deleted, and nothing converts its objects back. */
function inCurrentVersion(call: Call, held: Held): Removal {
  if (!call.resource.isOutdated) return { resource: call.resource, held }
  const resource = currentResources.find(({ kind }) => kind === call.resource.kind)!
  return { resource, held: findOrRefuse(call.store.state(), { ...call, resource }) }
}

const emptyingMs = 30_000

/** Kubernetes takes a while to empty a namespace. So `kubectl delete -f` passes there with the Namespace first. */
function hasJustGone(state: State, namespace: string | undefined): boolean {
  if (namespace === undefined) return false
  const document = documentOf('namespaces', { namespace: '', name: namespace })
  const record = state.view.record(kinds.document.key(document))
  return record?.body === null && record.stamp > stampAt(state.now - emptyingMs)
}

export async function deleteSelected(call: Call): Promise<Fields> {
  const { resource, namespace, store } = call
  if (resource.isGlobal ? builtInKind(resource) === 'Namespace' : namespace === undefined)
    throw notAllowed('name one namespace: they are not all emptied by one request')
  const [options, selection] = [optionsOf(call), selectionOf(call)]
  const reading = store.reading()
  const items: Fields[] = []
  for (const { object } of (await scanAll(call, selection, reading)).values()) {
    await reading.pauseIfDue()
    const one = { ...call, name: object.metadata.name }
    const deleted = await deleteObject<Fields[]>(one, options, (state, held) =>
      held !== undefined && selection.has(held)
        ? { ...removal(one, state, held, options), answer: () => [shown(held)] }
        : { answer: () => [] },
    )
    items.push(...deleted)
  }
  return {
    kind: resource.listKind ?? `${resource.kind}List`,
    apiVersion: resource.apiVersion,
    metadata: {},
    items,
  }
}

/** An eviction promises a safe stop, but would skip the handoff. An instance may be unready during its removal. */
function refuseHandoff({ instance: { allocation, job, owner, slot } }: HeldPod): void {
  if (allocation === undefined || handoffTaskOf(job) === undefined) return
  const isSurplus = job.type === 'service' && owner !== undefined && slot >= owner.job.count
  if (allocation.body.healthy || (isSurplus && !isEnded(allocation.body.state)))
    throw withCode(429, 'Cannot evict a pod with a handoff command. Use `starling drain`.')
}

/** Deletes a pod, unless that would leave fewer healthy ones than a disruption budget asks for. */
export function evict(call: Call): Promise<Fields> {
  const options = checked(objectIn(call).deleteOptions ?? {})
  const answer = (): Fields => {
    call.reply.code(201)
    return { ...success(), code: 201 }
  }
  return writeObject(call, {
    isDryRun: isDryRun(call, options.dryRun),
    decide(state, held) {
      if (held === undefined) throw notFound(call.resource, call.name!)
      refuseHandoff(held as HeldPod)
      return { ...removal(call, state, held, options, requireBudget(state, held.object)), answer }
    },
    // `kubectl drain` retries only after a 429.
    refusal: () => withCode(429, 'Other evictions are in progress. Try again.'),
  })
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
  const options: Fields = {
    ...inQuery,
    ...((call.request.body as Buffer | undefined)?.length ? checked(bodyOf(call)) : {}),
  }
  const { propagationPolicy: policy } = options
  if (!policy || policies.includes(policy)) return options
  const message = `Unsupported value: ${JSON.stringify(policy)}: supported values: "${policies.join('", "')}"`
  throw invalid({ apiVersion: 'meta.k8s.io/v1', kind: 'DeleteOptions' }, '', [
    { path: 'propagationPolicy', message },
  ])
}

function removal(
  call: Call,
  state: State,
  held: Held,
  options: Fields,
  contested: readonly string[] = [],
): Omit<Decision<unknown>, 'answer'> {
  const { resource } = call
  const { name } = held.object.metadata
  if (resource.remove === undefined)
    throw notAllowed(`${resource.plural} are computed from the jobs, and cannot be deleted`)
  requireVersion(call, state, held, options.preconditions ?? {})
  const plan = planDeletion(state, resource, held, deletionBy(options))
  const kind = builtInKind(resource)
  const emptying = kind === 'Namespace' && { prepare: () => empty(call.store, name) }
  const own = kind === 'Pod' ? held.object.spec.terminationGracePeriodSeconds : undefined
  const isOther = own !== undefined && (options.gracePeriodSeconds || own) !== own
  const grace = isOther
    ? [`gracePeriodSeconds is ignored: the containers get ${own} s to exit, as their pod says`]
    : []
  return { plan: { contested, ...plan }, warnings: grace, ...emptying }
}
