/** Examines this machine for conditions that harm the tasks of its node. */

import { readFile } from 'node:fs/promises'
import { areSameConditions, type Condition, raise } from '../../../protocol/records/condition.ts'
import { Chore } from '../../base/chore.ts'
import { lacksDescriptors } from '../../base/errors.ts'
import type { Runtimes } from '../../tasks/runtime/runtimes.ts'
import { conditions } from './conditions.ts'
import { EngineNetwork } from './engine-network.ts'
import { fullShare, reachedFileLimit } from './file-limit.ts'

export interface NodeWatchInit {
  readonly runtimes: Pick<Runtimes, 'engine' | 'kinds'>
  onChanged(): void
}

const lookMs = 5000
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

export class NodeWatch extends Chore {
  readonly #init: NodeWatchInit
  readonly #engineNetwork = new EngineNetwork()
  #ofKernel: readonly Condition[] = []
  #ofEngine: readonly Condition[] = []
  #engineDueAt = 0
  #engineLook: Promise<void> | undefined

  constructor(init: NodeWatchInit) {
    super(lookMs)
    this.#init = init
  }

  conditions(): Condition[] {
    return [...this.#ofEngine, ...this.#ofKernel]
  }

  async look(): Promise<void> {
    if (performance.now() >= this.#engineDueAt || this.#ofEngine.length > 0)
      void this.lookAtEngine()
    const before = this.#ofKernel
    this.#ofKernel = [...(await ownFileLimit()), ...(await fullTables())]
    if (!areSameConditions(before, this.#ofKernel)) this.#init.onChanged()
  }

  /** Also to be called when a container has failed to start. Never rejects. */
  lookAtEngine(): Promise<void> {
    this.#engineLook ??= this.#examineEngine().finally(() => {
      this.#engineLook = undefined
    })
    return this.#engineLook
  }

  async #examineEngine(): Promise<void> {
    const { runtimes, onChanged } = this.#init
    const before = this.#ofEngine
    this.#engineDueAt = performance.now() + engineEveryMs
    try {
      const bridge = runtimes.kinds().includes('docker')
        ? await runtimes.engine?.bridge()
        : undefined
      this.#ofEngine = bridge === undefined ? [] : await this.#engineNetwork.conditions(bridge)
    } catch {
      // An engine that does not answer is a condition of its own.
      return
    }
    if (!areSameConditions(before, this.#ofEngine)) onChanged()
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
