/**
 * With shards, the view has only some allocations. A reader of other nodes' allocations declares here which it needs,
 * and the node subscribes to their jobs. Without shards each call returns at once.
 */
import type { JobId, MemberId } from '../../protocol/base/id.ts'
import type { Follower } from '../../protocol/contract/changes.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Scope, ShardViews } from '../../protocol/contract/shards.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import type { Grant } from '../../protocol/records/access-token.ts'
import { isWithin } from '../../protocol/records/job/job-id.ts'
import { Controller } from '../base/controller/controller.ts'
import { sleepWhile } from '../base/controller/sleep.ts'
import { systemTimers, type Timers } from '../base/controller/timers.ts'
import { named } from '../base/named.ts'
import { RequestProblem } from '../http/problem.ts'

/** Those that a caller may see. Null means all. */
export type Folders = Grant['folders']

/** With `folders`, it has only the jobs in them. */
export type Interest = Scope & { readonly folders?: Folders | undefined }

export interface InterestsInit {
  readonly timers?: Timers
  view(): ShardViews & Pick<ClusterView, 'follow' | 'nodeBody'>
  tell(event: Event): void
}

/** The core keeps a subscription for five minutes. */
const renewMs = 60_000
/** Long enough to detect a steward's death and rebuild its shards. */
const requireMs = 8000
const pollMaxMs = 100
const namedMax = 3

export class Interests {
  /** Renews the scopes that are held, and extends them to new jobs. */
  readonly controller: Controller
  readonly #init: InterestsInit
  readonly #timers: Timers
  readonly #held = new Map<string, { readonly scope: Interest; readers: number }>()
  readonly #told = new Set<JobId>()
  #toldSince = 0
  #renewedAt = 0
  #follower: Follower | undefined

  constructor(init: InterestsInit) {
    this.#init = init
    this.#timers = init.timers ?? systemTimers
    this.controller = new Controller({
      name: 'shard-subscriptions',
      resyncMs: renewMs,
      afterChangeMs: 250,
      isNeeded: () => this.#held.size > 0 && init.view().shards().holders !== null,
      reconcile: () => this.#renewHeld(),
    })
  }

  /** Subscribes for a few minutes. Returns false while a job of the scopes is unknown. */
  knows(...scopes: readonly Interest[]): boolean {
    return this.#unknown(this.#subscribe(scopes)).length + this.#unlisted(scopes).length === 0
  }

  /** Like `knows`, but waits. Resolves with the jobs and nodes that are still unknown after that time. */
  async load(scopes: readonly Interest[], waitMs = requireMs): Promise<string[]> {
    const endsAt = this.#timers.now() + waitMs
    await sleepWhile(this.#timers, waitMs, () => this.#unlisted(scopes).length > 0, pollMaxMs)
    const hosts = this.#unlisted(scopes)
    const jobs = this.#subscribe(scopes)
    const leftMs = endsAt - this.#timers.now()
    await sleepWhile(this.#timers, leftMs, () => this.#unknown(jobs).length > 0, pollMaxMs)
    return [...hosts, ...this.#unknown(jobs)]
  }

  /** Like `load`, but rejects with status 503. It names jobs only if the scopes say what the caller may see. */
  async require(...scopes: readonly Interest[]): Promise<void> {
    const missing = await this.load(scopes)
    if (missing.length === 0) return
    const mayName = scopes.every(({ folders }) => folders !== undefined)
    const subject = mayName
      ? named(
          missing.map((id, i) => (i < namedMax ? this.#describe(id) : id)),
          namedMax,
        )
      : 'some jobs, which `starling doctor` lists'
    const detail = `this node still waits for the allocations of ${subject}: try again`
    throw new RequestProblem('not-ready', detail)
  }

  /** Stays subscribed until the returned function is called. */
  hold(scope: Interest): () => void {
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
      if (this.#held.size > 0) return
      this.#follower?.close()
      this.#follower = undefined
    }
  }

  /** Between renewals, a prefix needs only the jobs that have changed. */
  #renewHeld(): void {
    this.#follower ??= this.#init.view().follow()
    const changed = this.#follower.take()?.jobs
    const isDue = changed === undefined || this.#timers.now() >= this.#renewedAt + renewMs
    if (isDue) this.#renewedAt = this.#timers.now()
    for (const { scope } of this.#held.values()) {
      if (isDue || !('prefix' in scope)) this.#subscribe([scope])
      else
        for (const job of changed)
          if (job.startsWith(scope.prefix)) this.#subscribe([{ job, folders: scope.folders }])
    }
  }

  #jobsOf(scope: Interest): JobId[] {
    const jobs = this.#init.view().shardedJobs(scope)
    return jobs.filter((job) => scope.folders?.some((folder) => isWithin(folder, job)) ?? true)
  }

  #subscribe(scopes: readonly Interest[]): JobId[] {
    const all = scopes.flatMap((scope) => this.#jobsOf(scope))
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

  #unlisted(scopes: readonly Interest[]): MemberId[] {
    const hosts = scopes.flatMap((scope) => ('member' in scope ? scope.member : []))
    return hosts.filter((host) => this.#init.view().owesList(host))
  }

  #describe(id: JobId | MemberId): string {
    const view = this.#init.view()
    const nameOf = (member: MemberId): string => view.nodeBody(member)?.name ?? member
    const holders = view.holdersOf(id)?.map(nameOf)
    return holders === undefined ? `node ${nameOf(id)}` : `${id} (held by ${named(holders)})`
  }
}
