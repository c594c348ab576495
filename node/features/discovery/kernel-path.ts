/**
 * Lets the kernel pass connections on, where it can: that takes half of the time, and none of this process. The
 * rules are in a table of our own. If somebody removes it, the connections go to the proxy until it is there again.
 */

import { LruMap } from 'toad-cache'
import { runController } from '../../base/controller/run-controller.ts'
import { hostState } from '../host-state/host-state.ts'
import { removeTable } from '../host-state/nftables.ts'
import { DirectConnections } from './direct-connections.ts'
import type { Footprint } from './footprint.ts'
import {
  canEndConnections,
  connectionsIn,
  endAllConnections,
  endConnections,
  type PassedOn,
  trackedConnections,
} from './kernel-connections.ts'
import { type Rules, rulesFor, tableFor } from './kernel-rules.ts'
import type { Instance, NameTable } from './table.ts'

const itemName = 'service-rules'
const addressesMax = 65_536

export class KernelPath {
  readonly #footprint: Footprint
  /** Resolves with false if this machine lacks what it takes. */
  readonly isWorking: Promise<boolean>
  #wanted: Rules = new Map()
  /** The node of each address. Connections outlive the entries of the table. */
  readonly #nodes = new LruMap<string>(addressesMax)
  readonly #direct = new DirectConnections()
  /** Errors of the rules are reported as host state. */
  readonly #controller = runController(
    { name: 'kernel-path', reconcile: () => this.#reconcile() },
    () => undefined,
  )

  constructor(footprint: Footprint) {
    this.#footprint = footprint
    this.isWorking = prepare(footprint)
  }

  update(table: Pick<NameTable, 'self' | 'services' | 'nodes' | 'demands'>): void {
    for (const [id, { host, meshHost = host }] of Object.entries(table.nodes))
      for (const address of [host, meshHost]) this.#nodes.set(address, id)
    for (const { ports } of table.services)
      for (const { host, node } of Object.values(ports).flat())
        if (node !== '') this.#nodes.set(host, node)
    this.#direct.update(table)
    this.#wanted = rulesFor(table)
    this.#controller.enqueue()
  }

  /** Resolves with the instance of each connection. */
  async instances(): Promise<(Instance & PassedOn)[]> {
    if (this.#controller.isStopped || !(await this.isWorking)) return []
    const tracked = await trackedConnections()
    const forwarded = connectionsIn(tracked, this.#footprint.range)
    return [
      ...this.#direct.toDownNodes(tracked),
      ...forwarded.map((each) => ({ ...each, node: this.#nodes.get(each.host) ?? '' })),
    ]
  }

  /** Does not wait for changes of the rules, which take a while on a busy machine. */
  async endTo(isLost: (instance: Instance) => boolean): Promise<void> {
    await endConnections((await this.instances()).filter(isLost))
  }

  /** From now on new connections go to the proxy, which finds out by itself who does not answer. */
  pause(): void {
    this.#wanted = new Map()
    this.#controller.enqueue()
  }

  /** Leaves the table to the next process. */
  release(): void {
    this.#controller.stop()
    void hostState.release(itemName)
  }

  close(): void {
    if (this.#controller.isStopped) return
    this.release()
    endAllConnections(this.#footprint.linkAddress)
    removeTable(`ip ${this.#footprint.table}`)
  }

  async #reconcile(): Promise<void> {
    if ((await this.isWorking) && !this.#controller.isStopped)
      await apply(this.#footprint, this.#wanted)
  }
}

function apply(footprint: Footprint, rules: Rules): Promise<void> {
  const content = tableFor(footprint, rules)
  return hostState.set(itemName, { kind: 'nftables', table: `ip ${footprint.table}`, content })
}

async function prepare(footprint: Footprint): Promise<boolean> {
  // There may be no `nft`, and the kernel may not know what the rules need.
  const hasRules = apply(footprint, new Map())
  if (await hasRules.then(canEndConnections).catch(() => false)) return true
  await hostState.release(itemName)
  removeTable(`ip ${footprint.table}`)
  return false
}
