/**
 * The controller of all that Starling sets in the kernel's network. It compares each item with the kernel by content,
 * repairs it, and reports the repair. It runs in the service discovery process, which outlives the agent. An agent
 * without that process runs it itself.
 */

import type { Controller } from '../../base/controller/controller.ts'
import { runController } from '../../base/controller/run-controller.ts'
import { named } from '../../base/named.ts'
import { restMs } from '../../base/rest.ts'
import { enginePorts } from './engine-ports.ts'
import { Flows } from './flows.ts'
import { iptables } from './iptables.ts'
import type { Host, Item, Reconciler, Repair, Report, Topic } from './item.ts'
import { Monitors } from './monitors.ts'
import { Network } from './network.ts'
import { Nftables } from './nftables.ts'
import { sysctls } from './sysctls.ts'

const reconcilers: { readonly [kind in Item['kind']]: () => Reconciler<Item> } = {
  nftables: () => new Nftables(),
  iptables: () => iptables,
  network: () => new Network(),
  sysctls: () => sysctls,
  'engine-ports': () => enginePorts,
  flows: () => new Flows(),
}

const pollKey = ''
const pollMs = 5000
/** The kernel drops events when a monitor is too slow, so everything is compared now and then. */
const resyncMs = 300_000
/** Events come in bursts. */
const settleMs = 50
/** Our own changes cause events too, so a busy node rests between two comparisons of an item. */
const rest = { factor: 20, minMs: 1000, maxMs: 5000 }
const failuresReported = 3
/** So many repairs wait for an agent that is down. */
const unreportedMax = 64

interface Entry {
  readonly reconciler: Reconciler<Item>
  wanted: Item
  applied?: Item
  topics: Set<Topic>
  restsUntil: number
  /** Settles with the next pass. */
  next?: PromiseWithResolvers<void> | undefined
  running?: Promise<void>
  failure?: string | undefined
}

export class HostState implements Host {
  readonly #entries = new Map<string, Entry>()
  readonly #monitors = new Monitors((topic) => this.#notify(topic))
  readonly #listeners = new Set<(report: Report) => void>()
  readonly #unreported: Repair[] = []
  #resyncAt = performance.now() + resyncMs
  readonly #controller: Controller = runController(
    {
      name: 'host-state',
      concurrency: 4,
      resyncMs: pollMs,
      backoff: { firstMs: 250, maxMs: pollMs },
      isNeeded: () => this.#entries.size > 0,
      reconcile: (name) => (name === pollKey ? this.#poll() : this.#reconcile(name)),
    },
    (error, name = pollKey, failures) => {
      const entry = this.#entries.get(name)
      // If it has never worked, its owner reports that.
      if (entry?.applied !== undefined && failures >= failuresReported)
        this.#setFailure(entry, `${name}: ${(error as Error).message.split('\n', 1)[0]}`)
    },
  )

  set(name: string, wanted: Item): Promise<void> {
    const entry = this.#entries.get(name) ?? newEntry(wanted)
    this.#entries.set(name, entry)
    entry.wanted = wanted
    entry.next ??= Promise.withResolvers()
    this.#controller.onRecordsChanged()
    this.#controller.enqueue(name)
    return entry.next.promise
  }

  async release(name: string): Promise<void> {
    const entry = this.#entries.get(name)
    if (entry === undefined) return
    this.#entries.delete(name)
    this.#setFailure(entry, undefined)
    entry.next?.reject(new Error(`${name} is no longer kept by this process`))
    if (this.#entries.size === 0) this.#monitors.stop()
    await entry.running?.catch(() => undefined)
  }

  /** The items of a node end with its suffix. */
  async releaseAll(suffix = ''): Promise<void> {
    const names = [...this.#entries.keys()].filter((name) => name.endsWith(suffix))
    await Promise.all(names.map((name) => this.release(name)))
  }

  /** The listener also gets what happened while nobody listened. Returns a function that removes it. */
  listen(listener: (report: Report) => void): () => void {
    this.#listeners.add(listener)
    for (const repair of this.#unreported.splice(0)) listener(repair)
    this.#reportFailures()
    return () => this.#listeners.delete(listener)
  }

  report(kind: Repair['kind'], what: string): void {
    const repair: Repair = { type: 'repair', kind, what }
    for (const listener of this.#listeners) listener(repair)
    if (this.#listeners.size === 0 && this.#unreported.push(repair) > unreportedMax)
      this.#unreported.shift()
  }

  #poll(): void {
    if (this.#entries.size === 0) return
    const mayHaveMissed = this.#monitors.ensure()
    const isDue = mayHaveMissed || performance.now() >= this.#resyncAt
    if (isDue) this.#resyncAt = performance.now() + resyncMs
    this.#notify(isDue ? 'all' : 'poll')
  }

  #notify(topic: Topic): void {
    for (const [name, entry] of this.#entries) {
      if (entry.topics.has(topic) || !entry.reconciler.follows(topic, entry.wanted)) continue
      entry.topics.add(topic)
      this.#schedule(name, entry)
    }
  }

  #schedule(name: string, { restsUntil }: Entry): void {
    this.#controller.enqueue(name, Math.max(settleMs, restsUntil - performance.now()))
  }

  async #reconcile(name: string): Promise<void> {
    const entry = this.#entries.get(name)
    if (entry === undefined) return
    const { next } = entry
    entry.next = undefined
    entry.running = this.#pass(entry)
    next?.resolve(entry.running)
    await entry.running
    this.#setFailure(entry, undefined)
    if (entry.topics.size > 0) this.#schedule(name, entry)
  }

  async #pass(entry: Entry): Promise<void> {
    const { applied: before, wanted } = entry
    const startedAt = performance.now()
    let topics = new Set<Topic>()
    if (startedAt + settleMs >= entry.restsUntil) [topics, entry.topics] = [entry.topics, topics]
    const repairs: string[] = []
    const repaired = (what: string): void => void repairs.push(what)
    try {
      await entry.reconciler.reconcile({ before, wanted, topics, repaired })
      entry.applied = wanted
    } catch (error) {
      for (const topic of topics) entry.topics.add(topic)
      throw error
    } finally {
      if (repairs.length > 0) {
        this.report(wanted.kind, named([...new Set(repairs)]))
        this.#notify(
          wanted.kind === 'nftables'
            ? `repaired nftables table ${wanted.table}`
            : `repaired ${wanted.kind}`,
        )
      }
    }
    const now = performance.now()
    const pauseMs = Math.max(rest.minMs, restMs(now - startedAt, rest.factor, rest.maxMs))
    if (topics.size > 0) entry.restsUntil = now + pauseMs
  }

  #setFailure(entry: Entry, failure: string | undefined): void {
    if (entry.failure === failure) return
    entry.failure = failure
    this.#reportFailures()
  }

  #reportFailures(): void {
    const failures = [...this.#entries.values()].flatMap(({ failure }) => failure ?? [])
    for (const listener of this.#listeners) listener({ type: 'failures', failures })
  }
}

function newEntry(wanted: Item): Entry {
  return { reconciler: reconcilers[wanted.kind](), wanted, topics: new Set(), restsUntil: 0 }
}

/** A process has one network namespace, and so one controller. */
export const hostState: HostState = new HostState()
