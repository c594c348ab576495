/**
 * Tells each receiver once when a problem starts, and once when it ends. Three nodes compare the problems with the open
 * alerts. The owner sends first, and the others take over what it has left undone.
 */
import { rankOf } from '../../../protocol/base/owner.ts'
import { conditionOf } from '../../../protocol/records/condition.ts'
import type { Backend } from '../../api/backend.ts'
import type { Timers } from '../../base/controller/timers.ts'
import type { DeletionGate } from '../deletions/gate.ts'
import type { Finding } from '../doctor/rules/facts.ts'
import { type Alert, type OpenAlert, OpenAlerts } from './open-alerts.ts'
import { keyOf, type Problems } from './problems.ts'
import type { Receiver, Receivers } from './receivers.ts'

export interface Message {
  readonly firing: readonly Finding[]
  readonly resolved: readonly Finding[]
}

/** Resolves with the reason if the receiver has not taken the message. */
export type Send = (
  receiver: Receiver,
  message: Message,
  signal: AbortSignal,
) => Promise<string | undefined>

export interface NotifierInit {
  readonly backend: Backend
  readonly timers: Timers
  readonly gate: DeletionGate
  readonly receivers: Receivers
  readonly problems: Problems
  readonly send: Send
}

/** A problem has to last this long, and so does its end. A failover or the restart of an agent takes less. */
const holdMs = 30_000
const takeoverMs = 45_000
const senders = 3
const repeatMs = 60_000
const changesPerMessage = 8
/** The limit is for each cause, so that old failed releases cannot hide an outage. */
const openMax = 128
const sayLength = 300

export class Notifier {
  /** Why the last message has failed, by receiver. */
  readonly failures = new Map<string, string>()
  readonly #init: NotifierInit
  readonly #open: OpenAlerts
  /** Since when this agent has seen each change that is not sent yet. */
  #dueSince = new Map<string, number>()
  /** The problems of the last run, and earlier ones that may recur. */
  #seen = new Map<string, Finding>()
  #repeatAt = 0
  #ranAt = 0

  constructor(init: NotifierInit) {
    this.#init = init
    this.#open = new OpenAlerts(init.backend)
  }

  async reconcile(signal: AbortSignal): Promise<void> {
    const { backend, timers, problems } = this.#init
    const rank = backend.ready() ? this.#rank() : senders
    const now = timers.now()
    // An agent that was frozen has not watched the problems meanwhile.
    const before = now - this.#ranAt < holdMs ? this.#dueSince : new Map<string, number>()
    this.#dueSince = new Map()
    await this.#open.write([], rank === 0 ? await this.#provenOrphans() : [])
    const receivers = this.#init.receivers.read() ?? []
    for (const name of this.failures.keys())
      if (rank >= senders || receivers.every((it) => it.name !== name)) this.failures.delete(name)
    if (rank >= senders) return
    const listed = await problems.list()
    const current = new Map(
      [...problems.justFailed(), ...listed].map((each) => [keyOf(each), each]),
    )
    this.#keepRecurring(current, before, receivers)
    const isDue = (change: string, waitMs: number): boolean => {
      this.#dueSince.set(change, before.get(change) ?? now)
      return now >= this.#dueSince.get(change)! + waitMs + rank * takeoverMs
    }
    const repeats = now >= this.#repeatAt
    if (repeats) this.#repeatAt = now + repeatMs
    const notify = async (receiver: Receiver): Promise<void> => {
      if (receiver.type !== 'heartbeat') await this.#sendChanges(receiver, current, isDue, signal)
      if (repeats) await this.#repeat(receiver, rank, signal)
    }
    await Promise.all(receivers.map(notify))
    this.#ranAt = timers.now()
  }

  #keepRecurring(
    current: ReadonlyMap<string, Finding>,
    dueSince: ReadonlyMap<string, number>,
    receivers: readonly Receiver[],
  ): void {
    const recurring = [...this.#seen].filter(([, each]) => this.#init.problems.mayRecur(each))
    this.#seen = new Map([...recurring, ...current])
    for (const [key] of recurring)
      for (const change of receivers.map(({ name }) => `+${name} ${key}`))
        if (dueSince.has(change)) this.#dueSince.set(change, dueSince.get(change)!)
  }

  /** Older agents send nothing, and one with a full disk could not tell the others what it has sent. */
  #rank(): number {
    const view = this.#init.backend.view()
    const able = view.nodeBriefs().filter((it) => it.state === 'alive' && it.body?.hasCausalContext)
    const writing = able.filter(({ body }) => !conditionOf(body!, 'disk-full'))
    const candidates = (writing.length > 0 ? writing : able).map(({ id }) => id)
    return candidates.includes(view.self)
      ? rankOf('alerts', view.self, candidates, senders)
      : senders
  }

  /** An agent that is behind can have an alert without its receiver. To drop that one would lose its end. */
  async #provenOrphans(): Promise<OpenAlert[]> {
    if (this.#orphans().length === 0) return []
    return (await this.#init.gate.doubt('all')) === undefined ? this.#orphans() : []
  }

  #orphans(): OpenAlert[] {
    const receivers = this.#init.receivers.read() ?? []
    // Without the key, the list is unknown.
    if (receivers.length === 0 && this.#init.receivers.exists()) return []
    const names = receivers.flatMap(({ name, type }) => (type === 'heartbeat' ? [] : name))
    return this.#open.all().filter(({ receiver }) => !names.includes(receiver))
  }

  async #sendChanges(
    receiver: Receiver,
    current: ReadonlyMap<string, Finding>,
    isDue: (change: string, waitMs: number) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    const { problems } = this.#init
    const { name } = receiver
    const open = new Map(this.#openAt(name).map((alert) => [keyOf(alert.finding), alert]))
    const byCause = Map.groupBy(open.values(), ({ finding }) => finding.cause)
    const hasRoom = ({ cause }: Finding): boolean => (byCause.get(cause)?.length ?? 0) < openMax
    const started = [...current]
      .filter(([key, finding]) => (open.has(key) ? !open.get(key)!.isSent : hasRoom(finding)))
      .filter(([, finding]) => !problems.isPlanned(finding))
      // A rollback is a fact, and the next release may follow within seconds.
      .filter(([key, { cause }]) =>
        isDue(`+${name} ${key}`, cause === 'version-failed' ? 0 : holdMs),
      )
      .slice(0, changesPerMessage)
      .map(([, finding]) => ({ receiver: name, finding: shortened(finding), isSent: false }))
    const ended = [...open]
      .filter(([key, { finding }]) => !current.has(key) && problems.isOver(finding))
      .filter(([key]) => isDue(`-${name} ${key}`, holdMs))
      .slice(0, changesPerMessage - started.length)
      .map(([, alert]) => alert)
    if (started.length + ended.length === 0) {
      if (receiver.type !== 'alertmanager') this.failures.delete(name)
      return
    }
    await this.#open.write(started.filter(({ finding }) => !open.has(keyOf(finding))))
    const message = { firing: findingsOf(started), resolved: findingsOf(ended) }
    const sent = started.map((alert) => ({ ...alert, isSent: true }))
    if (await this.#send(receiver, message, signal)) await this.#open.write(sent, ended)
  }

  /** All three nodes send the heartbeat. Alertmanager forgets its alerts when it restarts. */
  async #repeat(receiver: Receiver, rank: number, signal: AbortSignal): Promise<void> {
    const { type, name } = receiver
    if (type !== 'heartbeat' && type !== 'alertmanager') return
    const firing = rank === 0 ? findingsOf(this.#openAt(name)) : []
    await this.#send(receiver, { firing, resolved: [] }, signal)
  }

  #openAt(name: string): OpenAlert[] {
    return this.#open.all().filter(({ receiver }) => receiver === name)
  }

  async #send(receiver: Receiver, message: Message, signal: AbortSignal): Promise<boolean> {
    const failure = await this.#init.send(receiver, message, signal)
    if (failure === undefined) this.failures.delete(receiver.name)
    else this.failures.set(receiver.name, failure)
    return failure === undefined
  }
}

function findingsOf(alerts: readonly Alert[]): Finding[] {
  return alerts.map(({ finding }) => finding)
}

function shortened(finding: Finding): Finding {
  return { ...finding, say: finding.say.slice(0, sayLength).toWellFormed() }
}
