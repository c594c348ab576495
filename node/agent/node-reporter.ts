/**
 * Reports this node to the core: what it offers, whenever that changes, and every five seconds what tasks use of it.
 */

import type { Resources } from '../../protocol/records/job/resources.ts'
import type { NodeBody } from '../../protocol/records/node.ts'
import type { Context } from '../api/feature.ts'
import { Controller } from '../base/controller/controller.ts'
import { machineCapacity } from '../tasks/runtime/machine.ts'
import { cpuOf } from '../tasks/runtime/resources/settings.ts'
import type { UsageSampler } from '../tasks/usage/sampler.ts'
import { describeNode } from './node-description.ts'
import type { OwnConditions } from './own-conditions.ts'
import type { Providers } from './providers.ts'
import type { Settings } from './settings.ts'

const resyncMs = 5000
/** Each change of the offered disk space goes to all nodes, so changes below this share are left out. */
const diskStep = 0.05

export interface NodeReporterInit {
  readonly context: Context
  readonly settings: Settings
  readonly conditions: OwnConditions
  readonly usage: Pick<UsageSampler, 'total'>
  readonly providers: Pick<Providers, 'describeNode' | 'filledByVolumes'>
}

export class NodeReporter {
  readonly controller = new Controller({
    name: 'node-record',
    resyncMs,
    backoff: { firstMs: resyncMs, maxMs: resyncMs },
    reconcile: () => this.#measure().finally(() => this.update()),
  })
  readonly #init: NodeReporterInit
  #capacity: Resources = { cpu: 0, memory: 0, disk: 0, gpu: 0 }
  /** The node never offers less than was free then. */
  #diskAtStart = 0
  /** What the core knows. Undefined before the core begins. */
  #reported: NodeBody | undefined

  constructor(init: NodeReporterInit) {
    this.#init = init
  }

  async readCapacity(): Promise<void> {
    const { settings } = this.#init
    this.#capacity = await machineCapacity(settings.data, {
      cpu: cpuOf(settings).offered,
      memory: settings.memory,
      gpu: settings.offer.get('gpu')?.length,
    })
    this.#diskAtStart = this.#capacity.disk
  }

  /** The description with which the core begins. */
  first(): NodeBody {
    this.#reported = this.#describe()
    return this.#reported
  }

  /** Must be called when the addresses, runtimes or conditions of this node may have changed. */
  update(): void {
    if (this.#reported === undefined) return
    const node = this.#describe()
    if (JSON.stringify(node) === JSON.stringify(this.#reported)) return
    this.#reported = node
    this.#init.context.tell({ type: 'node-changed', node })
  }

  #describe(): NodeBody {
    const { context, settings, conditions, providers } = this.#init
    const { machine, network, runtimes, secrets } = context
    return describeNode(settings, {
      machine,
      conditions: conditions.replicated(),
      addresses: network.addresses(),
      relayState: network.relayState(),
      joinTargets: network.joinTargets(),
      capacity: this.#capacity,
      runtimes: runtimes.kinds(),
      policy: runtimes.policy?.told,
      keys: secrets.sealer.accepted,
      ...providers.describeNode(),
    })
  }

  async #measure(): Promise<void> {
    const { driver, runtimes } = this.#init.context
    await runtimes.policy?.refresh()
    const { cpu, memory } = this.#init.usage.total()
    const free = await runtimes.freeDisk()
    // The scheduler subtracts the whole size of each volume, so its data must not be missing here too.
    const usable = Math.max(this.#diskAtStart, free + this.#init.providers.filledByVolumes())
    if (Math.abs(usable - this.#capacity.disk) > usable * diskStep)
      this.#capacity = { ...this.#capacity, disk: usable }
    const disk = Math.max(0, this.#capacity.disk - free)
    const used = { cpu: Math.round(cpu), memory: Math.round(memory), disk, gpu: 0 }
    driver.tell({ type: 'resources-measured', used })
  }
}
