/** A holder's side of service discovery: it answers subscribers. */

import type { JobId } from '../../../../protocol/base/id.ts'
import type { Follower } from '../../../../protocol/contract/changes.ts'
import type { Knowledge } from '../../../../protocol/contract/shards.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { knowledgeOfAll, shardedJobsOf } from '../../../../protocol/views/sharded-service.ts'
import { sleep, sleepWhile } from '../../../base/controller/sleep.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import { type Answer, answerFor, type Tags } from './answer.ts'
import type { Completeness } from './replica-state.ts'

export interface HolderInit {
  view(): ClusterView
  /** Subscribes to the allocation records of the job for five minutes. */
  wantRecords(job: JobId): void
  readonly timers: Timers
}

/** A subscriber gets an empty answer after this time, so it knows that the holder is still there. */
export const pollMs = 5000
const lookMs = 200
/** An answer waits so long for the records of a sharded job. */
const recordsMs = 1000
const recordsLookMs = 20
const subscribersMax = 128
/** Subscribers of sharded services stay, and each keeps a connection. Further ones subscribe to the records. */
const lastingMax = 64

export class Holder {
  readonly #init: HolderInit
  readonly #state: () => Completeness
  #subscribers = 0
  /** The view has fewer followers than a holder has subscribers, so they share one. */
  #follower: Follower | undefined
  #changes = 0

  constructor(init: HolderInit, state: () => Completeness) {
    this.#init = init
    this.#state = state
  }

  /** Resolves with the answers that differ from the tags, as soon as there is one. Undefined is a refusal. */
  async answer(tags: Tags, signal?: AbortSignal): Promise<Answer[] | undefined> {
    const { view, timers } = this.#init
    const names = [...tags.keys()]
    const isLasting = names.some((name) => shardedJobsOf(view(), name).length > 0)
    if (this.#subscribers >= (isLasting ? lastingMax : subscribersMax)) return undefined
    const until = timers.now() + pollMs
    let seen: number | undefined
    this.#subscribers++
    try {
      while (this.#state() !== 'unknown' && !signal?.aborted) {
        const changes = this.#countChanges()
        const isQuiet = changes === seen
        seen = changes
        const answers = isQuiet && this.#state() === 'complete' ? [] : await this.#read(names)
        const news = answers.filter(({ name, tag, isStale }) => isStale || tag !== tags.get(name))
        if (news.length > 0 || timers.now() >= until) return news
        await sleep(timers, lookMs)
      }
      return undefined
    } finally {
      if (--this.#subscribers === 0) {
        this.#follower?.close()
        this.#follower = undefined
      }
    }
  }

  #countChanges(): number {
    this.#follower ??= this.#init.view().follow()
    const changes = this.#follower.take()
    const isQuiet = changes?.keys.size === 0 && changes.jobs.size + changes.members.size === 0
    return isQuiet ? this.#changes : ++this.#changes
  }

  async #read(names: readonly string[]): Promise<Answer[]> {
    const { view, timers, wantRecords } = this.#init
    const jobs = names.flatMap((name) => shardedJobsOf(view(), name))
    for (const job of jobs) wantRecords(job)
    const lacksRecords = (): boolean => knowledgeOfAll(view(), jobs) !== 'complete'
    await sleepWhile(timers, recordsMs, lacksRecords, recordsLookMs)
    return names.map((name) =>
      this.#answerFor(name, knowledgeOfAll(view(), shardedJobsOf(view(), name))),
    )
  }

  #answerFor(name: string, knowledge: Knowledge): Answer {
    if (knowledge === 'unknown') return { name, tag: 'unknown', isStale: true }
    // A node also counts as behind if its only neighbour is a slow newcomer, which needs the answer most.
    const isStale = knowledge === 'stale' || this.#state() === 'stale'
    return { ...answerFor(this.#init.view(), name), ...(isStale && { isStale }) }
  }
}
