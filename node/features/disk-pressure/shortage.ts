/**
 * Finds out who is using up one resource of one file system. An allocation is to blame only if it has more than it has
 * reserved, has grown, and such growth explains at least half of what the file system has lost.
 */
import type { AllocationId } from '../../../protocol/base/id.ts'
import { restMs } from '../../base/rest.ts'
import type { Gauge } from './gauge.ts'
import { type Tally, walk } from './walk.ts'

/** Directories of an allocation that share a reservation. */
export interface Holding {
  readonly allocation: AllocationId
  readonly paths: readonly string[]
  readonly reservedBytes: number
  /** The processes of the allocation. */
  pids(): Promise<number[]>
}

export interface Baseline {
  readonly free: number
  /** Unix time in milliseconds. */
  readonly at: number
}

export interface Share {
  readonly allocation: AllocationId
  readonly used: number
  /** What it has beyond its reservations. */
  readonly excess: number
  /** The part of that which has come since the baseline. */
  readonly growth: number
}

interface Meter {
  holding: Holding
  /** The walk that is under way. */
  tally: Tally | undefined
  used: number
  /** What it had at the baseline. Undefined until its first walk has ended. */
  before: number | undefined
  /** What was free when its last complete walk began. */
  freeThen: number
  restsUntil: number
}

/** A task that has taken less than this share of the reserve is never blamed. */
const notableShare = 1 / 4
/** Directories are measured again when the free amount has changed by this share of the reserve. */
const changeShare = 1 / 16
const restFactor = 10

export class Shortage {
  readonly #gauge: Gauge
  readonly #device: number
  readonly #totalBytes: number
  readonly #meters = new Map<string, Meter>()
  readonly #abort = new AbortController()
  #baseline: Baseline

  constructor(gauge: Gauge, device: number, totalBytes: number, baseline: Baseline) {
    this.#gauge = gauge
    this.#device = device
    this.#totalBytes = totalBytes
    this.#baseline = baseline
  }

  close(): void {
    this.#abort.abort()
  }

  /** Each holding has its own walk, so a neighbour with many files does not delay the verdict on a fast writer. */
  async measure(holdings: readonly Holding[]): Promise<void> {
    const { free, reserve, isShort } = this.#gauge
    const keys = new Set(holdings.map(keyOf))
    for (const key of this.#meters.keys()) if (!keys.has(key)) this.#meters.delete(key)
    const walks = holdings.map(async (holding) => {
      const meter = this.#meters.get(keyOf(holding)) ?? newMeter(holding)
      this.#meters.set(keyOf(holding), meter)
      meter.holding = holding
      const hasChanged = Math.abs(free - meter.freeThen) >= reserve * changeShare
      const isRested = isShort || performance.now() >= meter.restsUntil
      if (meter.tally === undefined && hasChanged && isRested) await this.#walk(meter)
    })
    await Promise.all(walks)
    this.#moveBaseline()
  }

  /** The allocations that have notably more than they have reserved, the largest first. */
  holders(): Share[] {
    const notable = this.#gauge.reserve * notableShare
    return this.#shares()
      .filter(({ excess }) => excess >= notable)
      .sort((a, b) => b.excess - a.excess)
  }

  culprit(): Share | undefined {
    const { free, reserve, isShort } = this.#gauge
    const shares = this.#shares().sort((a, b) => b.growth - a.growth)
    const isExplained = 2 * sumOf(shares, 'growth') >= this.#baseline.free - free
    if (!isShort || !isExplained) return undefined
    return shares.find(({ growth }) => growth >= reserve * notableShare)
  }

  /** Only growth from now on counts. */
  forgive(free = this.#gauge.free): void {
    this.#baseline = { free, at: Date.now() }
    for (const meter of this.#meters.values())
      if (meter.before !== undefined) meter.before = Math.max(meter.used, meter.tally?.used ?? 0)
  }

  /** What something else has taken or freed must neither accuse a task nor hide a later culprit. */
  #moveBaseline(): void {
    const { free, reserve } = this.#gauge
    const measured = [...this.#meters.values()].map(({ freeThen }) => freeThen)
    if (measured.includes(Infinity)) return
    const freeThen = Math.max(free, ...measured)
    const loss = this.#baseline.free - freeThen
    if (Math.abs(loss) < reserve * notableShare) return
    if (loss < 0) this.#baseline = { ...this.#baseline, free: Math.max(free, this.#baseline.free) }
    else if (2 * sumOf(this.#shares(), 'growth') < loss) this.forgive(freeThen)
  }

  async #walk(meter: Meter): Promise<void> {
    const { free, resource } = this.#gauge
    const { signal } = this.#abort
    const options = { device: this.#device, resource, since: this.#baseline.at, signal }
    const tally = { used: 0, created: 0 }
    const beganAt = performance.now()
    meter.tally = tally
    const pids = await meter.holding.pids()
    for (const path of meter.holding.paths) await walk(path, { ...options, pids }, tally)
    meter.tally = undefined
    meter.used = tally.used
    meter.before = Math.min(meter.before ?? this.#hadAtMost(tally), tally.used)
    meter.freeThen = free
    meter.restsUntil = beganAt + restMs(performance.now() - beganAt, restFactor, 600_000)
  }

  /** Nobody was measured at the baseline. But it had none of its newer files, and no more than the whole disk had. */
  #hadAtMost({ used, created }: Tally): number {
    return Math.min(used - created, this.#gauge.total - this.#baseline.free)
  }

  #shares(): Share[] {
    const parts = [...this.#meters.values()].map(({ holding, tally, before, ...meter }) => {
      const used = Math.max(meter.used, tally?.used ?? 0)
      const excess = Math.max(0, used - this.#allowance(holding))
      const grown = used - (before ?? (tally ? this.#hadAtMost(tally) : used))
      return { allocation: holding.allocation, used, excess, growth: Math.min(excess, grown) }
    })
    return [...Map.groupBy(parts, ({ allocation }) => allocation)].map(([allocation, own]) => ({
      allocation,
      used: sumOf(own, 'used'),
      excess: sumOf(own, 'excess'),
      growth: sumOf(own, 'growth'),
    }))
  }

  /** Reserved space comes with the same share of the inodes, up to half of them. */
  #allowance({ reservedBytes }: Holding): number {
    const { resource, total } = this.#gauge
    if (resource === 'space') return reservedBytes
    return total * Math.min(0.5, reservedBytes / Math.max(1, this.#totalBytes))
  }
}

/** A container may bring a full volume. With a new key, that does not look like growth. */
function keyOf({ paths }: Holding): string {
  return paths.join()
}

function newMeter(holding: Holding): Meter {
  return {
    holding,
    tally: undefined,
    used: 0,
    before: undefined,
    freeThen: Infinity,
    restsUntil: 0,
  }
}

function sumOf(shares: readonly Share[], field: 'used' | 'excess' | 'growth'): number {
  return shares.reduce((sum, share) => sum + share[field], 0)
}
