/** Announces in the DHT what this node answers for: all services, and each sharded job with a service that it holds. */
import type { JobId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { Follower } from '../../../../protocol/contract/changes.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { allServices, announcersOf, jobKey } from '../../../../protocol/discovery/holders.ts'
import { shardsKey } from '../../../../protocol/shards/setting.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import type { Network } from '../../../cluster/network/network.ts'

export interface AnnouncerInit {
  view(): ClusterView
  readonly timers: Timers
  readonly dht: Pick<Network, 'provide' | 'withdraw'>
}

/** The nodes that outrank an announcer may be new, and need time to catch up. */
const handOverMs = 300_000
/** Each costs 16 requests in 150 s. The clients of further jobs subscribe to their records. */
const jobsMax = 64
const gatherMs = 100
/** A change of the members may move any job. Such changes come in groups. */
const membersMs = 3000

export class Announcer {
  readonly #all = new Controller({
    name: 'service-holder',
    isNeeded: () => this.#init.view().serviceNames().length > 0,
    reconcile: () => this.#announceAll(),
  })
  readonly #jobs = new Controller({
    name: 'job-holder',
    isNeeded: () => this.#hasShards(),
    keys: () => [...this.#announced, ...this.#init.view().jobIds()],
    reconcile: (job) => this.#announceJob(job),
  })
  readonly #changes = new Controller({
    name: 'job-holder-changes',
    isNeeded: () => this.#hasShards(),
    afterChangeMs: gatherMs,
    reconcile: () => this.#takeChanges(),
  })
  readonly controllers: readonly Controller[] = [this.#all, this.#jobs, this.#changes]
  readonly #init: AnnouncerInit
  readonly #hasCaughtUp: () => boolean
  readonly #announced = new Set<JobId>()
  /** Until when `allServices` is announced. */
  #until: number | undefined
  #follower: Follower | undefined

  constructor(init: AnnouncerInit, hasCaughtUp: () => boolean) {
    this.#init = init
    this.#hasCaughtUp = hasCaughtUp
  }

  resync(delayMs = 0): void {
    this.#all.resync(delayMs)
    this.#jobs.resync(delayMs)
  }

  /** Other nodes may also be the closest to a key now. */
  onMembersChanged(): void {
    this.resync(membersMs)
  }

  #hasShards(): boolean {
    return this.#announced.size > 0 || this.#init.view().shards().holders !== null
  }

  #takeChanges(): void {
    this.#follower ??= this.#init.view().follow()
    const changes = this.#follower.take()
    if (changes === undefined || changes.keys.has(shardsKey)) return this.#jobs.resync()
    if (changes.members.size > 0) this.#jobs.resync(membersMs)
    for (const job of changes.jobs) this.#jobs.enqueue(job)
  }

  #announceJob(job: JobId): void {
    const { dht } = this.#init
    const view = this.#init.view()
    const hasService = (view.specs(job)?.activeSpec.services.length ?? 0) > 0
    if (!(hasService && this.#hasCaughtUp() && view.holdersOf(job)?.includes(view.self))) {
      if (this.#announced.delete(job)) dht.withdraw(jobKey(job))
    } else if (!this.#announced.has(job) && this.#announced.size < jobsMax) {
      this.#announced.add(job)
      dht.provide(jobKey(job))
    }
  }

  #announceAll(): Result {
    const { timers, dht } = this.#init
    const [view, now] = [this.#init.view(), timers.now()]
    const present = view.nodeBriefs().flatMap(({ id, state }) => (isPresent(state) ? id : []))
    const until = announcersOf(present).includes(view.self)
      ? Infinity
      : Math.min(this.#until ?? now, now + handOverMs)
    if (until <= now || !this.#hasCaughtUp()) {
      if (this.#until !== undefined) dht.withdraw(allServices)
      this.#until = undefined
      return
    }
    this.#until = until
    dht.provide(allServices)
    if (until < Infinity) return { requeueAfterMs: until - now }
  }
}
