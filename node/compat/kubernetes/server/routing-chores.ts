/**
 * Keeps the documents by which the core routes in line with the objects. A request writes them itself, but only from
 * what its agent knows: a Service may arrive after the label that it selects, and a pod after its address was listed.
 */
import { type AllocationId, type JobId, stampAt } from '../../../../protocol/base/id.ts'
import type { DocumentView } from '../../../../protocol/contract/view.ts'
import { addressBook } from '../../../../protocol/discovery/address-book.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import {
  instancePrefix,
  servicePrefix,
  subjectOf,
} from '../../../../protocol/records/service-documents.ts'
import type { Reading } from '../../shared/reading.ts'
import { serviceListedBy } from '../objects/endpoints.ts'
import { keyOf, type Named } from '../objects/object.ts'
import { documentOf, parseDocumentName } from '../store/documents.ts'
import { instancesAt, podOfAllocation } from '../store/instances.ts'
import { routePod } from '../store/pod-routing.ts'
import { type Routing, routeService } from '../store/service-routing.ts'
import { lastPartOf, namespaceOf, type State } from '../store/state.ts'
import { parseKey, possibleStems } from '../store/stems.ts'
import type { Store } from '../store/store.ts'
import { terms } from '../store/terms.ts'
import { nativeNameOf } from '../translate/names.ts'

/** The records of one write may arrive one by one. A document that came first must not be set back to the others. */
const arrivalMs = 3000
/** Agents of two releases may not agree. Then each gives up, until one of the objects changes. */
const correctionsMax = 5

export class RoutingChores {
  readonly #store: Store
  /** The names of documents of the core, and those of notes on pods. */
  readonly #due = new Set<string>()
  readonly #corrections = new Map<string, number>()

  constructor(store: Store) {
    this.#store = store
  }

  close(): void {
    this.#due.clear()
  }

  noteEverything(state: State): void {
    this.#corrections.clear()
    for (const key of state.documents.keysOf('services')) this.#noteService(parseKey(key))
    for (const { name } of state.stored('pods', undefined)) this.#due.add(name)
    for (const prefix of [servicePrefix, instancePrefix])
      for (const { name } of state.view.documents(prefix)) this.#due.add(name)
  }

  noteDocument(state: State, document: string): void {
    if (document.startsWith(servicePrefix) || document.startsWith(instancePrefix))
      this.#due.add(document)
    const named = parseDocumentName(document)
    if (named?.plural === 'pods') this.#due.add(document)
    if (named?.plural === 'services')
      for (const { name } of state.stored('pods', named.namespace)) this.#due.add(name)
    if (named?.plural === 'services' || named?.plural === 'endpoints') this.#noteService(named)
    const slice = named?.plural === 'endpointslices' && state.documents.get(document)
    const name = slice ? serviceListedBy(slice.content().object) : undefined
    if (name !== undefined) this.#noteService({ namespace: named!.namespace, name })
  }

  /** A listed address may have become that of a pod, or of another one. */
  noteJob(state: State, job: JobId): void {
    const namespace = namespaceOf(job)
    const prefix = terms.listedFor(namespace, '')
    for (const term of state.documents.index.terms(prefix))
      this.#noteService({ namespace, name: term.slice(prefix.length) })
  }

  async run(reading: Reading<State>): Promise<void> {
    for (const name of this.#store.state().view.index(addressBook).movedServices())
      this.#due.add(servicePrefix + name)
    for (const name of this.#due.size > 0 ? [...this.#due] : []) {
      if (this.#due.delete(name)) await this.#tend(name)
      await reading.pauseIfDue()
    }
  }

  #noteService(named: Named): void {
    const document = servicePrefix + nativeNameOf(named)
    this.#due.add(document)
    this.#corrections.delete(document)
  }

  async #tend(name: string): Promise<void> {
    const state = this.#store.state()
    const note = parseDocumentName(name)
    const document = note === undefined ? name : documentOfPod(state, note)
    if (document === undefined) return
    if (note !== undefined) this.#corrections.delete(document)
    const found = correctionOf(state, document)
    const count = this.#corrections.get(document) ?? 0
    if (!found?.routing.documents.length || count >= correctionsMax) return
    // It is looked at again in any case, because the core may refuse.
    this.#due.add(document)
    const stampOf = (each: string) => state.stampOf(kinds.document.key(each))
    const stamp = stampOf(document)
    const isNewest = found.sources.every((each) => stampOf(each) < stamp)
    if (isNewest && stamp > stampAt(state.now - arrivalMs)) return
    const { documents } = found.routing
    if (documents[0]!.body === null) this.#corrections.delete(document)
    else this.#corrections.set(document, count + 1)
    await this.#store.commit({ documents, isRewording: true })
  }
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
  const ofPods = view
    .documents(instancePrefix)
    .filter(({ name }) => view.allocation(subjectOf(name, instancePrefix)!) === undefined)
  return [...ofServices, ...ofPods]
}
