/** Lends GPUs, devices and cores to the tasks of this node, and says what each task gets and what it is kept from. */

import { join } from 'node:path'
import PQueue from 'p-queue'
import { type Condition, raise } from '../../../../protocol/records/condition.ts'
import { ownCores } from '../../../../protocol/records/job/device-amounts.ts'
import { takenByTask } from '../../../../protocol/records/job/resources.ts'
import { nodeConditions } from '../../../../protocol/records/node-conditions.ts'
import { Controller } from '../../../base/controller/controller.ts'
import { type Lent, RuntimeFailure, type TaskRef, type TaskStart, taskKey } from '../runtime.ts'
import { canFence } from './fence.ts'
import { machineCores, type Offer, type Unit } from './offer.ts'
import { type Holder, LoanTable, type MayRun } from './table.ts'

type Borrower = Pick<TaskStart, 'allocation' | 'task' | 'spec' | 'sharedGpu'>

/** What the lender needs of the runtimes. */
export interface Borrowers {
  readonly mayRun: MayRun
  /** Moves each running task to its cores. */
  pin(coresOf: (ref: TaskRef) => string): Promise<void>
}

export class Lender {
  readonly controller = new Controller({
    name: 'devices',
    keys: () => [],
    reconcile: () => this.#queue.add(() => this.#reclaim()),
  })
  readonly #offer: Offer
  readonly #borrowers: Borrowers
  readonly #tables = new Map<string, LoanTable>()
  readonly #files: readonly string[]
  readonly #allCores: readonly string[]
  readonly #canFence: boolean
  /** These tasks have their units, and their runtimes cannot say yet that they run. */
  readonly #starting = new Set<Holder>()
  readonly #queue = new PQueue({ concurrency: 1 })

  constructor(offer: Offer, dataDir: string, borrowers: Borrowers) {
    this.#offer = offer
    this.#borrowers = borrowers
    for (const [kind, units] of offer) {
      const file = kind === 'gpu' ? 'gpus.json' : `lent-${encodeURIComponent(kind)}.json`
      const names = units.map(({ name }) => name)
      this.#tables.set(kind, new LoanTable(kind, names, join(dataDir, file)))
    }
    this.#files = [...offer.values()].flat().flatMap(({ files }) => files)
    this.#allCores = offer.has(ownCores) ? machineCores().map(String) : []
    this.#canFence = this.#files.length === 0 || canFence(this.#files[0]!)
  }

  /** Calls `start` at once, because a stop may follow. On a node that lends nothing a task is told nothing. */
  async lend<T>(
    task: Borrower,
    start: (lent: Promise<Lent> | undefined) => Promise<T>,
  ): Promise<T> {
    const wanted = wantedBy(task)
    if (wanted.length === 0 && this.#offer.size === 0) return await start(undefined)
    const kind = task.spec.docker ? 'docker' : 'process'
    const holder: Holder = { allocation: task.allocation, task: task.task, kind }
    this.#starting.add(holder)
    const given =
      wanted.length === 0
        ? Promise.resolve(new Map())
        : this.#queue.add(() => this.#give(task, holder))
    const lent = given.then((units) => this.#describe(task, units))
    lent.catch(() => undefined)
    try {
      return await start(lent)
    } finally {
      this.#starting.delete(holder)
      // Another task may have got a core while this one was starting.
      this.review()
    }
  }

  /** Gives the cores of tasks that have ended back to all others. An engine that hangs lets no reviews pile up. */
  review(): void {
    if (this.#tables.size > 0) this.controller.enqueue()
  }

  async #reclaim(): Promise<void> {
    for (const table of this.#tables.values())
      if (table.withdrawn().length > 0) await table.forgetEnded(this.#mayRun, table.withdrawn())
    const cores = this.#tables.get(ownCores)
    if (cores === undefined) return
    await cores.forgetEnded(this.#mayRun)
    await this.#pin()
  }

  conditions(hasProcesses = true): Condition[] {
    const found: Condition[] = []
    const [first] = [...this.#tables.values()].flatMap((table) => table.withdrawn())
    if (first !== undefined) {
      const command = `stop --allocation ${first.holder.allocation}`
      const message = `a task still has ${first.unit}, which is no longer offered: \`${command}\``
      found.push(raise(nodeConditions.deviceWithdrawn, message))
    }
    if (hasProcesses && !this.#canFence) {
      const message =
        'a process can open devices that it was not given: run the agent as root, or with --processes none'
      found.push(raise(nodeConditions.devicesUnprotected, message))
    }
    return found
  }

  forget(allocation: string): void {
    for (const table of this.#tables.values()) table.forget(allocation)
  }

  readonly #mayRun: MayRun = async (holder) =>
    this.#starting.has(holder) || (await this.#borrowers.mayRun(holder))

  async #give(task: Borrower, holder: Holder): Promise<Offer> {
    const given = new Map<string, Unit[]>()
    for (const [kind, count] of wantedBy(task)) {
      const table = this.#tables.get(kind)
      if (table === undefined)
        throw new RuntimeFailure('devices-taken', `${kind}: the node offers none any more`, true)
      const names =
        kind === 'gpu' && task.sharedGpu !== undefined
          ? await table.share(holder, task.sharedGpu, this.#mayRun)
          : await table.take(holder, count, this.#mayRun)
      given.set(
        kind,
        this.#offer.get(kind)!.filter(({ name }) => names.includes(name)),
      )
    }
    if (given.has(ownCores)) await this.#pin()
    return given
  }

  #pin(): Promise<void> {
    return this.#borrowers.pin(this.#cores())
  }

  /** A task without cores of its own runs on all that nobody has. */
  #cores(): (ref: TaskRef) => string {
    const lent = this.#tables.get(ownCores)!.lent()
    const own = Map.groupBy(lent, ({ holder }) => taskKey(holder))
    const rest = this.#allCores.filter((core) => !lent.some(({ unit }) => unit === core)).join()
    return (ref) =>
      own
        .get(taskKey(ref))
        ?.map(({ unit }) => unit)
        .join() ?? rest
  }

  #describe(task: Borrower, given: Offer): Lent {
    const units = [...given.values()].flat()
    const files = units.flatMap((unit) => unit.files)
    const names = [...given].map(([kind, own]) => [
      variableOf(kind),
      own.map(({ name }) => name).join(),
    ])
    const { gpuShare } = task.spec.resources
    const nvidia = this.#nvidiaIds(task, given.get('gpu') ?? [])
    return {
      files,
      withheld: this.#files.filter((file) => !files.includes(file)),
      canFence: this.#canFence,
      nvidiaIds: nvidia ?? [],
      cores: this.#offer.has(ownCores) ? this.#cores()(task) : undefined,
      env: {
        ...(this.#offer.has('gpu') && { STARLING_GPUS: '' }),
        ...Object.fromEntries(names),
        ...(gpuShare && { STARLING_GPU_SHARE: String(gpuShare) }),
        ...(nvidia && nvidiaVariables(nvidia, task)),
      },
    }
  }

  /**
   * CUDA, `nvidia-smi` and the kernel may each count GPUs in another order, so the UUID is used if it is known. A
   * process counts only those that it can open. Undefined on a node without GPUs of NVIDIA.
   */
  #nvidiaIds({ spec }: Borrower, own: readonly Unit[]): string[] | undefined {
    const all = this.#offer.get('gpu') ?? []
    if (all[0]?.nvidia === undefined) return undefined
    const seen = spec.process && this.#canFence ? own : all
    return own.map((unit) => unit.nvidia!.uuid ?? String(seen.indexOf(unit)))
  }
}

function wantedBy({ spec, sharedGpu }: Borrower): [kind: string, count: number][] {
  const { gpu, devices } = takenByTask(spec.resources)
  const all = Object.entries({ ...devices, gpu: sharedGpu === undefined ? gpu : 1 })
  return all.filter(([, count]) => count > 0)
}

function variableOf(kind: string): string {
  if (kind === 'gpu') return 'STARLING_GPUS'
  if (kind === ownCores) return 'STARLING_CORES'
  return `STARLING_DEVICES_${kind.toUpperCase().replace(/\W/g, '_')}`
}

/** Many images say `NVIDIA_VISIBLE_DEVICES=all`, which an engine with NVIDIA's runtime as its default would obey. */
function nvidiaVariables(ids: readonly string[], { spec }: Borrower): Lent['env'] {
  return spec.docker
    ? { NVIDIA_VISIBLE_DEVICES: ids.join() || 'void' }
    : { CUDA_VISIBLE_DEVICES: ids.join(), CUDA_DEVICE_ORDER: 'PCI_BUS_ID' }
}
