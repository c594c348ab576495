/** Examines this machine for conditions that harm the tasks of its node. */

import { readFile } from 'node:fs/promises'
import { areSameConditions, type Condition, raise } from '../../../protocol/records/condition.ts'
import { Controller, type Result } from '../../base/controller/controller.ts'
import { lacksDescriptors } from '../../base/errors.ts'
import type { Runtimes } from '../../tasks/runtime/runtimes.ts'
import { conditions } from './conditions.ts'
import { EngineNetwork } from './engine-network.ts'
import { fullShare, reachedFileLimit } from './file-limit.ts'

export interface NodeWatchInit {
  readonly runtimes: Pick<Runtimes, 'engine' | 'kinds'>
  onChanged(): void
}

const resyncMs = 5000
/** To read the firewall takes a process or two, so it is done less often while all is well. */
const engineEveryMs = 30_000

/** Tables of the kernel. Each has files with the entries in use and their limit, under /proc/sys. */
const kernelTables = [
  {
    kind: conditions.machineFileLimit,
    message: 'the machine has reached its open file limit',
    files: ['fs/file-nr', 'fs/file-max'],
  },
  {
    kind: conditions.conntrackFull,
    message: 'the connection tracking table of the machine is full, so it drops new connections',
    files: ['net/netfilter/nf_conntrack_count', 'net/netfilter/nf_conntrack_max'],
  },
] as const

export class NodeWatch {
  readonly kernel = new Controller({
    name: 'kernel-conditions',
    startDelayMs: resyncMs,
    resyncMs,
    reconcile: () => this.#examineKernel(),
  })
  readonly engine = new Controller({
    name: 'engine-conditions',
    startDelayMs: resyncMs,
    resyncMs: engineEveryMs,
    reconcile: () => this.#examineEngine(),
  })
  readonly #init: NodeWatchInit
  readonly #engineNetwork = new EngineNetwork()
  #ofKernel: readonly Condition[] = []
  #ofEngine: readonly Condition[] = []

  constructor(init: NodeWatchInit) {
    this.#init = init
  }

  conditions(): Condition[] {
    return [...this.#ofEngine, ...this.#ofKernel]
  }

  async #examineKernel(): Promise<void> {
    const before = this.#ofKernel
    this.#ofKernel = [...(await ownFileLimit()), ...(await fullTables())]
    if (!areSameConditions(before, this.#ofKernel)) this.#init.onChanged()
  }

  async #examineEngine(): Promise<Result> {
    const { runtimes, onChanged } = this.#init
    const before = this.#ofEngine
    try {
      const bridge = runtimes.kinds().includes('docker')
        ? await runtimes.engine?.bridge()
        : undefined
      this.#ofEngine = bridge === undefined ? [] : await this.#engineNetwork.conditions(bridge)
    } catch {
      // An engine that does not answer is a condition of its own.
    }
    if (!areSameConditions(before, this.#ofEngine)) onChanged()
    if (this.#ofEngine.length > 0) return { requeueAfterMs: resyncMs }
  }
}

async function ownFileLimit(): Promise<Condition[]> {
  const isReached = await reachedFileLimit('self').then(
    (limit) => limit !== undefined,
    lacksDescriptors,
  )
  const message = 'the agent has reached its open file limit'
  return isReached ? [raise(conditions.agentFileLimit, message)] : []
}

async function fullTables(): Promise<Condition[]> {
  const read = async (file: string): Promise<number> =>
    Number.parseInt(await readFile(`/proc/sys/${file}`, 'latin1').catch(() => ''), 10)
  const full: Condition[] = []
  for (const { kind, message, files } of kernelTables) {
    const [used, limit] = await Promise.all([read(files[0]), read(files[1])])
    if (limit > 0 && used >= fullShare * limit) full.push(raise(kind, message))
  }
  return full
}
