/**
 * What the tasks of this node have used in the last day. All samples share one ring, whichever task they are of, so the
 * memory is bounded however many tasks come and go. The system gives memory to it only as it fills.
 */
import type { Amounts } from '../../base/amounts.ts'
import { usageLimits } from '../../base/limits.ts'

export interface Sample extends Amounts {
  /** Unix time in milliseconds, a whole second. */
  readonly at: number
}

/** The most that a task has used, and since when that is known. */
export type Peak = Sample

/** What all tasks together have used, as the average of each step. Steps in which nothing was noted are left out. */
export interface Course {
  readonly stepMs: number
  readonly samples: readonly Sample[]
}

/** `key` names the task. */
export type KeyedSample = Omit<Sample, 'at'> & {
  readonly key: string
  readonly peakMemory?: number
}

const { samples: capacity, tasks: tasksMax, intervalMs, steps: stepsMax } = usageLimits

export class UsageHistory {
  readonly #seconds = new Uint32Array(capacity)
  readonly #tasks = new Uint32Array(capacity)
  readonly #cpu = new Uint32Array(capacity)
  readonly #memory = new Uint32Array(capacity)
  readonly #peakMemory = new Uint32Array(capacity)
  /** The number of each task in the ring. Who was sampled last stands last. Numbers are never used again. */
  readonly #numbers = new Map<string, number>()
  #lastNumber = 0
  #written = 0

  add(at: number, samples: readonly KeyedSample[]): void {
    const seconds = Math.floor(at / 1000)
    for (const { key, cpu, memory, peakMemory = 0 } of samples.slice(0, tasksMax)) {
      const row = this.#written++ % capacity
      this.#seconds[row] = seconds
      this.#tasks[row] = this.#numberOf(key)
      this.#cpu[row] = cpu
      this.#memory[row] = memory
      this.#peakMemory[row] = Math.max(memory, peakMemory)
    }
    for (const key of this.#numbers.keys()) {
      if (this.#numbers.size <= tasksMax) break
      this.#numbers.delete(key)
    }
  }

  #numberOf(key: string): number {
    const number = this.#numbers.get(key) ?? ++this.#lastNumber
    this.#numbers.delete(key)
    this.#numbers.set(key, number)
    return number
  }

  /** The samples of a task since then, the oldest first. */
  read(key: string, since: number): Sample[] {
    const number = this.#numbers.get(key)
    const samples: Sample[] = []
    if (number === undefined) return samples
    for (let i = Math.max(0, this.#written - capacity); i < this.#written; i++) {
      const row = i % capacity
      const at = this.#seconds[row]! * 1000
      if (this.#tasks[row] === number && at >= since)
        samples.push({ at, cpu: this.#cpu[row]!, memory: this.#memory[row]! })
    }
    return samples
  }

  /** The most that each task has used since then, by its key. One pass over the ring takes about a millisecond. */
  peaks(since: number): Map<string, Peak> {
    const keys = new Map([...this.#numbers].map(([key, number]) => [number, key]))
    const peaks = new Map<string, Peak>()
    for (let i = Math.max(0, this.#written - capacity); i < this.#written; i++) {
      const row = i % capacity
      const key = keys.get(this.#tasks[row]!)
      const at = this.#seconds[row]! * 1000
      if (key === undefined || at < since) continue
      const known = peaks.get(key) ?? { at, cpu: 0, memory: 0 }
      const cpu = Math.max(known.cpu, this.#cpu[row]!)
      peaks.set(key, { at: known.at, cpu, memory: Math.max(known.memory, this.#peakMemory[row]!) })
    }
    return peaks
  }
  /** All tasks together since then. The steps are as short as they can be without being too many. */
  course(since: number): Course {
    const sums = this.#sums(since)
    const [first, last] = [sums[0]?.at ?? 0, sums.at(-1)?.at ?? 0]
    const stepMs = intervalMs * Math.ceil((last - first + 1) / intervalMs / stepsMax)
    const steps = Map.groupBy(sums, ({ at }) => Math.floor(at / stepMs) * stepMs)
    const samples = [...steps].map(([at, all]) => {
      const mean = (of: 'cpu' | 'memory') =>
        Math.round(all.reduce((sum, each) => sum + each[of], 0) / all.length)
      return { at, cpu: mean('cpu'), memory: mean('memory') }
    })
    return { stepMs, samples }
  }

  /** The sum over all tasks, each time that they were read. */
  #sums(since: number): Sample[] {
    const sums: { at: number; cpu: number; memory: number }[] = []
    for (let i = Math.max(0, this.#written - capacity); i < this.#written; i++) {
      const row = i % capacity
      const at = this.#seconds[row]! * 1000
      if (at < since) continue
      let sum = sums.at(-1)
      if (sum?.at !== at) {
        sum = { at, cpu: 0, memory: 0 }
        sums.push(sum)
      }
      sum.cpu += this.#cpu[row]!
      sum.memory += this.#memory[row]!
    }
    return sums
  }
}
