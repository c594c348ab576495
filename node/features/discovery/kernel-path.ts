/**
 * Lets the kernel pass connections on, where it can: that takes half of the time, and none of this process. The
 * rules are in a table of our own. If somebody removes it, the connections go to the proxy until it is there again.
 */
import { spawnSync } from 'node:child_process'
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
const lookMs = 5000

export class KernelPath {
  readonly #footprint: Footprint
  /** Resolves with false if this machine lacks what it takes. */
  readonly isWorking: Promise<boolean>
  /** Undefined if the table may not be there. */
  #applied: Rules | undefined
  #wanted: Rules = new Map()
  #hosts: ReadonlyMap<string, string> = new Map()
  #isReleased = false
  /** Each change waits for the one before. */
  #changes: Promise<void> = Promise.resolve()
  readonly #timer = setInterval(() => this.#do(() => this.#look()), lookMs)

  constructor(footprint: Footprint) {
    this.#footprint = footprint
    this.isWorking = prepare(footprint)
  }

  /** Connections to nodes that are no longer in the table, or have another address, are ended. */
  update(table: Pick<NameTable, 'self' | 'services' | 'nodes'>): void {
    const before = this.#hosts
    this.#hosts = new Map(Object.entries(table.nodes).map(([id, { host }]) => [id, host]))
    const gone = [...before].flatMap(([id, host]) => (this.#hosts.get(id) === host ? [] : [host]))
    this.#wanted = rulesFor(table)
    this.#do(() => this.#apply())
    if (gone.length > 0) this.#do(() => endConnectionsTo(new Set(gone), this.#footprint.range))
  }

  /** Resolves with the ids of the nodes to which there are connections. */
  async nodes(): Promise<string[]> {
    if (this.#isReleased || !(await this.isWorking)) return []
    const connected = await connectedHosts(this.#footprint.range)
    return [...this.#hosts].flatMap(([id, host]) => (connected.has(host) ? [id] : []))
  }

  /** Does not wait for changes of the rules, which take a while on a busy machine. */
  async endTo(node: string): Promise<void> {
    const host = this.#hosts.get(node)
    if (host === undefined || this.#isReleased || !(await this.isWorking)) return
    await endConnectionsTo(new Set([host]), this.#footprint.range)
  }

  /** From now on new connections go to the proxy, which finds out by itself who does not answer. */
  pause(): void {
    this.#wanted = new Map()
    this.#do(() => this.#apply())
  }

  /** Leaves the table to the next process. */
  release(): void {
    this.#isReleased = true
    clearInterval(this.#timer)
  }

  close(): void {
    if (this.#isReleased) return
    this.release()
    endAllConnections(this.#footprint.range)
    removeTable(this.#footprint)
  }

  #do(change: () => Promise<void>): void {
    this.#changes = this.#changes
      .then(async () => {
        if ((await this.isWorking) && !this.#isReleased) await change()
      })
      .catch(() => {
        this.#applied = undefined
      })
  }

  async #apply(): Promise<void> {
    const wanted = this.#wanted
    const commands = commandsFor(this.#footprint, this.#applied, wanted)
    if (commands !== '') await run(['nft', '-f', '-'], commands)
    this.#applied = wanted
  }

  async #look(): Promise<void> {
    const tables = await run(['nft', 'list', 'tables', 'ip'])
    if (!tables.split('\n').includes(`table ip ${this.#footprint.table}`)) this.#applied = undefined
    await this.#apply()
  }
}

async function prepare(footprint: Footprint): Promise<boolean> {
  // There may be no `nft`, and the kernel may not know what the rules need.
  const hasRules = run(['nft', '-f', '-'], commandsFor(footprint, undefined, new Map()))
  const isWorking = await hasRules.then(canEndConnections).catch(() => false)
  if (!isWorking) removeTable(footprint)
  return isWorking
}

function removeTable({ table }: Footprint): void {
  spawnSync('nft', ['delete', 'table', 'ip', table], { stdio: 'ignore' })
}
