/**
 * A subscriber's side of service discovery. It finds a holder of each shard in the DHT, and keeps one request open
 * there for all of its services. The last answers are stored.
 */

import type { MemberId } from '../../../../protocol/base/id.ts'
import { isPresent } from '../../../../protocol/base/member-state.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { allServices, jobOfKey } from '../../../../protocol/discovery/holders.ts'
import { succeeds } from '../../../base/attempt.ts'
import { Controller, type Result } from '../../../base/controller/controller.ts'
import type { Timers } from '../../../base/controller/timers.ts'
import { readJson } from '../../../base/json/shapes.ts'
import type { Network } from '../../../cluster/network/network.ts'
import { type Answer, answersSchema, type Tags } from './answer.ts'
import { pollMs } from './holder.ts'

export interface SubscriptionsInit {
  view(): ClusterView
  readonly timers: Timers
  readonly dht: Pick<Network, 'findProviders'>
  /** Calls `Holder.answer` on the member. Resolves with undefined after a refusal, an error or an abort. */
  ask(member: MemberId, tags: Tags, signal: AbortSignal): Promise<Answer[] | undefined>
  /** Saving undefined removes the text. */
  readonly store: { load(): string | undefined; save(text: string | undefined): Promise<void> }
  onChanged(): void
}

interface Subscription {
  /** The key of its holders in the DHT. */
  shard: string
  answer?: Answer
  /** Whether a holder has confirmed the answer in the last request. Undefined until a request has ended. */
  isConfirmed?: boolean
  heardAt: number
  /** The answer comes from the disk, so nobody knows its age. */
  isStored?: boolean
}

interface Heard {
  readonly answers?: Answer[]
  /** When they came, if the search went on after that. */
  readonly at?: number
}

export interface HeardAnswer extends Answer {
  readonly isLive: boolean
  /** The time since a holder has confirmed it. */
  readonly ageMs: number
}

/** All names go into one URL. This is room for about 300 of them. */
const bytesMax = 12_000
/** Each takes a connection. */
const shardsMax = 15
const nameLengthMax = 256
/** An answer that no holder has confirmed for so long is dropped. Its addresses may have been reused. */
const keptMs = 3_600_000
const confirmedMs = 2 * pollMs
const retryMs = 250
const retryMaxMs = 10_000
/** After a stale answer, the search for a better holder goes on. */
const staleRestMs = 2000
const restMs = 20
const saveMs = 500
const saveRetryMs = 30_000

export class Subscriptions {
  readonly #polls = new Controller({
    name: 'service-subscriptions',
    concurrency: shardsMax + 1,
    keys: () => this.#shards(),
    reconcile: (shard, signal) => this.#poll(shard, signal),
  })
  readonly #saves = new Controller({
    name: 'service-answers',
    keys: () => [],
    reconcile: () => this.#save(),
  })
  readonly controllers: readonly Controller[] = [this.#polls, this.#saves]
  readonly #init: SubscriptionsInit
  /** The one that was wanted last comes last. */
  readonly #all = new Map<string, Subscription>()
  /** By shard: who has answered last, and the request that only waits for changes. */
  readonly #holder = new Map<string, MemberId>()
  readonly #waiting = new Map<string, AbortController>()
  #bytes = 0

  constructor(init: SubscriptionsInit) {
    this.#init = init
  }

  /** A damaged file counts as empty. */
  load(): void {
    const text = this.#init.store.load()
    if (text === undefined) return
    for (const answer of readJson(text, answersSchema)?.items ?? []) {
      this.add(answer.name)
      const subscription = this.#all.get(answer.name)
      if (subscription !== undefined) Object.assign(subscription, { answer, isStored: true })
    }
  }

  names(): string[] {
    return [...this.#all.keys()]
  }

  /** Whether the first request for the service is still under way. */
  isPending(name: string): boolean {
    return this.#all.has(name) && this.#all.get(name)!.isConfirmed === undefined
  }

  get(name: string): HeardAnswer | undefined {
    const { answer, isConfirmed = false, heardAt = 0, isStored } = this.#all.get(name) ?? {}
    const ageMs = this.#init.timers.now() - heardAt
    if (answer === undefined || ageMs > keptMs) return undefined
    return {
      ...answer,
      isLive: isConfirmed && ageMs <= confirmedMs,
      ageMs: isStored ? Infinity : ageMs,
    }
  }

  /** If there is no room, the subscription that was not wanted for the longest time ends. */
  add(name: string, shard = allServices): void {
    if (name.length > nameLengthMax) return
    const known = this.#all.get(name)
    this.#all.delete(name)
    this.#all.set(name, known ?? { shard, heardAt: this.#init.timers.now() })
    if (known?.shard === shard) return
    if (known === undefined) this.#bytes += bytesOf(name)
    else known.shard = shard
    while (this.#bytes > bytesMax) this.remove(this.#all.keys().next().value!)
    this.#waiting.get(shard)?.abort()
    this.#polls.enqueue(shard)
  }

  /** For a reader of many services, which would otherwise push out all others. Returns false without room. */
  addIfRoom(name: string, shard = allServices): boolean {
    const known = this.#all.get(name)
    const hasRoom =
      known?.shard === shard ||
      ((known !== undefined || this.#bytes < bytesMax / 2) &&
        this.#shards().add(shard).size <= shardsMax)
    if (hasRoom) this.add(name, shard)
    return hasRoom
  }

  /** A request to a node that is gone would wait for its time limit. */
  onMembersChanged(): void {
    for (const [shard, holder] of this.#holder) {
      if (this.#isCandidate(holder, shard)) continue
      this.#waiting.get(shard)?.abort()
      this.#polls.enqueue(shard)
    }
  }

  remove(name: string): void {
    if (this.#all.get(name)?.answer?.service) this.#saves.enqueue('', saveMs)
    if (this.#all.delete(name)) this.#bytes -= bytesOf(name)
  }

  #shards(): Set<string> {
    return new Set([...this.#all.values()].map(({ shard }) => shard))
  }

  /** Records in the DHT outlive their providers, and their time as holders. */
  #isCandidate(member: MemberId, shard: string): boolean {
    const view = this.#init.view()
    const [state, job] = [view.memberState(member), jobOfKey(shard)]
    if (member === view.self || (state !== undefined && !isPresent(state))) return false
    return job === undefined || (view.holdersOf(job)?.includes(member) ?? false)
  }

  async #poll(shard: string, signal: AbortSignal): Promise<Result> {
    const asked = new Map([...this.#all].filter(([, each]) => each.shard === shard))
    if (asked.size === 0) return void this.#holder.delete(shard)
    const holder = this.#holder.get(shard)
    const interrupt = new AbortController()
    const tags = tagsOf(asked)
    if ([...asked.values()].every(({ isConfirmed }) => isConfirmed))
      this.#waiting.set(shard, interrupt)
    const direct =
      holder === undefined || !this.#isCandidate(holder, shard)
        ? undefined
        : await this.#init.ask(holder, tags, AbortSignal.any([signal, interrupt.signal]))
    this.#waiting.delete(shard)
    if (interrupt.signal.aborted) return
    // The records of a job can serve during the search.
    const isOfJob = shard !== allServices
    if (isOfJob && holder !== undefined && direct === undefined) this.#note(asked, undefined)
    const { answers, at }: Heard = direct
      ? { answers: direct }
      : await this.#askAnother(shard, [...asked.keys()], signal)
    if (signal.aborted) return
    this.#note(asked, answers, at)
    if (answers?.some(isStale)) {
      this.#holder.delete(shard)
      return { requeueAfterMs: staleRestMs }
    }
    if (answers !== undefined) return { requeueAfterMs: restMs }
    const silentMs =
      this.#init.timers.now() - Math.max(...[...asked.values()].map(({ heardAt }) => heardAt))
    // Full holders of a job stay full, so those who are refused must give way.
    if (isOfJob) return { requeueAfterMs: Math.min(retryMs + silentMs, keptMs) }
    return { requeueAfterMs: Math.min(retryMs + silentMs / 10, retryMaxMs) }
  }

  async #askAnother(shard: string, names: readonly string[], signal: AbortSignal): Promise<Heard> {
    const { dht, ask, timers } = this.#init
    const failed = this.#holder.get(shard)
    this.#holder.delete(shard)
    let stale: Heard = {}
    for await (const member of dht.findProviders(shard, signal)) {
      if (member === failed || !this.#isCandidate(member, shard)) continue
      const answers = await ask(member, new Map(names.map((name) => [name, ''])), signal)
      if (answers?.some(isStale)) stale = { answers, at: timers.now() }
      if (answers === undefined || answers === stale.answers) continue
      this.#holder.set(shard, member)
      return { answers }
    }
    return stale
  }

  #note(
    asked: ReadonlyMap<string, Subscription>,
    answers: readonly Answer[] | undefined,
    at?: number,
  ): void {
    const now = this.#init.timers.now()
    const news = new Map(answers?.map((answer) => [answer.name, answer]))
    let hasChanged = news.size > 0
    for (const [name, subscription] of asked) {
      const answer = news.get(name)
      // A holder that does not know the service must not replace the last answer.
      const isConfirmed = answers !== undefined && !(answer?.isStale && !answer.service)
      const isExpired = !isConfirmed && now - subscription.heardAt > keptMs
      hasChanged ||= subscription.isConfirmed !== isConfirmed || isExpired
      subscription.isConfirmed = isConfirmed
      if (isConfirmed)
        Object.assign(subscription, { heardAt: at ?? now, isStored: false }, answer && { answer })
      if (isExpired) this.remove(name)
    }
    if (news.size > 0) this.#saves.enqueue('', saveMs)
    if (hasChanged) this.#init.onChanged()
  }

  /** A failing disk has its own condition. */
  async #save(): Promise<Result> {
    const items = [...this.#all.values()].flatMap(({ answer }) => (answer?.service ? [answer] : []))
    const text = items.length > 0 ? JSON.stringify({ items }) : undefined
    if (!(await succeeds(this.#init.store.save(text)))) return { requeueAfterMs: saveRetryMs }
  }
}

function isStale(answer: Answer): boolean {
  return answer.isStale === true
}

/** A service without a confirmed answer has no tag, so the holder answers at once. */
function tagsOf(subscriptions: ReadonlyMap<string, Subscription>): Tags {
  const tagOf = ({ isConfirmed, answer }: Subscription): string =>
    isConfirmed && answer ? answer.tag : ''
  return new Map([...subscriptions].map(([name, each]) => [name, tagOf(each)]))
}

/** The name, its tag and the name of the parameter. */
function bytesOf(name: string): number {
  return new URLSearchParams({ name }).toString().length + 24
}
