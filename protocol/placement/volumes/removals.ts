/**
 * Removes the volumes of this node, also while its disk refuses writes: that is how users free a full disk. The removal
 * of the record may not be durable then, and the driver drops the effects that follow a failed write.
 */
import { limits } from '../../base/limits.ts'
import { SparseSet } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { kinds } from '../../records/kinds.ts'
import type { PlacementContext } from '../state/context.ts'

export class Removals {
  readonly #context: PlacementContext
  /** The ids of the last removed volumes, oldest first. */
  readonly #recent = new SparseSet<string>()

  constructor(context: PlacementContext) {
    this.#context = context
  }

  remove(id: string, out: EffectSink): void {
    this.#context.write(kinds.volume.key(this.#context.self, id), null)
    // After a crash the disk would bring the record back. The deletion has to outlast that.
    if (this.#context.canPersist()) this.endDeletion(id)
    out.push({ type: 'remove-volume', volume: id })
    this.#recent.add(id)
    if (this.#recent.size > limits.removalsRemembered)
      this.#recent.delete(this.#recent.keys().next().value!)
  }

  /** To be called when the disk accepts writes again. */
  repeat(out: EffectSink): void {
    for (const id of this.#recent.keys()) {
      this.endDeletion(id)
      out.push({ type: 'remove-volume', volume: id })
    }
    this.#recent.clear()
  }

  /** Drops the record that asks for the deletion of the volume, if there is one. */
  endDeletion(id: string): void {
    const key = kinds.volumeDeletion.key(this.#context.self, id)
    const asked = this.#context.read(key)
    if (asked !== undefined && asked.body !== null) this.#context.expire([key], asked.stamp)
  }
}
