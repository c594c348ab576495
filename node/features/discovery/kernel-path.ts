/**
 * Lets the kernel pass connections on, where it can: that takes half of the time, and none of this process. The
 * rules are in a table of our own. If somebody removes it, the connections go to the proxy until it is there again.
 */
import { runController } from '../../base/controller/run-controller.ts'
import { OwnedTable, removeTable } from '../../base/nftables.ts'
import { run } from '../../base/run.ts'
import type { Footprint } from './footprint.ts'
import {
  canEndConnections,
  connectedHosts,
  endAllConnections,
  endConnectionsTo,
} from './kernel-connections.ts'
import { commandsFor, type Rules, rulesFor } from './kernel-rules.ts'
import type { NameTable } from './table.ts'

/** Other programs may empty the firewall, such as a `systemctl restart nftables`. */
const resyncMs = 5000

export class KernelPath {
  readonly #footprint: Footprint
  /** Resolves with false if this machine lacks what it takes. */
  readonly isWorking: Promise<boolean>
  readonly #table: OwnedTable<Rules>
  #wanted: Rules = new Map()
  #hosts: ReadonlyMap<string, string> = new Map()
  /** The addresses whose connections are ended after the next change of the rules. */
  #gone = new Set<string>()
  readonly #controller = runController(
    {
      name: 'kernel-path',
      startDelayMs: resyncMs,
      resyncMs,
      backoff: { firstMs: 100, maxMs: resyncMs },
      keys: () => ['verify'],
      reconcile: (key) => this.#reconcile(key === 'verify'),
    },
    () => {
      this.#table.applied = undefined
    },
  )

  constructor(footprint: Footprint) {
    this.#footprint = footprint
    this.#table = new OwnedTable(`ip ${footprint.table}`, commandsFor.bind(null, footprint))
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
  }

  close(): void {
    if (this.#controller.isStopped) return
    this.release()
    endAllConnections(this.#footprint.range)
    removeTable(`ip ${this.#footprint.table}`)
  }

  async #reconcile(verifies: boolean): Promise<void> {
    if (!(await this.isWorking)) return this.#gone.clear()
    if (verifies) await this.#table.verify()
    if (this.#controller.isStopped) return
    const gone = this.#gone
    this.#gone = new Set()
    try {
      await this.#table.apply(this.#wanted)
    } finally {
      if (gone.size > 0) await endConnectionsTo(gone, this.#footprint.range)
    }
  }
}

async function prepare(footprint: Footprint): Promise<boolean> {
  // There may be no `nft`, and the kernel may not know what the rules need.
  const hasRules = run(['nft', '-f', '-'], commandsFor(footprint, undefined, new Map()))
  const isWorking = await hasRules.then(canEndConnections).catch(() => false)
  if (!isWorking) removeTable(`ip ${footprint.table}`)
  return isWorking
}
