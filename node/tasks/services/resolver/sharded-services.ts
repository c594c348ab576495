/**
 * Follows the sharded services and jobs that this node uses. A service comes from a holder that the DHT names. The node
 * subscribes to allocation records instead if it is a holder itself, if no holder answers, and for a job.
 */
import type { JobId } from '../../../../protocol/base/id.ts'
import type { ServiceView } from '../../../../protocol/contract/service.ts'
import { jobKey, jobOfKey } from '../../../../protocol/discovery/holders.ts'
import { hasRestrictions } from '../../../../protocol/network-policy/own-rules.ts'
import { knowledgeOfAll, shardedJobsOf } from '../../../../protocol/views/sharded-service.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import { withToldEndpoints } from './answer.ts'
import type { HolderInit } from './holder.ts'
import type { Resolution } from './resolution.ts'
import type { Subscriptions } from './subscriptions.ts'

export interface ShardedServicesInit extends HolderInit {
  readonly subscriptions: Subscriptions
  /** Whether the replica may lack the jobs of a service. */
  isPartial(): boolean
  onChanged(subject: string): void
}

interface Use {
  readonly since: number
  usedAt: number
  /** Its readers were told that it ends unless they use it again. */
  isIdle: boolean
  /** What the records said when they were last known, and until when that may stand in for them. */
  last?: { readonly service: ServiceView; until?: number } | undefined
}

const idleMs = 1_800_000
const keptMs = 2 * idleMs
/** A holder has so long for its first answer. */
export const firstAnswerMs = 1000
/** A subscription to records lasts five minutes. */
const renewMs = 60_000
/** A holder sends all endpoints after each change, and a steward only the changed record. */
const instancesMax = 128
/** Network policies trust the proxies, and the port of an older endpoint may belong to another job by now. */
const trustedMs = 30_000
/** Records are missing for a moment when a host's list overtakes them, or when they move into a shard. */
const gapMs = 2000

/** A subject is the name of a service, or the `jobKey` of a job. */
export class ShardedServices {
  readonly controller = new Controller({
    name: 'sharded-services',
    keys: () => [],
    reconcile: (subject) => this.#review(subject),
  })
  readonly #init: ShardedServicesInit
  /** Only subjects that exist are here, so the cluster limits their number. */
  readonly #uses = new Map<string, Use>()

  constructor(init: ShardedServicesInit) {
    this.#init = init
  }

  /** Empty if every node has all allocations of the subject. */
  jobsOf(subject: string): JobId[] {
    const [view, job] = [this.#init.view(), jobOfKey(subject)]
    if (job === undefined) return shardedJobsOf(view, subject)
    return view.specs(job) === undefined ? [] : view.shardedJobs({ job })
  }

  use(subject: string): void {
    const jobs = this.jobsOf(subject)
    if (jobs.length === 0) return
    const now = this.#init.timers.now()
    const before = this.#uses.get(subject)
    this.#uses.set(subject, { since: now, ...before, usedAt: now, isIdle: false })
    this.#follow(subject, jobs)
    if (before?.isIdle === false) return
    this.controller.enqueue(subject, firstAnswerMs)
    this.#init.onChanged(subject)
  }

  /** Undefined if it is not followed. */
  followedMs(subject: string): number | undefined {
    const use = this.#uses.get(subject)
    return use && this.#init.timers.now() - use.since
  }

  isInUse(subject: string): boolean {
    return this.#uses.get(subject)?.isIdle === false
  }

  /** A live answer goes before records that other readers want, so that a service does not switch between the two. */
  read(name: string, jobs: readonly JobId[]): Resolution {
    const view = this.#init.view()
    const local = view.service(name)!
    const knowledge = knowledgeOfAll(view, jobs)
    const { service: told, isLive, isStale, ageMs = 0 } = this.#init.subscriptions.get(name) ?? {}
    const service = told && withToldEndpoints(local, told, jobs, view)
    const last = this.#lastOf(name, knowledge === 'unknown' ? undefined : local)
    if (service && isLive && !isStale) return { completeness: 'complete', source: 'dht', service }
    if (knowledge !== 'unknown')
      return { completeness: knowledge, source: 'replica', service: local }
    if (last !== undefined)
      return {
        completeness: 'stale',
        source: 'replica',
        service: withToldEndpoints(local, last, jobs, view),
      }
    if (service === undefined || (ageMs > trustedMs && hasRestrictions(view))) return 'unknown'
    return { completeness: 'stale', source: isLive ? 'dht' : 'cache', service }
  }

  /** Remembers a service that is `known`, and returns it during a gap. */
  #lastOf(name: string, known: ServiceView | undefined): ServiceView | undefined {
    const use = this.#uses.get(name)
    if (use !== undefined && known !== undefined) use.last = { service: known }
    if (use?.last === undefined || known !== undefined) return undefined
    const now = this.#init.timers.now()
    use.last.until ??= now + gapMs
    this.controller.enqueue(name, use.last.until - now)
    return now < use.last.until ? use.last.service : undefined
  }

  #review(subject: string): Result {
    const { timers, subscriptions, onChanged } = this.#init
    const use = this.#uses.get(subject)
    // It was stored, or looked up before the node had caught up.
    if (use === undefined)
      return subscriptions.names().includes(subject) ? this.use(subject) : undefined
    const [jobs, unusedMs] = [this.jobsOf(subject), timers.now() - use.usedAt]
    if (jobs.length === 0 || (use.isIdle && unusedMs >= keptMs)) {
      this.#uses.delete(subject)
      subscriptions.remove(subject)
      return onChanged(subject)
    }
    this.#follow(subject, jobs)
    const becomesIdle = !use.isIdle && unusedMs >= idleMs
    use.isIdle ||= becomesIdle
    // An answer that nobody confirms expires without an event.
    const isAging =
      subscriptions.get(subject)?.isLive === false &&
      knowledgeOfAll(this.#init.view(), jobs) === 'unknown'
    const isGapOver = timers.now() >= (use.last?.until ?? Infinity)
    if (isGapOver) use.last = undefined
    if (becomesIdle || isAging || isGapOver) onChanged(subject)
    const isWaiting = isAging || use.last?.until !== undefined || subscriptions.isPending(subject)
    return { requeueAfterMs: isWaiting ? firstAnswerMs : renewMs }
  }

  #follow(subject: string, jobs: readonly JobId[]): void {
    const { view, subscriptions, wantRecords, isPartial } = this.#init
    const asks =
      this.#prefersHolder(subject, jobs) && subscriptions.addIfRoom(subject, jobKey(jobs[0]!))
    const { service, isLive, isStale } = subscriptions.get(subject) ?? {}
    const isAwaited = subscriptions.isPending(subject) && this.followedMs(subject)! < firstAnswerMs
    if (asks && (isAwaited || (service && isLive && !isStale))) return
    for (const job of jobs) wantRecords(job)
    if (!asks && !isPartial() && knowledgeOfAll(view(), jobs) === 'complete')
      subscriptions.remove(subject)
  }

  #prefersHolder(subject: string, jobs: readonly JobId[]): boolean {
    if (jobOfKey(subject) !== undefined || this.#init.isPartial()) return false
    const view = this.#init.view()
    const instances = jobs.reduce((sum, job) => sum + (view.specs(job)?.count ?? 0), 0)
    return instances <= instancesMax && view.holdersOf(jobs[0]!)?.includes(view.self) === false
  }
}
