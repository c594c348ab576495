/** A holder's side of service discovery: it announces its shards in the DHT, and answers subscribers. */

import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { announcersOf, type Holders } from '../../../../protocol/discovery/holders.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { sleep } from '../../../base/controller/sleep.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import type { Network } from '../../../cluster/network/network.ts'
import { type Answer, answerFor, type Tags } from './answer.ts'
import type { Completeness } from './replica-state.ts'

export interface HolderInit {
  view(): ClusterView
  readonly holders: Holders
  readonly timers: Timers
  readonly dht: Pick<Network, 'provide' | 'withdraw'>
}

/** A subscriber gets an empty answer after this time, so it knows that the holder is still there. */
export const pollMs = 5000
const lookMs = 200
const subscribersMax = 128
/** The nodes that outrank an announcer may be new, and need time to catch up. */
const handOverMs = 300_000

export class Holder {
  readonly controller = new Controller({
    name: 'service-holder',
    keys: () => this.#init.holders.shards,
    isNeeded: () => this.#init.view().serviceNames().length > 0,
    reconcile: (shard) => this.#announce(shard),
  })
  readonly #init: HolderInit
  readonly #stateOf: (shard: string) => Completeness
  /** By shard: until when it is announced. */
  readonly #announced = new Map<string, number>()
  #subscribers = 0

  constructor(init: HolderInit, stateOf: (shard: string) => Completeness) {
    this.#init = init
    this.#stateOf = stateOf
  }

  /** Resolves with the answers that differ from the tags, as soon as there is one. Undefined is a refusal. */
  async answer(tags: Tags, signal?: AbortSignal): Promise<Answer[] | undefined> {
    if (this.#subscribers >= subscribersMax) return undefined
    const { view, holders, timers } = this.#init
    const names = [...tags.keys()]
    const shards = [...new Set(names.map((name) => holders.shardOf(name)))]
    const until = timers.now() + pollMs
    const follower = view().follow()
    this.#subscribers++
    try {
      while (shards.every((shard) => this.#stateOf(shard) !== 'unknown') && !signal?.aborted) {
        // A node also counts as behind if its only neighbour is a slow newcomer, which needs the answer most.
        if (shards.some((shard) => this.#stateOf(shard) === 'stale'))
          return names.map((name) => ({ ...answerFor(view(), name), isStale: true }))
        const changes = follower.take()
        const isQuiet = changes?.keys.size === 0 && changes.jobs.size + changes.members.size === 0
        const answers = isQuiet ? [] : names.map((name) => answerFor(view(), name))
        const news = answers.filter(({ name, tag }) => tag !== tags.get(name))
        if (news.length > 0 || timers.now() >= until) return news
        await sleep(timers, lookMs)
      }
      return undefined
    } finally {
      this.#subscribers--
      follower.close()
    }
  }

  #announce(shard: string): Result {
    const { holders, timers, dht } = this.#init
    const [view, now] = [this.#init.view(), timers.now()]
    const present = view.nodeBriefs().flatMap(({ id, state }) => (isPresent(state) ? id : []))
    const until = announcersOf(holders, shard, present).includes(view.self)
      ? Infinity
      : Math.min(this.#announced.get(shard) ?? now, now + handOverMs)
    if (until <= now || this.#stateOf(shard) === 'unknown') {
      if (this.#announced.delete(shard)) dht.withdraw(shard)
      return
    }
    this.#announced.set(shard, until)
    dht.provide(shard)
    if (until < Infinity) return { requeueAfterMs: until - now }
  }
}
