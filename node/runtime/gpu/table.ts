/**
 * Decides which GPUs a task gets. The core only counts them. A file names the task that had each GPU last, and the
 * runtime of that task says whether it still runs. So an end that nobody saw, or a restart of the agent, loses no GPU
 * and gives none twice.
 */
import { dictionary, type Infer, literal, object, text } from '../../../protocol/base/schema.ts'
import { readNote, writeNote } from '../../base/note-file.ts'
import { type GivenGpus, type Gpu, RuntimeFailure, taskKey } from '../runtime.ts'

const name = text({ max: 512 })
const holderSchema = object({ allocation: name, task: name, kind: literal('process', 'docker') })
export type GpuHolder = Infer<typeof holderSchema>

type MayRun = (holder: GpuHolder) => Promise<boolean>

export class GpuTable {
  readonly #gpus: readonly Gpu[]
  readonly #file: string
  /** By the number of the GPU. */
  readonly #holders: { [number: string]: GpuHolder }
  /** These tasks have their GPUs, and their runtimes cannot say yet that they run. */
  readonly #starting = new Set<GpuHolder>()
  #lastChoice: Promise<unknown> = Promise.resolve()

  constructor(gpus: readonly Gpu[], file: string) {
    this.#gpus = gpus
    this.#file = file
    this.#holders = readNote(file, dictionary(holderSchema, 1024)) ?? {}
  }

  /** Calls `start` at once, because a stop may follow. On a node without GPUs a task is told nothing about them. */
  async lend<T>(
    { count, ...holder }: GpuHolder & { readonly count: number },
    mayRun: MayRun,
    start: (gpus: Promise<GivenGpus> | undefined) => Promise<T>,
  ): Promise<T> {
    if (count === 0)
      return await start(this.#gpus.length > 0 ? Promise.resolve(given([], holder)) : undefined)
    this.#starting.add(holder)
    const chosen = this.#lastChoice.then(() => this.#choose(holder, count, mayRun))
    this.#lastChoice = chosen.catch(() => undefined)
    return await start(chosen).finally(() => this.#starting.delete(holder))
  }

  /** The allocation is over, even if its engine never comes back to say so. */
  forget(allocation: string): void {
    for (const [number, holder] of Object.entries(this.#holders))
      if (holder.allocation === allocation) delete this.#holders[number]
  }

  /** A task that is restarted gets the same ones again if it can, so that its container can stay. */
  async #choose(holder: GpuHolder, count: number, mayRun: MayRun): Promise<GivenGpus> {
    const {
      own = [],
      unused = [],
      others = [],
    } = Object.groupBy(this.#gpus, ({ number }) => {
      const last = this.#holders[number]
      if (last === undefined) return 'unused'
      return taskKey(last) === taskKey(holder) ? 'own' : 'others'
    })
    const chosen = [...own, ...unused].slice(0, count)
    for (const gpu of others) {
      const last = this.#holders[gpu.number]
      if (chosen.length === count) break
      if (!last || !(this.#starting.has(last) || (await mayRun(last)))) chosen.push(gpu)
    }
    if (chosen.length < count) {
      const message = `it needs ${count} of the node's GPUs, and other tasks have left ${chosen.length}: stop one`
      throw new RuntimeFailure('gpus-taken', message, true)
    }
    for (const { number } of chosen) this.#holders[number] = holder
    writeNote(this.#file, this.#holders)
    return given(
      chosen.sort((a, b) => a.number - b.number),
      holder,
    )
  }
}

/** Many images say `NVIDIA_VISIBLE_DEVICES=all`, which an engine with NVIDIA's runtime as its default would obey. */
function given(gpus: readonly Gpu[], { kind }: GpuHolder): GivenGpus {
  const ids = gpus.map(({ id }) => id)
  const visible =
    kind === 'docker'
      ? { NVIDIA_VISIBLE_DEVICES: ids.join() || 'void' }
      : { CUDA_VISIBLE_DEVICES: ids.join(), CUDA_DEVICE_ORDER: 'PCI_BUS_ID' }
  return { ids, env: { STARLING_GPUS: gpus.map(({ number }) => number).join(), ...visible } }
}
