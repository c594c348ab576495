/**
 * The specs of this node's allocations that have outlived several versions of their job, as with `update.manual`. The
 * job's history will forget them, and a restarted agent needs them to check, update and restart the tasks. They are
 * only in this node's journal, under `pinned-spec/<allocation>`.
 */
import type { AllocationId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { check } from '../../base/schema.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import { type JobSpec, jobSchema } from '../../records/job/job.ts'
import type { AllocationRunner } from './allocation-runner.ts'

const prefix = 'pinned-spec/'
/** An ordinary rolling update writes nothing. */
const versionsBehind = limits.versionsPerKey / 2

export class PinnedSpecs {
  readonly #specs = new SparseMap<AllocationId, JobSpec>()
  readonly #unwritten = new SparseMap<AllocationId, JobSpec | null>()

  restore(journal: Iterable<StoreWrite>): void {
    for (const { key, value } of journal) {
      const spec = key.startsWith(prefix) ? check(jobSchema, value) : undefined
      if (spec?.ok) this.#specs.set(key.slice(prefix.length), spec.value)
    }
  }

  of(allocation: AllocationId): JobSpec | undefined {
    return this.#specs.get(allocation)
  }

  /** `newest` is the version of the job now. A version begins with its number. */
  review({ body, spec }: AllocationRunner, newest: string | undefined): void {
    if (spec === undefined || newest === undefined || newest === body.version) return
    const behind = Number.parseInt(newest, 10) - Number.parseInt(body.version, 10)
    if (behind < versionsBehind || this.#specs.has(body.id)) return
    this.#specs.set(body.id, spec)
    this.#unwritten.set(body.id, spec)
  }

  drop(allocation: AllocationId): void {
    if (this.#specs.delete(allocation)) this.#unwritten.set(allocation, null)
  }

  /** Returns what this step has to persist. */
  takeWrites(): StoreWrite[] {
    if (this.#unwritten.size === 0) return []
    const writes = [...this.#unwritten].map(([id, spec]) => ({
      key: prefix + id,
      value: spec as unknown as Value,
    }))
    this.#unwritten.clear()
    return writes
  }
}
