/**
 * Lets the kernel pass connections on, where it can: that takes half of the time, and none of this process. The
 * rules are in a table of our own. If somebody removes it, the connections go to the proxy until it is there again.
 */

import { runController } from '../../base/controller/run-controller.ts'
import { hostState } from '../host-state/host-state.ts'
import { removeTable } from '../host-state/nftables.ts'
import type { Footprint } from './footprint.ts'
import {
  canEndConnections,
  connectedHosts,
  endAllConnections,
  endConnectionsTo,
} from './kernel-connections.ts'
import { type Rules, rulesFor, tableFor } from './kernel-rules.ts'
import type { NameTable } from './table.ts'

const itemName = 'service-rules'

export class KernelPath {
  readonly #footprint: Footprint
  /** Resolves with false if this machine lacks what it takes. */
  readonly isWorking: Promise<boolean>
  #wanted: Rules = new Map()
  #hosts: ReadonlyMap<string, string> = new Map()
  /** The addresses whose connections are ended after the next change of the rules. */
  #gone = new Set<string>()
  /** Errors of the rules are reported as host state. */
  readonly #controller = runController(
    { name: 'kernel-path', reconcile: () => this.#reconcile() },
    () => undefined,
  )

  constructor(footprint: Footprint) {
    this.#footprint = footprint
    this.isWorking = prepare(footprint)
  }

  /** Connections to nodes that are no longer in the table, or have another address, are ended. */
  update(table: Pick<NameTable, 'self' | 'services' | 'nodes'>): void {
    const before = this.#hosts
    this.#hosts = new Map(Object.entries(table.nodes).map(([id, { host }]) => [id, host]))
    for (const [id, host] of before) if (this.#hosts.get(id) !== host) this.#gone.add(host)
    this.#wanted = rulesFor(table)
    this.#controller.enqueue()
  }

  /** Resolves with the ids of the nodes to which there are connections. */
  async nodes(): Promise<string[]> {
    if (this.#controller.isStopped || !(await this.isWorking)) return []
    const connected = await connectedHosts(this.#footprint.range)
    return [...this.#hosts].flatMap(([id, host]) => (connected.has(host) ? [id] : []))
  }

  /** Does not wait for changes of the rules, which take a while on a busy machine. */
  async endTo(node: string): Promise<void> {
    const host = this.#hosts.get(node)
    if (host === undefined || this.#controller.isStopped || !(await this.isWorking)) return
    await endConnectionsTo(new Set([host]), this.#footprint.range)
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
    if (!(await this.isWorking)) return this.#gone.clear()
    if (this.#controller.isStopped) return
    const gone = this.#gone
    this.#gone = new Set()
    try {
      await apply(this.#footprint, this.#wanted)
    } finally {
      if (gone.size > 0) await endConnectionsTo(gone, this.#footprint.range)
    }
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
