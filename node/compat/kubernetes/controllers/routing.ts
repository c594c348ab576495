/**
 * Keeps the documents by which the core routes in line with the objects. A request writes them itself, but only from
 * what its agent knows: a Service may arrive after the label that it selects, and a pod after its address was listed.
 */

import { type AllocationId, stampAt } from '../../../../protocol/base/id.ts'
import type { DocumentView } from '../../../../protocol/contract/view.ts'
import { addressBook } from '../../../../protocol/discovery/address-book.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import {
  instancePrefix,
  servicePrefix,
  subjectOf,
} from '../../../../protocol/records/service-documents.ts'
import { requireLoaded } from '../../../cluster/checked-view.ts'
import { serviceListedBy } from '../objects/endpoints.ts'
import { keyOf, type Named } from '../objects/object.ts'
import { documentOf, parseDocumentName } from '../store/documents.ts'
import { instancesAt, podOfAllocation } from '../store/instances.ts'
import { routePod } from '../store/pod-routing.ts'
import { type Routing, routeService } from '../store/service-routing.ts'
import { lastPartOf, namespaceOf, type State } from '../store/state.ts'
import { parseKey, possibleStems } from '../store/stems.ts'
import { terms } from '../store/terms.ts'
import { nativeNameOf } from '../translate/names.ts'
import { type Reconciler, soon } from './reconciler.ts'

/** The records of one write may arrive one by one. A document that came first must not be set back to the others. */
const arrivalMs = 3000

/** Its keys are the names of documents of the core, and those of notes on pods. */
export const routing: Reconciler = {
  name: 'kubernetes-routing',
  allKeys: (state) => [
    ...state.documents.keysOf('services').map((key) => documentOfService(parseKey(key))),
    ...notesOnPods(state, undefined),
    ...[servicePrefix, instancePrefix]
      .flatMap((prefix) => state.view.documents(prefix))
      .map(({ name }) => name),
  ],
  onDocument(document, state) {
    if (document.startsWith(servicePrefix) || document.startsWith(instancePrefix)) return [document]
    const named = parseDocumentName(document)
    if (named?.plural === 'pods') return [document]
    if (named?.plural === 'services')
      return [documentOfService(named), ...notesOnPods(state, named.namespace)]
    if (named?.plural === 'endpoints') return [documentOfService(named)]
    const slice = named?.plural === 'endpointslices' && state.documents.get(document)
    const name = slice ? serviceListedBy(slice.content().object) : undefined
    return name === undefined ? [] : [documentOfService({ namespace: named!.namespace, name })]
  },
  // A listed address may have become that of a pod, or of another one.
  onJob(job, { documents }) {
    const namespace = namespaceOf(job)
    const prefix = terms.listedFor(namespace, '')
    return documents.index
      .terms(prefix)
      .map((term) => documentOfService({ namespace, name: term.slice(prefix.length) }))
  },
  onChanges: (_, { view }) =>
    view
      .index(addressBook)
      .movedServices()
      .map((name) => servicePrefix + name),
  plan(name, state) {
    const note = parseDocumentName(name)
    const document = note === undefined ? name : documentOfPod(state, note)
    const found = document === undefined ? undefined : correctionOf(state, document)
    if (!found?.routing.documents.length) return undefined
    const stampOf = (each: string) => state.stampOf(kinds.document.key(each))
    const stamp = stampOf(document!)
    const isNewest = found.sources.every((each) => stampOf(each) < stamp)
    if (isNewest && stamp > stampAt(state.now - arrivalMs)) return soon
    return { documents: found.routing.documents, isRewording: true }
  },
}

function documentOfService(named: Named): string {
  return servicePrefix + nativeNameOf(named)
}

function notesOnPods(state: State, namespace: string | undefined): string[] {
  return state.stored('pods', namespace).map(({ name }) => name)
}

function documentOfPod(state: State, named: Named): string | undefined {
  const pod = possibleStems(named)
    .flatMap((stem) => instancesAt(state, stem))
    .find((each) => keyOf(each) === keyOf(named))
  return pod?.allocation && instancePrefix + pod.allocation.body.id
}

interface Correction {
  readonly routing: Routing
  /** The names of the documents that it is derived from. */
  readonly sources: readonly string[]
}

/** Returns undefined if this agent has not heard of the object yet, not even of its deletion. */
function correctionOf(state: State, document: string): Correction | undefined {
  const service = subjectOf(document, servicePrefix)
  const found =
    service === undefined
      ? correctionOfPod(state, subjectOf(document, instancePrefix)!)
      : correctionOfService(state, { namespace: namespaceOf(service), name: lastPartOf(service) })
  return found && state.stampOf(kinds.document.key(found.sources[0]!)) > 0 ? found : undefined
}

function correctionOfService(state: State, named: Named): Correction {
  const listing = state.documents.index.idsWith(terms.listedFor(named.namespace, named.name))
  const own = ['services', 'endpoints'].map((plural) => documentOf(plural, named))
  return { routing: routeService(state, named), sources: [...own, ...listing] }
}

function correctionOfPod(state: State, allocation: AllocationId): Correction | undefined {
  const pod = podOfAllocation(state, allocation)
  if (pod === undefined || pod.owner?.object.kind === 'Pod') return undefined
  const routing = routePod(state, pod, pod.note?.object.metadata.labels)
  const services = state.stored('services', pod.namespace).map(({ name }) => name)
  return { routing, sources: [documentOf('pods', pod), ...services] }
}

/** Returns the documents whose Service or allocation is not there. */
export function strayRouting(state: State): DocumentView[] {
  const { view, documents } = state
  const ofServices = view.documents(servicePrefix).filter(({ name: document }) => {
    const service = subjectOf(document, servicePrefix)!
    const named = { namespace: namespaceOf(service), name: lastPartOf(service) }
    return !documents.has(documentOf('services', named))
  })
  const all = view.documents(instancePrefix)
  const scopes = all.map(({ name }) => ({ allocation: subjectOf(name, instancePrefix)! }))
  requireLoaded(state.backend.interests, scopes)
  const ofPods = all.filter((_, i) => view.allocation(scopes[i]!.allocation) === undefined)
  return [...ofServices, ...ofPods]
}
