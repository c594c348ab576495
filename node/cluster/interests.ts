/**
 * With shards, the view has only some allocations. A reader of other nodes' allocations declares here which it needs,
 * and the node subscribes to their jobs. Without shards each call returns at once.
 */
import type { JobId, MemberId } from '../../protocol/base/id.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Scope, ShardViews } from '../../protocol/contract/shards.ts'
import { Controller } from '../base/controller/controller.ts'
import { sleep } from '../base/controller/sleep.ts'
import { systemTimers, type Timers } from '../base/controller/timers.ts'
import { RequestProblem } from '../http/problem.ts'

export interface InterestsInit {
  readonly timers?: Timers
  view(): ShardViews
  tell(event: Event): void
}

/** The core keeps a subscription for five minutes. */
const renewMs = 60_000
/** Long enough to detect a steward's death and rebuild its shards. */
const requireMs = 8000
const pollMaxMs = 100

export class Interests {
  /** Renews the scopes that are held, and extends them to new jobs. */
  readonly controller: Controller
  readonly #init: InterestsInit
  readonly #timers: Timers
  readonly #held = new Map<string, { readonly scope: Scope; readers: number }>()
  readonly #told = new Set<JobId>()
  #toldSince = 0

  constructor(init: InterestsInit) {
    this.#init = init
    this.#timers = init.timers ?? systemTimers
    this.controller = new Controller({
      name: 'shard-subscriptions',
      resyncMs: renewMs,
      afterChangeMs: 250,
      isNeeded: () => this.#held.size > 0 && init.view().shards().holders !== null,
      reconcile: () => {
        for (const { scope } of this.#held.values()) this.#subscribe([scope])
      },
    })
  }

  /** Subscribes for a few minutes. Returns false while a job of the scopes is unknown. */
  knows(...scopes: readonly Scope[]): boolean {
    return this.#unknown(this.#subscribe(scopes)).length + this.#unlisted(scopes).length === 0
  }

  /** Like `knows`, but waits. Resolves with the jobs and nodes that are still unknown after that time. */
  async load(scopes: readonly Scope[], waitMs = requireMs): Promise<string[]> {
    const endsAt = this.#timers.now() + waitMs
    const hosts = await this.#untilNone(() => this.#unlisted(scopes), endsAt)
    const jobs = this.#subscribe(scopes)
    return [...hosts, ...(await this.#untilNone(() => this.#unknown(jobs), endsAt))]
  }

  /** Like `load`, but rejects with status 503. The problem names no job, because the caller may not see all. */
  async require(...scopes: readonly Scope[]): Promise<void> {
    if ((await this.load(scopes)).length === 0) return
    const detail = 'this node has not received the allocations from their holders yet: try again'
    throw new RequestProblem('not-ready', detail)
  }

  /** Stays subscribed until the returned function is called. */
  hold(scope: Scope): () => void {
    const key = JSON.stringify(scope)
    const held = this.#held.get(key) ?? { scope, readers: 0 }
    this.#held.set(key, held)
    held.readers++
    this.#subscribe([scope])
    this.controller.onRecordsChanged()
    let isHeld = true
    return () => {
      if (isHeld && --held.readers === 0) this.#held.delete(key)
      isHeld = false
    }
  }

  #subscribe(scopes: readonly Scope[]): JobId[] {
    const all = scopes.flatMap((scope) => this.#init.view().shardedJobs(scope))
    if (this.#timers.now() >= this.#toldSince + renewMs) {
      this.#told.clear()
      this.#toldSince = this.#timers.now()
    }
    const jobs = all.filter((job) => !this.#told.has(job))
    for (const job of jobs) this.#told.add(job)
    if (jobs.length > 0) this.#init.tell({ type: 'jobs-wanted', jobs })
    return all
  }

  #unknown(jobs: readonly JobId[]): JobId[] {
    return jobs.filter((job) => this.#init.view().knowledgeOf(job) === 'unknown')
  }

  #unlisted(scopes: readonly Scope[]): MemberId[] {
    const hosts = scopes.flatMap((scope) => ('member' in scope ? scope.member : []))
    return hosts.filter((host) => this.#init.view().owesList(host))
  }

  async #untilNone(missing: () => string[], endsAt: number): Promise<string[]> {
    for (let pollMs = 5; ; pollMs = Math.min(2 * pollMs, pollMaxMs)) {
      const left = missing()
      if (left.length === 0 || this.#timers.now() >= endsAt) return left
      await sleep(this.#timers, pollMs)
    }
  }
}
