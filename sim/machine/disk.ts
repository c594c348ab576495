/**
 * The disk of one machine, with the agent's store on it (node/cluster/storage/journal.ts). Writes that come during an
 * fsync go into the next batch together. Batches become durable one after the other, each as a whole or not at all.
 *
 * When the machine loses its power, the current batch is either lost or durable, and the agent was not told which. When
 * only the agent is killed, the batch mostly gets to the disk, since the kernel has it. Later batches are lost. On a
 * full disk a batch fails, and it is unknown whether it was written; the store then waits before it tries again.
 *
 * Not modelled: damaged files, which the real store finds by checksums, bandwidth, and LevelDB's compactions.
 */
import { type BigMap, type BigMaps, plainMaps } from '../../protocol/base/big-map.ts'
import { compareText } from '../../protocol/base/id.ts'
import type { Random } from '../../protocol/base/random.ts'
import type { StoreWrite } from '../../protocol/contract/effect.ts'
import { fsync } from '../base/measured.ts'
import { Delay } from '../base/quantile.ts'

/** As in node/cluster/storage/journal.ts. */
const batchOperationsMax = 4096
const reopenUs = 500_000
/** The chance in percent that the current batch is durable after a power cut, a kill, or a failed write. */
const durableAfter = { powerOff: 50, kill: 95, failure: 10 }

const logMax = 2048

const fsyncDelay = new Delay(fsync)

interface Batch {
  readonly startUs: number
  readonly endUs: number
  readonly writes: StoreWrite[]
}

export class Disk {
  isFull = false
  /** Decides in the place of chance what a crash does to the batch under way. */
  isDurableAtCrash: boolean | undefined
  /** The time that an fsync takes, in thousandths of the usual time. */
  slownessPermille = 1000
  /**
   * `batches` and `writes` count all. Of the batches, some `failed` on a full disk and some were `slowed`. When a crash
   * came, those that waited were `lost`. The one whose fsync was under way was `torn`, and is lost as well, or
   * `untold`: it is durable, but the agent was never told.
   */
  readonly counts = { batches: 0, writes: 0, failed: 0, torn: 0, lost: 0, untold: 0, slowed: 0 }
  /** What was written on top of the base. Null means that a key of the base was deleted. */
  readonly #durable: BigMap<StoreWrite['value']>
  /** Durable writes that are not in that map yet. Most disks are never read, and a list is cheaper to write. */
  #log: StoreWrite[] = []
  /** What was on the disk at the start. Thousands of disks share one base. */
  #base: ReadonlyMap<string, StoreWrite['value']> = new Map()
  readonly #random: Random
  /** The current batch and those that wait behind it. */
  #batches: Batch[] = []
  #retryAtUs = 0
  /** True if the batch that ended last has failed. */
  #isFailing = false

  constructor(random: Random, maps: BigMaps = plainMaps) {
    this.#durable = maps.create('journal')
    this.#random = random
  }

  /** Takes the writes into a batch and returns when that ends. The caller calls `settle` at that time. */
  write(writes: readonly StoreWrite[], nowUs: number): number {
    const last = this.#batches.at(-1)
    if (last !== undefined && last.startUs > nowUs && last.writes.length < batchOperationsMax) {
      last.writes.push(...writes)
      return last.endUs
    }
    const startUs = Math.max(nowUs, last?.endUs ?? 0)
    const endUs = startUs + this.#fsyncUs()
    this.#batches.push({ startUs, endUs, writes: [...writes] })
    this.counts.batches++
    return endUs
  }

  /** Ends the batch whose time has come. Returns true if it is durable. */
  settle(nowUs: number): boolean {
    if (this.isFull) this.#retryAtUs = nowUs + reopenUs
    const fails = this.isFull || nowUs < this.#retryAtUs
    for (let first = this.#batches[0]; first !== undefined && first.endUs <= nowUs;) {
      this.#batches.shift()
      this.#isFailing = fails
      if (!fails) this.#commit(first.writes)
      else {
        this.counts.failed++
        if (this.#random.chance(durableAfter.failure, 100)) this.#commit(first.writes)
      }
      first = this.#batches[0]
    }
    return !this.#isFailing
  }

  /** Decides about the batches under way when the agent is killed or the machine loses its power. */
  crash(how: 'kill' | 'powerOff', nowUs: number): void {
    for (const { startUs, writes } of this.#batches) {
      if (startUs >= nowUs) this.counts.lost++
      else if (this.isDurableAtCrash ?? this.#random.chance(durableAfter[how], 100)) {
        this.counts.untold++
        this.#commit(writes)
      } else this.counts.torn++
    }
    this.#batches = []
    this.#retryAtUs = 0
  }

  /** Sets what was on the disk at the start. */
  restore(base: ReadonlyMap<string, StoreWrite['value']>): void {
    this.#applyLog()
    this.#base = base
  }

  /** Adds writes that became durable earlier. */
  hold(writes: readonly StoreWrite[]): void {
    this.#commit(writes)
  }

  /** All entries, sorted by key, as an agent reads them at its start. */
  journal(): StoreWrite[] {
    this.#applyLog()
    const entries = new Map(this.#base)
    for (const key of this.#durable.keys()) entries.set(key, this.#durable.get(key) ?? null)
    return [...entries]
      .filter(([, value]) => value !== null)
      .map(([key, value]) => ({ key, value }))
      .sort((a, b) => compareText(a.key, b.key))
  }

  destroy(): void {
    for (const key of [...this.#durable.keys()]) this.#durable.delete(key)
    this.#log = []
    this.#base = new Map()
    this.#batches = []
  }

  #fsyncUs(): number {
    if (this.slownessPermille !== 1000) this.counts.slowed++
    const us = fsyncDelay.drawUs(this.#random)
    return Math.max(1, Math.floor((us * this.slownessPermille) / 1000))
  }

  #commit(writes: readonly StoreWrite[]): void {
    this.counts.writes += writes.length
    for (const write of writes) this.#log.push(write)
    if (this.#log.length >= logMax) this.#applyLog()
  }

  #applyLog(): void {
    for (const { key, value } of this.#log) {
      if (value === null && !this.#base.has(key)) this.#durable.delete(key)
      else this.#durable.set(key, value)
    }
    this.#log = []
  }
}
