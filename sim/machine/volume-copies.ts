/** Copies the volumes of running tasks to other machines, as node/features/volumes/copies.ts does. */
import type { AllocationId } from '../../protocol/base/id.ts'
import type { StartTask } from '../../protocol/contract/effect.ts'
import type { TaskMachine } from './runtime.ts'
import type { VolumeDisk } from './volume-disk.ts'

/** The first copy is there so long after the start, and each other one after the one before. */
const everyUs = 15_000_000

export class VolumeCopies {
  /** How many volumes have begun with copies of others. */
  used = 0
  readonly #machine: TaskMachine
  readonly #disk: VolumeDisk
  readonly #isRunning: (allocation: AllocationId) => boolean

  constructor(
    machine: TaskMachine,
    disk: VolumeDisk,
    isRunning: (allocation: AllocationId) => boolean,
  ) {
    this.#machine = machine
    this.#disk = disk
    this.#isRunning = isRunning
  }

  /** A task of the allocation begins. */
  begin({ allocation, volumes = [] }: Pick<StartTask, 'allocation' | 'volumes'>): void {
    for (const { id, beginsWith, isUsed } of volumes) {
      if (beginsWith !== undefined && !isUsed) this.used++
      if (id !== null) this.#copyLater(allocation, id)
    }
  }

  #copyLater(allocation: AllocationId, volume: string): void {
    this.#machine.after(everyUs, () => {
      if (!this.#isRunning(allocation)) return
      const { life, clockMs: at } = this.#machine
      const archives = [this.#disk.pack(volume)]
      this.#disk.write(volume)
      this.#machine.tell(life, { type: 'volume-copied', volume, outcome: { at, archives } })
      this.#copyLater(allocation, volume)
    })
  }
}
