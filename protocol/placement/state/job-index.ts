/**
 * Indexes over the jobs, so that no request has to visit all of them. An index is built when it is first used, and is
 * updated with each change from then on. A member that never uses it pays nothing, which matters in the simulator.
 */
import { compareText, type JobId } from '../../base/id.ts'
import { isSameList } from '../../base/list.ts'
import { SortedKeys } from '../../base/sorted-keys.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { ServiceDocument } from '../../records/service-documents.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext } from './context.ts'

export interface JobIndex {
  /** `job` is undefined if it is gone. */
  note(id: JobId, job: Job | undefined): void
  /** An index with this also hears of the documents of services, before each use. */
  noteService?(name: string, document: ServiceDocument | undefined): void
}

type Records = Pick<PlacementContext, 'read'>

interface Jobs {
  keys(): Iterable<JobId>
  get(id: JobId): Job | undefined
}

/** Creates an empty index. The function also names the index, so it has to be a constant. */
export type IndexKind<T extends JobIndex> = (records: Records) => T

/** Returns the index of that kind, which is up to date. */
export type Indexes = <T extends JobIndex>(kind: IndexKind<T>) => T

export class JobIndexes {
  readonly #records: Records
  readonly #built = new SparseMap<IndexKind<JobIndex>, JobIndex>()
  /** The remaining steps of the indexes that `build` has begun. */
  readonly #unfinished = new SparseMap<IndexKind<JobIndex>, Iterator<void>>()

  constructor(records: Records) {
    this.#records = records
  }

  get<T extends JobIndex>(kind: IndexKind<T>, jobs: () => Iterable<Job>): T {
    const built = this.#built.get(kind)
    if (this.#unfinished.size > 0) while (this.#step(kind));
    if (built !== undefined) return built as T
    const index = kind(this.#records)
    for (const job of jobs()) index.note(job.id, job)
    this.#built.set(kind, index)
    return index
  }

  /** Builds an index with one job in each step. Jobs may change between two steps, and `get` does all that are left. */
  *build(kind: IndexKind<JobIndex>, jobs: Jobs): Iterable<void> {
    if (!this.#built.has(kind)) {
      const index = kind(this.#records)
      this.#built.set(kind, index)
      this.#unfinished.set(kind, noteEach(index, [...jobs.keys()], jobs))
    }
    while (this.#step(kind)) yield
  }

  /** False if nothing is left to do. */
  #step(kind: IndexKind<JobIndex>): boolean {
    if (this.#unfinished.get(kind)?.next().done === false) return true
    this.#unfinished.delete(kind)
    return false
  }

  note(id: JobId, job: Job | undefined): void {
    if (this.#built.size > 0) for (const index of this.#built.values()) index.note(id, job)
  }

  clear(): void {
    this.#built.clear()
    this.#unfinished.clear()
  }
}

function* noteEach(index: JobIndex, ids: readonly JobId[], jobs: Jobs): Iterator<void> {
  for (const id of ids) yield index.note(id, jobs.get(id))
}

/** Returns the kind of an index that finds jobs by terms, such as the names of their services. */
export function byTerms(
  termsOf: (job: Job, records: Records) => readonly string[],
): IndexKind<TermIndex> {
  return (records) => new TermIndex((job: Job) => termsOf(job, records))
}

const none: readonly string[] = []

/** Finds the ids of jobs, documents or other items by terms. */
export class TermIndex<T = Job> {
  readonly #termsOf: (item: T) => readonly string[]
  readonly #byId = new Map<string, readonly string[]>()
  readonly #byTerm = new Map<string, Set<string>>()
  readonly #sorted = new SortedKeys(this.#byTerm)

  constructor(termsOf: (item: T) => readonly string[]) {
    this.#termsOf = termsOf
  }

  note(id: string, item: T | undefined): void {
    const before = this.#byId.get(id) ?? none
    const after = item === undefined ? none : this.#termsOf(item)
    if (before.length === after.length && isSameList(before, after)) return
    for (const term of before) this.#remove(term, id)
    for (const term of after) this.#add(term, id)
    if (after.length === 0) this.#byId.delete(id)
    else this.#byId.set(id, after)
  }

  /** Sorted. */
  idsWith(term: string): string[] {
    return [...(this.#byTerm.get(term) ?? none)].sort(compareText)
  }

  termsOf(id: string): readonly string[] {
    return this.#byId.get(id) ?? none
  }

  countWith(term: string): number {
    return this.#byTerm.get(term)?.size ?? 0
  }

  /** Returns the terms of all items, sorted. */
  terms(prefix = ''): readonly string[] {
    return this.#sorted.list(prefix)
  }

  #add(term: string, id: string): void {
    const ids = this.#byTerm.get(term)
    if (ids !== undefined) return void ids.add(id)
    this.#byTerm.set(term, new Set([id]))
    this.#sorted.touch(term)
  }

  #remove(term: string, id: string): void {
    const ids = this.#byTerm.get(term)
    if (!ids?.delete(id) || ids.size > 0) return
    this.#byTerm.delete(term)
    this.#sorted.touch(term)
  }
}
