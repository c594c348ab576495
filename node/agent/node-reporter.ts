/**
 * Reports this node to the core: what it offers, whenever that changes, and every five seconds what tasks use of it.
 */

import type { Core } from '../../protocol/core.ts'
import type { Resources } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import type { Logger } from '../base/logger.ts'
import type { Driver } from '../cluster/driver.ts'
import type { MachineAddresses } from '../cluster/machine/addresses.ts'
import type { Network } from '../cluster/network/network.ts'
import { storageTroubles } from '../cluster/storage/disk-watch.ts'
import type { DataDirectory } from '../data/data-directory.ts'
import type { NodeWatch } from '../features/conditions/node-watch.ts'
import type { Names } from '../features/discovery/names.ts'
import type { Upgrader } from '../features/upgrade/upgrader.ts'
import { cpuOf, deviceTroubles } from '../tasks/runtime/resources/settings.ts'
import type { Runtimes } from '../tasks/runtime/runtimes.ts'
import type { Secrets } from '../tasks/secrets/secrets.ts'
import type { UsageSampler } from '../tasks/usage/sampler.ts'
import { describeNode } from './node-description.ts'
import type { Settings } from './settings.ts'

const measureIntervalMs = 5000
/** The record of a node has a place for so many. */
const troublesMax = 8

export interface NodeReporterInit {
  readonly settings: Settings
  readonly logger: Logger
  readonly driver: Driver
  readonly directory: Pick<DataDirectory, 'journal' | 'setAside' | 'formats'>
  readonly core: () => Core | undefined
  readonly machine: MachineAddresses
  readonly nodeWatch: Pick<NodeWatch, 'conditions' | 'troubles'>
  readonly network: Network
  readonly runtimes: Runtimes
  readonly secrets: Pick<Secrets, 'sealer' | 'troubles'>
  readonly trust: { troubles(): readonly string[] }
  readonly api: { troubles(): readonly string[] }
  readonly usage: Pick<UsageSampler, 'total'>
  readonly names: Pick<Names, 'troubles'>
  readonly upgrader: Pick<Upgrader, 'installation' | 'unreadableJobs'>
}

export class NodeReporter {
  readonly #init: NodeReporterInit
  #capacity: Resources = { cpu: 0, memory: 0, disk: 0, gpu: 0 }
  /** What the core knows. Undefined before the core begins. */
  #reported: NodeBody | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(init: NodeReporterInit) {
    this.#init = init
  }

  async readCapacity(): Promise<void> {
    const { runtimes, settings } = this.#init
    const [cpu, gpu] = [cpuOf(settings).offered, settings.offer.get('gpu')?.length]
    this.#capacity = await runtimes.capacity({ cpu, memory: settings.memory, gpu })
  }

  /** The description with which the core begins. */
  first(): NodeBody {
    this.#reported = this.#describe()
    return this.#reported
  }

  start(): void {
    this.#timer = setInterval(() => void this.#measure(), measureIntervalMs)
    void this.#measure()
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  /** Must be called when the addresses, runtimes or troubles of this node may have changed. */
  update(): void {
    const node = this.#describe()
    if (this.#reported === undefined || JSON.stringify(node) === JSON.stringify(this.#reported))
      return
    this.#reported = node
    this.#init.driver.tell({ type: 'node-changed', node })
  }

  #describe(): NodeBody {
    const { settings, network, runtimes, secrets, trust, names, upgrader, api } = this.#init
    const sources = [
      { troubles: () => storageTroubles(this.#init.directory, this.#init.core()?.view()) },
      { troubles: () => this.#init.directory.formats.troubles(this.#init.core()?.view()) },
      this.#init.nodeWatch,
      runtimes,
      trust,
      network,
      secrets,
      names,
      upgrader.unreadableJobs,
      api,
    ]
    const troubles = [...sources.flatMap((each) => each.troubles()), ...deviceTroubles(settings)]
    return describeNode(settings, {
      machine: this.#init.machine,
      conditions: this.#init.nodeWatch.conditions(),
      addresses: network.addresses(),
      capacity: this.#capacity,
      runtimes: runtimes.kinds(),
      policy: runtimes.policy?.told,
      troubles: troubles.slice(0, troublesMax),
      keys: secrets.sealer.accepted,
      installation: upgrader.installation(),
    })
  }

  async #measure(): Promise<void> {
    const { driver, runtimes, usage, logger } = this.#init
    try {
      driver.compareClocks()
      const { cpu, memory } = usage.total()
      const disk = await runtimes.usedDisk()
      const used = { cpu: Math.round(cpu), memory: Math.round(memory), disk, gpu: 0 }
      driver.tell({ type: 'resources-measured', used })
      this.update()
    } catch (error) {
      logger.warn({ err: error }, 'the machine could not be measured')
    }
  }
}
