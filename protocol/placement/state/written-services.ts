/** Indexes the documents of records/service-documents.ts. A cluster without any of them allocates nothing here. */

import type { AllocationId, JobId } from '../../base/id.ts'
import { SortedKeys } from '../../base/sorted-keys.ts'
import { kinds } from '../../records/kinds.ts'
import {
  type InstanceDocument,
  instancePrefix,
  readInstanceDocument,
  readServiceDocument,
  type ServiceDocument,
  servicePrefix,
  subjectOf,
} from '../../records/service-documents.ts'
import type { PlacementContext } from './context.ts'
import { type JobIndex, TermIndex } from './job-index.ts'

const external = 'external'
const noNames: readonly string[] = []

class Indexes {
  readonly services = new Map<string, ServiceDocument>()
  readonly names = new SortedKeys(this.services)
  readonly instances = new Map<AllocationId, InstanceDocument>()
  /** Finds the names of services. */
  readonly ofServices = new TermIndex((terms: readonly string[]) => terms)
  /** Finds allocations. */
  readonly ofInstances = new TermIndex(({ job, joins }: InstanceDocument) => [
    `job ${job}`,
    ...new Set(joins.map(({ service }) => `joins ${service}`)),
  ])
  /** The services whose change `book` has not heard of. */
  readonly unbooked = new Set<string>()
  book: JobIndex | undefined
}

export class WrittenServices {
  readonly #context: Pick<PlacementContext, 'read'>
  #held: Indexes | undefined

  constructor(context: Pick<PlacementContext, 'read'>) {
    this.#context = context
  }

  adopt(other: WrittenServices): void {
    this.#held = undefined
    for (const [name, service] of other.#held?.services ?? []) this.#setService(name, service)
    for (const [id, instance] of other.#held?.instances ?? []) this.#setInstance(id, instance)
  }

  /** Returns the jobs whose instances may have joined or left a service. */
  refresh(document: string): JobId[] {
    const name = subjectOf(document, servicePrefix)
    const id = subjectOf(document, instancePrefix)
    if (name === undefined && id === undefined) return []
    const record = this.#context.read(kinds.document.key(document))
    const json = kinds.document.read(record?.body ?? null)?.text
    if (name !== undefined) {
      const before = this.#jobsOf(name)
      this.#setService(name, readServiceDocument(json))
      return [...before, ...this.#jobsOf(name)]
    }
    const [before, after] = [this.instance(id!), readInstanceDocument(json)]
    this.#setInstance(id!, after)
    return [before, after].flatMap((each) => each?.job ?? [])
  }

  service(name: string): ServiceDocument | undefined {
    return this.#held?.services.get(name)
  }

  instance(id: AllocationId): InstanceDocument | undefined {
    return this.#held?.instances.get(id)
  }

  /** Sorted. It is the same array until a service comes or goes. */
  names(): readonly string[] {
    return this.#held?.names.list() ?? noNames
  }

  /** Returns the services that have a target outside the cluster. */
  withExternalTargets(): string[] {
    return this.#held?.ofServices.idsWith(external) ?? []
  }

  /** Returns the allocations that have joined the service. */
  joinersOf(name: string): AllocationId[] {
    return this.#held?.ofInstances.idsWith(`joins ${name}`) ?? []
  }

  /** Returns the services that an instance of the job has joined, or is a target of. */
  servicesOf(job: JobId): string[] {
    if (this.#held === undefined) return []
    const joined = this.#held.ofInstances
      .idsWith(`job ${job}`)
      .flatMap((id) => this.instance(id)!.joins.map(({ service }) => service))
    return [...new Set([...this.#held.ofServices.idsWith(`job ${job}`), ...joined])]
  }

  /** Tells the address book what it does not know yet. */
  feed(book: JobIndex): void {
    const held = this.#held
    if (held === undefined) return
    const due = held.book === book ? held.unbooked : held.services.keys()
    for (const name of due) book.noteService!(name, held.services.get(name))
    held.unbooked.clear()
    held.book = book
  }

  #jobsOf(name: string): JobId[] {
    const targets = this.service(name)?.targets.flatMap(({ job }) => job ?? []) ?? []
    return [...targets, ...this.joinersOf(name).map((id) => this.instance(id)!.job)]
  }

  #setService(name: string, service: ServiceDocument | undefined): void {
    this.#held ??= new Indexes()
    const held = this.#held
    const wasThere = held.services.has(name)
    if (service === undefined) held.services.delete(name)
    else held.services.set(name, service)
    if (wasThere !== held.services.has(name)) held.names.touch(name)
    const targets = service?.targets.map(({ job }) => (job ? `job ${job}` : external))
    held.ofServices.note(name, targets && [...new Set(targets)])
    if (held.book !== undefined) held.unbooked.add(name)
  }

  #setInstance(id: AllocationId, instance: InstanceDocument | undefined): void {
    this.#held ??= new Indexes()
    const held = this.#held
    if (instance === undefined) held.instances.delete(id)
    else held.instances.set(id, instance)
    held.ofInstances.note(id, instance)
  }
}
