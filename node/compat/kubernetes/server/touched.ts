/** Tells watches which stems may have other objects since the last look. */

import type { AllocationId, JobId } from '../../../../protocol/base/id.ts'
import type { Changes, Follower } from '../../../../protocol/contract/changes.ts'
import { belongsToJob } from '../../../../protocol/records/document.ts'
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import { jobOfRun } from '../../../../protocol/records/job/job-id.ts'
import { kindOf, kinds } from '../../../../protocol/records/kinds.ts'
import { instancePrefix, subjectOf } from '../../../../protocol/records/service-documents.ts'
import type { Reading } from '../../shared/reading.ts'
import type { Resource } from '../kinds/resource.ts'
import type { Named } from '../objects/object.ts'
import { notePlurals, parseDocumentName, statusPluralOf } from '../store/documents.ts'
import { readinessPrefix } from '../store/readiness.ts'
import { lastPartOf, namespaceOf, type State } from '../store/state.ts'
import { parseKey, possibleStems, stemOfJob } from '../store/stems.ts'
import type { Store } from '../store/store.ts'

export interface Touched {
  readonly jobs: ReadonlySet<JobId>
  readonly documents: readonly (Named & { readonly plural: string })[]
  /** The allocations that have joined or left a Service. */
  readonly rerouted: readonly AllocationId[]
}

/** A slot gets a pod when it has waited for 2 s, and no record tells that. So a job is due at this many refreshes. */
const refreshesPerChange = 4
/** Further jobs of one second are left to the sweep of look.ts. */
const recentMax = 10_000

export class TouchedFeed {
  readonly #store: Store
  readonly #follower: Follower
  /** The jobs that changed between two refreshes, the newest first. */
  #recent = [new Set<JobId>()]

  /** The name of a part does not tell which document it completes, so these are due again. */
  #incomplete: readonly string[]

  constructor(store: Store) {
    this.#store = store
    this.#incomplete = store.state().documents.incomplete()
    this.#follower = store.state().view.follow()
  }

  close(): void {
    this.#follower.close()
  }

  /** Resolves with undefined if anything may have changed. */
  async take(isRefresh: boolean): Promise<Touched | undefined> {
    const changes = this.#follower.take()
    const reading = this.#store.reading()
    const awaited = this.#incomplete
    this.#incomplete = this.#store.state().documents.incomplete()
    const jobs = new Set(changes ? await jobsIn(changes, reading) : [])
    for (const name of awaited.filter(belongsToJob)) jobs.add(name)
    for (const id of jobs) if (this.#recent[0]!.size < recentMax) this.#recent[0]!.add(id)
    if (isRefresh) {
      for (const earlier of this.#recent) for (const id of earlier) jobs.add(id)
      this.#recent = [new Set<JobId>(), ...this.#recent].slice(0, refreshesPerChange)
    }
    if (changes === undefined) return undefined
    const names = [...awaited, ...(await reading.flatMap(changes.keys, documentIn))]
    const rerouted = names.flatMap((name) => subjectOf(name, instancePrefix) ?? [])
    return { jobs, documents: names.flatMap((name) => parseDocumentName(name) ?? []), rerouted }
  }
}

function documentIn(key: string): string[] {
  return kinds.document.isKindOf(key) ? [kinds.document.idsOf(key)[0]] : []
}

async function jobsIn({ keys, jobs, members }: Changes, reading: Reading<State>): Promise<JobId[]> {
  const written = await reading.flatMap(keys, (key) => {
    const kind = kindOf(key)
    if (kind?.prefix === kinds.spec.prefix) return [kind.idsOf(key)[0]!]
    return documentIn(key).filter(belongsToJob)
  })
  const recorded = await reading.flatMap(keys, (key) =>
    documentIn(key).flatMap((name) => subjectOf(name, readinessPrefix) ?? []),
  )
  const hosted = await reading.flatMap([...members, ...recorded], (member, { partial }) =>
    partial.view.allocations({ member }).map(({ body }) => body.job),
  )
  return [...jobs, ...written, ...hosted].map(jobOfRun)
}

/** The kind must have a `source`. */
export async function stemsTouched(
  { plural, storedAs = plural, source }: Resource,
  { jobs, documents, rerouted }: Touched,
  reading: Reading<State>,
): Promise<Named[]> {
  const stored = source === 'services' ? [plural, 'services', 'endpoints'] : [storedAs]
  const ofStatus = documents.filter((each) => each.plural === statusPluralOf(plural))
  const own = [
    ...documents.filter((each) => stored.includes(each.plural)),
    ...ofStatus.flatMap(possibleStems),
  ]
  if (source === 'documents' || source === 'nodes') return own
  if (source === 'services')
    return [
      ...own,
      ...(await reading.flatMap(jobs, servicesOf)),
      ...(await reading.flatMap(rerouted, servicesAround)),
    ]
  const noted = documents.filter((each) => notePlurals.includes(each.plural)).flatMap(possibleStems)
  return [...own, ...noted, ...(await reading.map(jobs, stemOfJob))]
}

/** Returns the services that the job has, or has had in a version that is kept. */
function servicesOf(id: JobId, { view }: State): Named[] {
  const written = view.history(id).filter(({ field }) => field === 'spec')
  const specs = [view.specs(id)?.activeSpec, ...written.map(({ value }) => value as JobSpec | null)]
  const offered = specs.flatMap((spec) => spec?.services ?? []).map(({ name }) => name)
  const joined = view.writtenServices(id).map(lastPartOf)
  return [...offered, ...joined].map((name) => ({ namespace: namespaceOf(id), name }))
}

/** No record tells which Service a pod has been in before, so this returns all of its namespace. */
function servicesAround(allocation: AllocationId, { partial, documents }: State): Named[] {
  const job = partial.view.allocation(allocation)?.body.job
  return job === undefined ? [] : documents.keysOf('services', namespaceOf(job)).map(parseKey)
}
