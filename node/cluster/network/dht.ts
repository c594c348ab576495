/**
 * Announces shards of services in the Kademlia DHT, and finds their holders. The answers are hints: a record stays for
 * minutes after its provider has gone. Each query has a time limit, and few run at the same time.
 */
import { createHash } from 'node:crypto'
import { CID } from 'multiformats/cid'
import { create as createDigest } from 'multiformats/hashes/digest'
import type { MemberId } from '../../../protocol/base/id.ts'
import { Controller } from '../../base/controller/controller.ts'
import { networkLimits } from '../../base/limits.ts'
import type { Node } from './libp2p.ts'
import type { Counters } from './wire/counters.ts'
import { timing } from './wire/timing.ts'

const rawCodec = 0x55
const sha256Code = 0x12
/** If fewer members than this have stored a record, others may not find it. */
const enoughCopies = 3

export function serviceKey(name: string): CID {
  const hash = createHash('sha256').update(`starling/service/${name}`).digest()
  return CID.createV1(rawCodec, createDigest(sha256Code, hash))
}

export class ServiceIndex {
  readonly controller = new Controller({
    name: 'dht-providers',
    concurrency: networkLimits.dhtProvides,
    keys: () => [...this.#copies].flatMap(([name, copies]) => (copies < enoughCopies ? name : [])),
    reconcile: (name, signal) => this.#announce(name, signal),
  })
  readonly #node: Node
  readonly #counters: Counters
  /** All shards that this node provides, and how many members have stored that. */
  readonly #copies = new Map<string, number>()
  #queries = 0

  constructor(node: Node, counters: Counters) {
    this.#node = node
    this.#counters = counters
  }

  provide(name: string): void {
    this.#copies.set(name, 0)
    this.controller.enqueue(name)
  }

  withdraw(name: string): void {
    if (!this.#copies.delete(name)) return
    void this.#forget(name)
  }

  /** Ends without an error: when the signal aborts, at the time limit, or when there are no more providers. */
  async *find(name: string, signal: AbortSignal): AsyncGenerator<MemberId> {
    if (this.#queries >= networkLimits.dhtQueries) return this.#counters.drop('dht-busy')
    this.#queries++
    const found = new Set<MemberId>()
    try {
      for await (const event of this.#query('findProviders', name, signal)) {
        if (event.name !== 'PROVIDER') continue
        for (const { id } of event.providers) {
          const member = id.toString()
          if (!found.has(member)) yield member
          found.add(member)
        }
      }
    } catch {
      if (!signal.aborted) this.#counters.drop('dht-failed')
    } finally {
      this.#queries--
    }
  }

  /** Announces shards again that too few members could store, because this node was alone. */
  onLinkOpened(): void {
    this.controller.resync(timing.dhtRepeatMs)
  }

  async #announce(name: string, signal: AbortSignal): Promise<void> {
    if (!this.#copies.has(name)) return
    let copies = 0
    try {
      for await (const event of this.#query('provide', name, signal)) {
        if (event.name === 'PEER_RESPONSE' && event.messageName === 'ADD_PROVIDER') copies++
      }
    } catch {
      this.#counters.drop('dht-failed')
    }
    if (this.#copies.has(name)) this.#copies.set(name, copies)
    // It was withdrawn while it was being announced.
    else void this.#forget(name)
  }

  #query(what: 'provide' | 'findProviders', name: string, signal: AbortSignal) {
    const signals = [AbortSignal.timeout(timing.dhtQueryMs), signal]
    return this.#node.services.dht[what](serviceKey(name), { signal: AbortSignal.any(signals) })
  }

  /** Ends the renewal of the record, which then expires. */
  async #forget(name: string): Promise<void> {
    const signal = AbortSignal.timeout(timing.dhtQueryMs)
    await this.#node.services.dht.cancelReprovide(serviceKey(name), { signal }).catch(() => {
      this.#counters.drop('dht-failed')
    })
  }
}
