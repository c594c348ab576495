/** Evicts the instances that use up a disk, and removes their scratch files. Volumes are never touched. */
import { FifoMap } from 'toad-cache'
import type { AllocationId } from '../../../protocol/base/id.ts'
import { type AllocationBody, isEnded } from '../../../protocol/records/allocation.ts'
import { type Condition, raise } from '../../../protocol/records/condition.ts'
import { jobOfRun } from '../../../protocol/records/job/job-id.ts'
import type { Context } from '../../api/feature.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { within } from '../../base/within.ts'
import { removeWork } from '../../tasks/runtime/process/work-care.ts'
import { bytesPerMib, RuntimeFailure } from '../../tasks/runtime/runtime.ts'
import { conditions } from './conditions.ts'
import type { Disk } from './disks.ts'
import { type Gauge, pollMs } from './gauge.ts'
import { Holdings } from './holdings.ts'
import { type Share, Shortage } from './shortage.ts'

interface Eviction {
  readonly body: AllocationBody
  readonly gauge: Gauge
  readonly message: string
  readonly at: number
}

const shownMs = 600_000
const evictionsMax = 64
/** While a tight disk does not change, its holders are listed only this often. */
const calmMs = 5000

export class Evictor {
  readonly controller = new Controller({
    name: 'disk-reclaim',
    keys: () => [],
    reconcile: (id) => this.#reclaim(id),
  })
  readonly #context: Context
  readonly #holdings: Holdings
  readonly #shortages = new Map<Gauge, Shortage>()
  readonly #measured = new WeakMap<Shortage, { readonly free: number; readonly at: number }>()
  readonly #pressures = new Map<Gauge, Condition>()
  readonly #reclaimed = new FifoMap<true>(4096)
  /** The newest comes first. */
  #evictions: readonly Eviction[] = []

  constructor(context: Context) {
    this.#context = context
    this.#holdings = new Holdings(context)
  }

  async review(disk: Disk, gauge: Gauge): Promise<void> {
    this.#evictions = this.#evictions.filter(
      (each) => each.gauge.isTight || performance.now() - each.at < shownMs,
    )
    if (!gauge.isTight) {
      this.#shortages.get(gauge)?.close()
      this.#shortages.delete(gauge)
      this.#pressures.delete(gauge)
      return
    }
    const shortage =
      this.#shortages.get(gauge) ??
      new Shortage(gauge, disk.device, disk.space.total, disk.baselines.get(gauge)!)
    this.#shortages.set(gauge, shortage)
    await this.#measure(shortage, gauge)
    const holders = gauge.isShort ? shortage.holders() : []
    this.#name(holders[0], gauge, disk)
    // A restart loop leaves a directory for each attempt.
    for (const { allocation } of holders)
      if (this.#bodyOf(allocation)?.state === 'failed' && !this.#reclaimed.get(allocation))
        this.#reclaimLater(allocation)
    const culprit = shortage.culprit()
    if (culprit === undefined) return
    shortage.forgive()
    this.#evict(culprit, gauge, disk)
  }

  /** Each restart would add to a volume that stays. A new version gets its chance, because it may clean up. */
  requireRoom(allocation: AllocationId): void {
    const own = this.#bodyOf(allocation)
    if (own === undefined) return
    const earlier = this.#evictions.find(
      ({ body, gauge }) =>
        gauge.free < 2 * gauge.reserve &&
        isSameSlot(body, own) &&
        (body.job === own.job ? body.version === own.version : body.specHash === own.specHash),
    )
    if (earlier === undefined) return
    const message = `${earlier.message}, which is still short: free some there, or change the job`
    throw new RuntimeFailure('node-unable', message, true)
  }

  conditions(): Condition[] {
    const messages = new Set(this.#evictions.map(({ message }) => message))
    return [
      ...[...messages].slice(0, 2).map((message) => raise(conditions.eviction, message)),
      ...this.#pressures.values(),
    ]
  }

  close(): void {
    for (const shortage of this.#shortages.values()) shortage.close()
  }

  async #measure(shortage: Shortage, { free, reserve }: Gauge): Promise<void> {
    const [last, at] = [this.#measured.get(shortage), performance.now()]
    if (last && Math.abs(free - last.free) < reserve / 100 && at - last.at < calmMs) return
    this.#measured.set(shortage, { free, at })
    await within(shortage.measure(await this.#holdings.list()), pollMs.falling, () => undefined)
  }

  #name(holder: Share | undefined, gauge: Gauge, { name }: Disk): void {
    const job = holder && this.#bodyOf(holder.allocation)?.job
    const message = `${name} is short of ${gauge.resource}, and ${job} is the job that most exceeds its reservation`
    if (job === undefined) this.#pressures.delete(gauge)
    else this.#pressures.set(gauge, raise(conditions.pressure, message))
  }

  #evict({ allocation, used }: Share, gauge: Gauge, { name }: Disk): void {
    const body = this.#bodyOf(allocation)
    if (body === undefined || isEnded(body.state) || this.#reclaimed.get(allocation)) return
    const { resource } = gauge
    const cause = `evicted for using up the ${resource} of ${name}`
    const amount = resource === 'space' ? `${Math.ceil(used / bytesPerMib)} MiB` : `${used} files`
    const reason = { code: 'disk-evicted', message: `${cause}: it had ${amount}` } as const
    this.#context.tell({ type: 'eviction-requested', allocation, reason })
    void this.#kill(body)
    const message = `${jobOfRun(body.job)} was ${cause}`
    const others = this.#evictions.filter((each) => !isSameSlot(each.body, body))
    this.#evictions = [{ body, gauge, message, at: performance.now() }, ...others].slice(
      0,
      evictionsMax,
    )
    this.#reclaimLater(allocation)
    this.#context.onChanged()
  }

  /** The core stops the tasks too, but it and the engine first wait for the disk that is being flooded. */
  async #kill({ id: allocation, tasks }: AllocationBody): Promise<void> {
    const { runtimes } = this.#context
    const kills = tasks.map(async ({ name: task, containerId }) => {
      const pid = (await runtimes.examine({ allocation, task }))?.pid
      if (!pid) return
      if (containerId) process.kill(pid, 'SIGKILL')
      else await runtimes.stop({ allocation, task }, 0)
    })
    await Promise.allSettled(kills)
  }

  #reclaimLater(allocation: AllocationId): void {
    this.#reclaimed.set(allocation, true)
    this.controller.enqueue(allocation)
  }

  async #reclaim(allocation: AllocationId): Promise<Result> {
    const { dataDir, runtimes, logger } = this.#context
    const body = this.#bodyOf(allocation)
    if (body === undefined) return
    if (!isEnded(body.state)) return { requeueAfterMs: pollMs.falling }
    await removeWork(dataDir, body)
    if (runtimes.kinds().includes('docker')) await runtimes.engine?.removeContainers(allocation)
    logger.info(
      { allocation, job: body.job },
      'removed the scratch files of an ended instance to free its disk',
    )
  }

  #bodyOf(allocation: AllocationId): AllocationBody | undefined {
    return this.#context.view().allocation(allocation)?.body
  }
}

function isSameSlot(a: AllocationBody, b: AllocationBody): boolean {
  return jobOfRun(a.job) === jobOfRun(b.job) && a.slot === b.slot
}
