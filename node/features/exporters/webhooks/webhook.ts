/** One webhook on one agent. It sends events when it is this agent's turn, and otherwise asks whether they are sent. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { WebhookConfig } from '../config.ts'
import { outletLimits } from '../send/limits.ts'
import { Poster, type SendFailure } from '../send/post.ts'
import { backOffMs, type Log, type Outlet, pause, Tally } from '../send/tally.ts'
import type { HookEvent } from './event.ts'
import type { Offer } from './offer.ts'
import { EventQueue, type Waiting } from './queue.ts'
import type { Senders } from './senders.ts'
import { signedHeaders } from './signature.ts'

/** The ids that are settled, or why there are none: the agent has no such webhook, or does not answer. */
export type OfferAnswer = readonly string[] | 'unable' | 'silent'

export interface WebhookInit {
  readonly config: WebhookConfig
  readonly file: string
  readonly self: MemberId
  readonly senders: Senders
  readonly log: Log
  /** Returns the cluster's time. */
  now(): number
  /** Never rejects. */
  offer(to: MemberId, offered: Offer): Promise<OfferAnswer>
}

const lookMs = 250
/** A member that counts as alive is passed over if it has not answered for so long, and asked again after as long. */
const patienceMs = 60_000
const silentRetryMs = 2000
const askAgainMaxMs = 60_000
/** So many attempts take about two and a half minutes. */
const triesInOrder = 10
const refusedRetryMaxMs = 3_600_000
/** These statuses are about the receiver. All others may be about the one event, which must not hold up the rest. */
const outages = [undefined, 408, 429, 502, 503, 504]

export class Webhook implements Outlet {
  readonly config: WebhookConfig
  readonly tally: Tally
  readonly #init: WebhookInit
  readonly #queue: EventQueue
  readonly #poster: Poster
  /** These were delivered, and the keepers have not been told yet. */
  readonly #untold: string[] = []
  readonly #silentSince = new Map<MemberId, number>()
  readonly #passedOverUntil = new Map<MemberId, number>()

  constructor(init: WebhookInit) {
    this.#init = init
    this.config = init.config
    this.tally = new Tally(`webhooks/${init.config.name}`, init.log)
    this.#queue = new EventQueue(init.file, this.tally)
    this.#poster = new Poster(init.config)
  }

  get waiting(): number {
    return this.#queue.size
  }

  get isDrained(): boolean {
    return this.#untold.length === 0 && [...this.#due()].every(({ tries }) => tries > 0)
  }

  add(event: HookEvent, waitMs: number): void {
    this.#queue.add(event, performance.now() + waitMs)
  }

  /** The member is back, so a restart that it has announced raises no alarm. */
  excuse(member: MemberId): void {
    const isExcused = ({ event }: Waiting) =>
      event.deathOf === member && (event.excusedUntil ?? 0) > this.#init.now()
    for (const { event } of [...this.#queue.waiting()].filter(isExcused))
      this.#queue.settle(event.id)
  }

  /** Keeps what another agent offers, and returns the ids of those that are settled. */
  take({ events, settled }: Offer): string[] {
    for (const id of settled) this.#queue.settle(id)
    // An agent that was cut off has seen all others die. That is no news if they live, and we have seen nothing of it.
    const isRefuted = ({ deathOf }: HookEvent) => deathOf && this.#init.senders.isThere(deathOf)
    for (const event of events) if (!isRefuted(event)) this.add(event, 0)
    return events.map(({ id }) => id).filter((id) => !this.#queue.has(id))
  }

  async run(stop: AbortSignal): Promise<void> {
    const repeat = async (work: () => Promise<void>) => {
      while (!stop.aborted) await work().then(() => pause(lookMs, stop))
    }
    const works = [
      () => this.#sendOwn(stop),
      () => this.#tellKeepers(),
      () => this.#askOthers(stop),
    ]
    // A request to another agent that is under way does not keep this one from ending.
    await Promise.race(works.map(repeat))
    this.#poster.close()
  }

  *#due(): Generator<Waiting> {
    const now = performance.now()
    for (const each of this.#queue.waiting())
      if (each.dueAt <= now && (each.event.excusedUntil ?? 0) <= this.#init.now()) yield each
  }

  #senderOf({ event }: Waiting): MemberId {
    const isPassedOver = (member: MemberId) => this.#passedOverUntil.has(member)
    return this.#init.senders.senderOf(event.first, isPassedOver)
  }

  /** Sends one event after the other, the oldest first. */
  async #sendOwn(stop: AbortSignal): Promise<void> {
    const { config, self, now } = this.#init
    for (const waiting of this.#due()) {
      const { id, at, body } = waiting.event
      if (now() - at > outletLimits.eventAgeMs) {
        this.#queue.settle(id)
        this.tally.drop(1, 'events that its receiver has not accepted for four days')
        continue
      }
      if (this.#senderOf(waiting) !== self) continue
      const headers = signedHeaders(config.secrets, id, body, now())
      const failure = await this.#poster.post(body, headers, stop)
      if (failure === undefined) {
        this.#queue.settle(id)
        this.tally.succeed(1)
        if (this.#untold.length < outletLimits.offeredEvents) this.#untold.push(id)
        continue
      }
      if (stop.aborted) return
      await pause(this.#putOff(waiting, failure), stop)
      if (outages.includes(failure.status)) return
    }
  }

  /** Decides when the event is tried again. Returns how long all events wait. */
  #putOff(waiting: Waiting, failure: SendFailure): number {
    const [now, pauseMs] = [performance.now(), this.tally.fail(failure)]
    waiting.tries++
    if (!outages.includes(failure.status)) {
      waiting.dueAt = now + backOffMs(waiting.tries, refusedRetryMaxMs)
      return Math.max(lookMs, failure.retryAfterMs)
    }
    // It may be this very event that brings the receiver down, so the others get a turn without it.
    if (waiting.tries >= triesInOrder) waiting.dueAt = now + pauseMs + 4 * lookMs
    return pauseMs
  }

  /** A keeper that misses this asks by itself. */
  async #tellKeepers(): Promise<void> {
    const settled = [...this.#untold]
    if (settled.length === 0) return
    const { senders, offer } = this.#init
    const able = senders.ownKeepers().filter((each) => !this.#passedOverUntil.has(each))
    await Promise.all(able.map((keeper) => offer(keeper, { events: [], settled })))
    this.#untold.splice(0, settled.length)
  }

  async #askOthers(stop: AbortSignal): Promise<void> {
    const now = performance.now()
    for (const [member, until] of this.#passedOverUntil)
      if (until <= now) this.#passedOverUntil.delete(member)
    const bySender = Map.groupBy(this.#due(), (waiting) => this.#senderOf(waiting))
    bySender.delete(this.#init.self)
    if (this.#queue.size === 0) this.#silentSince.clear()
    // The askers take the members from one list, so a silent one holds up only its own asker.
    const members = bySender.entries()
    const askAll = async () => {
      for (const [member, all] of members) if (!stop.aborted) await this.#ask(member, all)
    }
    await Promise.all(Array.from({ length: Math.min(bySender.size, 8) }, askAll))
  }

  async #ask(member: MemberId, all: readonly Waiting[]): Promise<void> {
    for (let from = 0; from < all.length; from += outletLimits.offeredEvents) {
      const some = all.slice(from, from + outletLimits.offeredEvents)
      const events = some.map(({ event }) => event)
      const answer = await this.#init.offer(member, { events, settled: [] })
      if (typeof answer === 'string') return this.#doWithout(member, answer, all.slice(from))
      this.#silentSince.delete(member)
      for (const each of some)
        if (answer.includes(each.event.id)) this.#queue.settle(each.event.id)
        else each.dueAt = performance.now() + backOffMs(++each.tries, askAgainMaxMs)
    }
  }

  #doWithout(member: MemberId, why: 'unable' | 'silent', waiting: readonly Waiting[]): void {
    const now = performance.now()
    const since = this.#silentSince.get(member) ?? now
    this.#silentSince.set(member, since)
    if (why === 'unable' || now - since >= patienceMs) {
      this.#silentSince.delete(member)
      this.#passedOverUntil.set(member, now + patienceMs)
    } else for (const each of waiting) each.dueAt = now + silentRetryMs
  }
}
