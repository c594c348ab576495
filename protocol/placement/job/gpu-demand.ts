/**
 * The kinds of GPU slots that the jobs of the cluster have. They tell what a free GPU may be wanted for. All members
 * hold the same jobs, so they all know the same kinds, without any messages or forecasts. Jobs without GPUs cost
 * nothing.
 */

import type { JobId } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import { type JobSpec, slotResources } from '../../records/job/job.ts'
import { gpuMilliOf } from '../../records/job/resources.ts'
import type { GpuKind } from '../fit/fragmentation.ts'

export class GpuDemand {
  readonly #byJob = new SparseMap<JobId, GpuKind>()
  readonly #slots = new SparseMap<string, GpuKind>()
  #kinds: readonly GpuKind[] | undefined

  /** Takes in the job as it is now. It is undefined if the job was deleted. */
  note(id: JobId, job: { readonly spec: JobSpec; readonly count: number } | undefined): void {
    const kind = job && kindOf(job.spec, job.count)
    const held = this.#byJob.get(id)
    if (held === undefined && kind === undefined) return
    if (held !== undefined) this.#count(held, -held.slots)
    if (kind === undefined) this.#byJob.delete(id)
    else {
      this.#byJob.set(id, kind)
      this.#count(kind, kind.slots)
    }
  }

  /** Takes over what another one knows. */
  adopt(other: GpuDemand): void {
    for (const [id, kind] of other.#byJob) {
      this.#byJob.set(id, kind)
      this.#count(kind, kind.slots)
    }
  }

  /** The kinds that ask for most GPUs in total. It stays the same array until something changes. */
  kinds(): readonly GpuKind[] {
    this.#kinds ??= [...this.#slots.values()].sort(byWeight).slice(0, limits.gpuKinds)
    return this.#kinds
  }

  #count(kind: GpuKind, change: number): void {
    const key = `${kind.cpu} ${kind.gpu}`
    const slots = (this.#slots.get(key)?.slots ?? 0) + change
    if (slots === 0) this.#slots.delete(key)
    else this.#slots.set(key, { ...kind, slots })
    this.#kinds = undefined
  }
}

function kindOf(spec: JobSpec, slots: number): GpuKind | undefined {
  const need = slotResources(spec)
  const gpu = gpuMilliOf(need)
  return gpu === 0 || slots === 0 ? undefined : { cpu: need.cpu, gpu, slots }
}

function byWeight(a: GpuKind, b: GpuKind): number {
  return b.gpu * b.slots - a.gpu * a.slots || b.gpu - a.gpu || b.cpu - a.cpu
}
