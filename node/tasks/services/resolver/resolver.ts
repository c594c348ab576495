/**
 * Resolves services for DNS, virtual IPs, the ingress, templates and the API. A holder with a complete replica answers
 * from that. Any other node subscribes at a holder.
 */
import type { ServiceView } from '../../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { hasRestrictions } from '../../../../protocol/network-policy/own-rules.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import type { ControllerSet } from '../../../base/controller/controller-set.ts'
import { sleep } from '../../../base/controller/sleep.ts'
import { serviceFrom } from './answer.ts'
import { Holder, type HolderInit } from './holder.ts'
import { type Completeness, ReplicaState, type ReplicaStateInit } from './replica-state.ts'
import { Subscriptions, type SubscriptionsInit } from './subscriptions.ts'

export type ResolverInit = ReplicaStateInit & HolderInit & Omit<SubscriptionsInit, 'onChanged'>

export interface Resolved {
  readonly completeness: 'complete' | 'stale'
  /** `dht` is a holder that the DHT has named. `cache` is the last answer of one. */
  readonly source: 'replica' | 'dht' | 'cache'
  /** Undefined if there is no such service. */
  readonly service: ServiceView | undefined
}

export type Resolution = Resolved | 'unknown'

const reviewMs = 100
const aloneReviewMs = 2000
const lookMs = 10
/** After members have changed, other nodes may be the closest to a key in the DHT. Changes come in groups. */
const announceMs = 3000

export class Resolver {
  readonly holder: Holder
  readonly #reviews = new Controller({ name: 'service-resolver', reconcile: () => this.#review() })
  readonly #init: ResolverInit
  readonly #subscriptions: Subscriptions
  readonly #listeners = new Set<() => void>()
  #state: ReplicaState | undefined
  #reviewed: { readonly completeness: Completeness; readonly isPartial: boolean } | undefined

  constructor(init: ResolverInit) {
    this.#init = init
    this.holder = new Holder(init, (shard) =>
      this.#state?.hasCaughtUp ? this.#completenessOf(shard) : 'unknown',
    )
    this.#subscriptions = new Subscriptions({ ...init, onChanged: () => this.#notify() })
  }

  /** Must be called when the view has the stored records. */
  start(controllers: ControllerSet): void {
    this.#state = new ReplicaState(this.#init)
    this.#subscriptions.load()
    controllers.run(this.#reviews, this.holder.controller, ...this.#subscriptions.controllers)
  }

  onRecordsChanged(): void {
    if (this.completeness !== this.#reviewed?.completeness) this.#reviews.enqueue()
  }

  onMembersChanged(): void {
    this.holder.controller.resync(announceMs)
    if (this.#state?.isAlone) this.#reviews.enqueue()
  }

  /** The listener is called when an answer has changed without a change of the replica. Returns its removal. */
  listen(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  /** That of the replica. */
  get completeness(): Completeness {
    return this.#state?.completeness ?? 'unknown'
  }

  /** Whether something that this node does not know may exist all the same. */
  get isPartial(): boolean {
    return !this.#init.holders.shards.every((shard) => this.#isDecisive(shard))
  }

  /** The services for which `routed` may differ from the replica. */
  subscribed(): string[] {
    return this.#subscriptions.names()
  }

  /** Returns what is known now, and subscribes if the replica is not enough. */
  lookUp(name: string): Resolution {
    if (!this.#isHeld(name)) this.#subscriptions.add(name)
    return this.#read(name)
  }

  /** Also waits for the first request to a holder. With `isPatient` it waits as long as the service is unknown. */
  async resolve(name: string, limitMs: number, isPatient = false): Promise<Resolution> {
    const { timers, holders } = this.#init
    const until = timers.now() + limitMs
    const waits = (): boolean =>
      this.#subscriptions.isPending(name) || (isPatient && this.#read(name) === 'unknown')
    const first = this.lookUp(name)
    if (this.#isDecisive(holders.shardOf(name))) return first
    while (waits() && timers.now() < until) await sleep(timers, lookMs)
    return this.#read(name)
  }

  /**
   * Returns the view for a proxy. Other nodes trust a proxy, and the firewall that checks its callers is compiled from
   * the replica. So while any network policy exists, a proxy must not know more than the replica.
   */
  routed(subscribes = false): ClusterView {
    const view = this.#init.view()
    const service = (name: string): ServiceView | undefined => {
      if (this.#isHeld(name)) return view.service(name)
      if (subscribes) this.#subscriptions.addIfRoom(name)
      const isRoutable =
        this.#subscriptions.get(name)?.service?.isRoutable && !hasRestrictions(view)
      const found = isRoutable ? this.#read(name) : 'unknown'
      return found === 'unknown' ? view.service(name) : found.service
    }
    return { ...view, service }
  }

  #read(name: string): Resolution {
    const view = this.#init.view()
    const shard = this.#init.holders.shardOf(name)
    const completeness = this.#completenessOf(shard)
    const local = view.service(name)
    if (completeness === 'complete') return { completeness, source: 'replica', service: local }
    const { service: told, isLive, isStale } = this.#subscriptions.get(name) ?? {}
    const service = told && serviceFrom(told, view, name)
    // A service that only this replica has may be too new for the holder.
    if (isLive && !isStale && (service || !local))
      return { completeness: 'complete', source: 'dht', service }
    const stale: Resolved = { completeness: 'stale', source: 'replica', service: local }
    const isUsable = completeness === 'stale' && local !== undefined && local.endpoints.length > 0
    const isDecisive = this.#isDecisive(shard)
    if (service && !(isUsable && (isDecisive || isStale)))
      return { ...stale, source: isLive ? 'dht' : 'cache', service }
    return isUsable || isDecisive ? stale : 'unknown'
  }

  #completenessOf(shard: string): Completeness {
    const { holders, view } = this.#init
    return holders.holds(view().self, shard) ? this.completeness : 'unknown'
  }

  #isHeld(name: string): boolean {
    return this.#completenessOf(this.#init.holders.shardOf(name)) === 'complete'
  }

  /** Whether what the replica lacks counts as absent. */
  #isDecisive(shard: string): boolean {
    const completeness = this.#completenessOf(shard)
    return completeness === 'complete' || (completeness === 'stale' && this.#state!.isAlone)
  }

  #review(): Result {
    const state = this.#state!
    state.review()
    const { completeness, isPartial } = this
    for (const name of this.subscribed()) if (this.#isHeld(name)) this.#subscriptions.remove(name)
    if (completeness !== this.#reviewed?.completeness || isPartial !== this.#reviewed.isPartial) {
      this.#reviewed = { completeness, isPartial }
      this.holder.controller.resync()
      this.#notify()
    }
    if (completeness !== 'complete')
      return { requeueAfterMs: state.isAlone ? aloneReviewMs : reviewMs }
  }

  #notify(): void {
    for (const listener of this.#listeners) listener()
  }
}
