/** Decides which events are news, stores them, and copies those that only this agent sees to the archive nodes. */
import { randomBytes } from 'node:crypto'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { Notification } from '../../../protocol/contract/effect.ts'
import { shownEvent } from '../../../protocol/contract/shown.ts'
import { shortened } from '../../../protocol/records/cause.ts'
import type { AgentEvent } from '../../api/backend.ts'
import type { PublicEvent } from '../../api/cluster/event-feed.ts'
import type { Context } from '../../api/feature.ts'
import { nodeName } from '../../api/find.ts'
import { type Identity, identify, idOf } from '../exporters/webhooks/event.ts'
import type { Archives } from './archives.ts'
import { historyLimits } from './limits.ts'
import { contentOf } from './merge.ts'
import type { Entry } from './shapes.ts'
import type { HistoryStore } from './store.ts'
import type { TaskFailure } from './task-failures.ts'

type MemberChanged = Extract<Notification, { readonly type: 'member-changed' }>

/** These describe a state that lasts, which the core reports again after a restart. */
const standingTypes = [
  'slot-waiting',
  'deployment-changed',
  'node-condition',
  'task-condition',
  'clock-changed',
]
const startupMs = 60_000
/** A batch of this size takes a few milliseconds. */
const waitingMax = 256

export class EventRecorder {
  /** The first part of the ids of this run's events. */
  readonly life: string = randomBytes(4).toString('hex')
  readonly #context: Context
  readonly #store: HistoryStore
  readonly #archives: Archives
  readonly #startedAt = performance.now()
  readonly #isRestart: boolean
  /** For each standing type, the last report about each subject before this run. */
  readonly #reported = new Map<string, Promise<Map<string, string>>>()
  /** Jobs that have changed during startup. What follows about them is news. */
  readonly #changed = new Set<unknown>()
  /** Nodes that are suspect until they confirm their return, with the state before that. */
  readonly #returning = new Map<MemberId, string>()
  readonly #waiting: [AgentEvent, Identity | undefined][] = []
  #failures = 0

  constructor(context: Context, store: HistoryStore, archives: Archives) {
    this.#context = context
    this.#store = store
    this.#archives = archives
    this.#isRestart = context.directory.entries.length > 0
  }

  /** The event waits for `recordWaiting`, so that it does not delay the answer to a write. */
  add(event: AgentEvent): void {
    this.#waiting.push([event, identify(event.notification, this.#context.view())])
    if (this.#waiting.length >= waitingMax) this.recordWaiting()
  }

  recordWaiting(): void {
    for (const [event, identity] of this.#waiting.splice(0))
      try {
        this.#record(event, identity)
      } catch (error) {
        this.#context.onError(error, 'recording an event')
      }
  }

  #record({ id, at, notification }: AgentEvent, identity: Identity | undefined): void {
    const { self, nodeName: ownName } = this.#context
    const view = this.#context.view()
    const { type } = notification
    const shown = shownEvent(notification, (member) =>
      member === self ? ownName : nodeName(view, member),
    )
    if (type === 'member-changed') {
      const previous = this.#previousState(notification)
      if (previous === undefined) return
      shown.previous = previous
    } else if (identity === undefined && type !== 'message-rejected') return
    if (type === 'storage-failed' || type === 'storage-recovered')
      Object.assign(shown, { node: ownName, nodeId: self })
    if ('cause' in notification)
      shown.cause = shortened(notification.cause, historyLimits.reasonLength)
    const event = bounded({ id: `${this.life}.${id}`, at, ...shown })
    const entry = identity ? { event, key: idOf('', type, identity).slice(-16) } : { event }
    const isOnlyHere =
      identity?.keepers === 0 || (type === 'member-changed' && shown.nodeId === self)
    const isStartup = this.#isRestart && performance.now() - this.#startedAt < startupMs
    if (isStartup && type === 'job-changed') this.#changed.add(event.job)
    if (isStartup && standingTypes.includes(type) && !this.#changed.has(event.job))
      this.#keepIfNew(entry).catch((error) => this.#context.onError(error, 'recording an event'))
    else this.#keep(entry, isOnlyHere)
  }

  recordFailure(failure: TaskFailure): void {
    this.recordWaiting()
    this.#keep({ event: bounded({ id: `${this.life}.f${++this.#failures}`, ...failure }) }, true)
  }

  /** Returns undefined if the change is no news. */
  #previousState({ update, previous }: MemberChanged): string | null | undefined {
    const { member, state } = update
    const before = this.#returning.get(member) ?? previous
    this.#returning.delete(member)
    if (state === before) return undefined
    if (state === 'suspect' && before !== 'alive' && before !== null) {
      this.#returning.set(member, before)
      return undefined
    }
    if (before !== null) return before
    // An agent that starts hears of every node for the first time. So each node reports its own arrival.
    if (member !== this.#context.self) return undefined
    return this.#isRestart ? 'down' : null
  }

  #keep(entry: Entry, isOnlyHere: boolean): void {
    const tier = this.#store.add(entry)
    if (isOnlyHere) this.#archives.copy(entry, tier === 'routine')
  }

  async #keepIfNew(entry: Entry): Promise<void> {
    const { event } = entry
    if (!this.#reported.has(event.type)) this.#reported.set(event.type, this.#readReported(event))
    const reported = await this.#reported.get(event.type)!
    if (reported.get(subjectOf(event)) === contentOf(event)) return
    reported.delete(subjectOf(event))
    this.#keep(entry, true)
  }

  async #readReported({ type, at }: PublicEvent): Promise<Map<string, string>> {
    const filter = {
      since: at - historyLimits.keptMs,
      until: at,
      tail: historyLimits.answerEvents,
      type,
    }
    const entries = await this.#store.read(filter)
    return new Map(entries.map(({ event }) => [subjectOf(event), contentOf(event)]))
  }
}

function subjectOf({ job, slot, allocation, task, nodeId, code }: PublicEvent): string {
  return [job, slot, allocation, task, nodeId, code].join()
}

function bounded(event: PublicEvent): PublicEvent {
  const { at, reason } = event
  const cut = typeof reason === 'string' && { reason: reason.slice(0, historyLimits.reasonLength) }
  return { ...event, at: Math.floor(at), ...cut }
}
