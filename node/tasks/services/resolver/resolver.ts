/**
 * Resolves services for DNS, virtual IPs, the ingress, templates and the API. A node that has all records of a
 * service answers from its replica. Any other node subscribes at a holder.
 */

import type { JobId } from '../../../../protocol/base/id.ts'
import type { ServiceView } from '../../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { jobKey, jobOfKey } from '../../../../protocol/discovery/holders.ts'
import { hasRestrictions } from '../../../../protocol/network-policy/own-rules.ts'
import { knowledgeOfAll, shardedJobsOf } from '../../../../protocol/views/sharded-service.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import type { ControllerSet } from '../../../base/controller/controller-set.ts'
import { sleepWhile } from '../../../base/controller/sleep.ts'
import { Announcer, type AnnouncerInit } from './announcer.ts'
import { serviceFrom } from './answer.ts'
import { Holder, type HolderInit } from './holder.ts'
import { type Completeness, ReplicaState, type ReplicaStateInit } from './replica-state.ts'
import type { Demand, Resolution, Resolved } from './resolution.ts'
import { firstAnswerMs, ShardedServices } from './sharded-services.ts'
import { Subscriptions, type SubscriptionsInit } from './subscriptions.ts'

export type ResolverInit = ReplicaStateInit &
  HolderInit &
  AnnouncerInit &
  Omit<SubscriptionsInit, 'onChanged'>

const reviewMs = 100
const aloneReviewMs = 2000

/** `subject` is set if the `demandOf` that service or job may have changed. */
type Listener = (subject?: string) => void

export class Resolver {
  readonly holder: Holder
  readonly #reviews = new Controller({ name: 'service-resolver', reconcile: () => this.#review() })
  readonly #init: ResolverInit
  readonly #subscriptions: Subscriptions
  readonly #announcer: Announcer
  readonly #sharded: ShardedServices
  readonly #listeners = new Set<Listener>()
  #state: ReplicaState | undefined
  #reviewed: { readonly completeness: Completeness; readonly isPartial: boolean } | undefined

  constructor(init: ResolverInit) {
    this.#init = init
    const hasCaughtUp = (): boolean => this.#state?.hasCaughtUp ?? false
    this.holder = new Holder(init, () => (hasCaughtUp() ? this.completeness : 'unknown'))
    this.#announcer = new Announcer(init, hasCaughtUp)
    this.#subscriptions = new Subscriptions({ ...init, onChanged: () => this.#onAnswersChanged() })
    this.#sharded = new ShardedServices({
      ...init,
      subscriptions: this.#subscriptions,
      isPartial: () => this.isPartial,
      onChanged: (subject) => this.#notify(subject),
    })
  }

  /** Must be called when the view has the stored records. */
  start(controllers: ControllerSet): void {
    this.#state = new ReplicaState(this.#init)
    this.#subscriptions.load()
    controllers.run(
      this.#reviews,
      this.#sharded.controller,
      ...this.#announcer.controllers,
      ...this.#subscriptions.controllers,
    )
  }

  onRecordsChanged(): void {
    if (this.completeness !== this.#reviewed?.completeness) this.#reviews.enqueue()
  }

  onMembersChanged(): void {
    this.#announcer.onMembersChanged()
    this.#subscriptions.onMembersChanged()
    if (this.#state?.isAlone) this.#reviews.enqueue()
  }

  /** The listener is called when an answer has changed without a change of the replica. Returns its removal. */
  listen(listener: Listener): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** That of the replica. */
  get completeness(): Completeness {
    return this.#state?.completeness ?? 'unknown'
  }

  /** Whether a service or job that this node does not know may exist all the same. */
  get isPartial(): boolean {
    const { completeness } = this
    return completeness === 'unknown' || (completeness === 'stale' && !this.#state!.isAlone)
  }

  /** The services for which `routed` may differ from the replica. */
  subscribed(): string[] {
    return this.#subscriptions.names()
  }

  /** Returns what is known now, and subscribes if the replica is not enough. */
  lookUp(name: string): Resolution {
    if (this.#asksAnyNode(name)) this.#subscriptions.add(name)
    this.#sharded.use(name)
    return this.#read(name)
  }

  /** Also waits for the first request to a holder. With `isPatient` it waits as long as the service is unknown. */
  async resolve(name: string, limitMs: number, isPatient = false): Promise<Resolution> {
    this.lookUp(name)
    await sleepWhile(this.#init.timers, limitMs, () => {
      if (this.isPartial && this.#subscriptions.isPending(name)) return true
      const [found, followedMs] = [this.#read(name), this.#sharded.followedMs(name)]
      if (found === 'unknown') return isPatient || followedMs !== undefined
      return found.completeness === 'stale' && (followedMs ?? Infinity) < firstAnswerMs
    })
    return this.#read(name)
  }

  /** Whether the view has the allocations of the job. It subscribes to them. */
  knowsJob(job: JobId): boolean {
    this.#sharded.use(jobKey(job))
    return this.demandOf(jobKey(job)) !== 'unknown'
  }

  /** Subscribes to a service or a `jobKey`, and waits for what can be learned about it. */
  async fetch(subject: string, limitMs: number): Promise<void> {
    const job = jobOfKey(subject)
    if (job === undefined) await this.resolve(subject, limitMs)
    else await sleepWhile(this.#init.timers, limitMs, () => !this.knowsJob(job))
  }

  /** For how long a sharded service or `jobKey` has been followed. */
  followedMs(subject: string): number {
    return this.#sharded.followedMs(subject) ?? 0
  }

  /** Undefined if `routed` has the instances of the service or `jobKey`, and keeps them up to date. */
  demandOf(subject: string): Demand | undefined {
    const jobs = this.#sharded.jobsOf(subject)
    if (jobs.length === 0) return undefined
    const knowledge = knowledgeOfAll(this.#init.view(), jobs)
    if (this.#sharded.followedMs(subject) === undefined)
      return knowledge === 'complete' ? 'idle' : 'unknown'
    if (knowledge === 'unknown' && (jobOfKey(subject) || this.#forProxy(subject) === 'unknown'))
      return 'unknown'
    return this.#sharded.isInUse(subject) ? undefined : 'idle'
  }

  /** Returns the view for a proxy. An unknown service has the endpoints that the replica happens to have. */
  routed(subscribes = false): ClusterView {
    const view = this.#init.view()
    const service = (name: string): ServiceView | undefined => {
      if (subscribes && this.#asksAnyNode(name)) this.#subscriptions.addIfRoom(name)
      if (subscribes) this.#sharded.use(name)
      const found = this.#forProxy(name)
      return found === 'unknown' ? view.service(name) : found.service
    }
    return { ...view, service }
  }

  /**
   * Other nodes trust a proxy, and the firewall that checks its callers is compiled from the specs in the replica. So
   * while any network policy exists, a proxy must not know more jobs than the replica.
   */
  #forProxy(name: string): Resolution {
    if (!this.#asksAnyNode(name)) return this.#read(name)
    const isRoutable =
      this.#subscriptions.get(name)?.service?.isRoutable && !hasRestrictions(this.#init.view())
    return isRoutable ? this.#read(name) : 'unknown'
  }

  #read(name: string): Resolution {
    const view = this.#init.view()
    const { completeness, isPartial } = this
    const jobs = shardedJobsOf(view, name)
    if (jobs.length > 0 && !isPartial) {
      const found = this.#sharded.read(name, jobs)
      return found === 'unknown' || completeness === 'complete'
        ? found
        : { ...found, completeness: 'stale' }
    }
    const local = view.service(name)
    if (completeness === 'complete') return { completeness, source: 'replica', service: local }
    const { service: told, isLive, isStale } = this.#subscriptions.get(name) ?? {}
    const service = told && serviceFrom(told, view, name)
    // A service that only this replica has may be too new for the holder.
    if (isLive && !isStale && (service || !local))
      return { completeness: 'complete', source: 'dht', service }
    const stale: Resolved = { completeness: 'stale', source: 'replica', service: local }
    const isUsable =
      completeness === 'stale' &&
      local !== undefined &&
      local.endpoints.length > 0 &&
      knowledgeOfAll(view, jobs) !== 'unknown'
    const isDecisive = !isPartial
    if (service && !(isUsable && (isDecisive || isStale)))
      return { ...stale, source: isLive ? 'dht' : 'cache', service }
    return isUsable || isDecisive ? stale : 'unknown'
  }

  /** Whether the node needs the whole service from one that has caught up. */
  #asksAnyNode(name: string): boolean {
    if (this.completeness === 'complete') return false
    return this.isPartial || this.#sharded.jobsOf(name).length === 0
  }

  #review(): Result {
    const state = this.#state!
    state.review()
    const { completeness, isPartial } = this
    for (const name of this.subscribed())
      if (completeness === 'complete' && this.#sharded.jobsOf(name).length === 0)
        this.#subscriptions.remove(name)
    if (completeness !== this.#reviewed?.completeness || isPartial !== this.#reviewed.isPartial) {
      this.#reviewed = { completeness, isPartial }
      this.#announcer.resync()
      this.#onAnswersChanged()
    }
    if (completeness !== 'complete')
      return { requeueAfterMs: state.isAlone ? aloneReviewMs : reviewMs }
  }

  #onAnswersChanged(): void {
    for (const name of this.subscribed()) this.#sharded.controller.enqueue(name)
    this.#notify()
  }

  #notify(subject?: string): void {
    for (const listener of this.#listeners) listener(subject)
  }
}
