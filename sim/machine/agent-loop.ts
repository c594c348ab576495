/**
 * The event loop of an agent whose steps take CPU time. Events wait while it is busy, so a member that is asked for
 * more than one core falls behind. As in node/cluster/event-queue.ts, the failure detector and the machine's own events
 * come first, and messages are dropped when too many wait.
 *
 * Not modelled: the work of starting tasks, garbage collection, and the searches for nodes and routes.
 */
import type { Effect, StoreWrite } from '../../protocol/contract/effect.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Message } from '../../protocol/contract/message.ts'
import { membershipMessages } from '../../protocol/membership/message.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'
import { cpuCost } from '../base/measured.ts'
import type { Metrics } from '../metrics/metrics.ts'

/** As many as the agent keeps of one sender, and all gossip counts as one. */
const waitingMax = 8192
const secondUs = 1_000_000

export interface LoopMachine {
  readonly nowUs: number
  after(delayUs: number, run: () => void): void
}

interface Waiting {
  readonly event: Event
  readonly sinceUs: number
}

/** The agent's part in opening a link. It is called when that is done. */
type Handshake = () => void

export class AgentLoop {
  readonly #machine: LoopMachine
  readonly #cpu: Metrics['agentCpu']
  readonly #step: (event: Event) => void
  readonly #urgent: Waiting[] = []
  readonly #others: (Waiting | Handshake)[] = []
  #busyUntilUs = 0
  #isWaking = false
  /** The CPU time of the steps that began in the current second. */
  #second = 0
  #usedUs = 0

  /** `step` has to call `charge` before it performs the effects. */
  constructor(machine: LoopMachine, cpu: Metrics['agentCpu'], step: (event: Event) => void) {
    this.#machine = machine
    this.#cpu = cpu
    this.#step = step
  }

  offer(event: Event): void {
    const { nowUs } = this.#machine
    if (!this.#isWaking && nowUs >= this.#busyUntilUs) return this.#step(event)
    if (event.type === 'tick' && this.#urgent.some((each) => each.event.type === 'tick')) return
    const lane: (Waiting | Handshake)[] = isUrgent(event) ? this.#urgent : this.#others
    const mayDrop = event.type === 'broadcast-received' || event.type === 'message-received'
    if (mayDrop && lane.length >= waitingMax) return
    lane.push({ event, sinceUs: nowUs })
    this.#wakeLater()
  }

  /** Charges all that a connection costs this end. */
  handshake(onDone: Handshake): void {
    this.#others.push(onDone)
    this.#wakeLater()
  }

  /** Keeps the loop busy for as long as this step takes a real agent. */
  charge(event: Event, effects: readonly Effect[]): void {
    this.#use(costUs(event, effects))
  }

  #use(us: number): void {
    const { nowUs } = this.#machine
    this.#busyUntilUs = nowUs + us
    const second = Math.floor(nowUs / secondUs)
    this.#usedUs = (second === this.#second ? this.#usedUs : 0) + us
    this.#second = second
    this.#cpu.totalUs += us
    this.#cpu.usedPpm = Math.max(this.#cpu.usedPpm, Math.min(secondUs, this.#usedUs))
  }

  /** The agent has ended, and with it all that waited. */
  clear(): void {
    this.#urgent.length = 0
    this.#others.length = 0
    this.#busyUntilUs = 0
  }

  #wakeLater(): void {
    if (this.#isWaking) return
    this.#isWaking = true
    const delayUs = Math.max(0, this.#busyUntilUs - this.#machine.nowUs)
    this.#machine.after(delayUs, () => this.#wake())
  }

  #wake(): void {
    const { nowUs } = this.#machine
    while (nowUs >= this.#busyUntilUs) {
      const next = this.#urgent.shift() ?? this.#others.shift()
      if (next === undefined) break
      if (typeof next === 'function') {
        this.#use(cpuCost.connectionUs)
        this.#machine.after(cpuCost.connectionUs, next)
        continue
      }
      this.#cpu.waitUs = Math.max(this.#cpu.waitUs, nowUs - next.sinceUs)
      this.#step(next.event)
    }
    this.#isWaking = false
    if (this.#urgent.length + this.#others.length > 0) this.#wakeLater()
  }
}

function isUrgent(event: Event): boolean {
  if (event.type === 'message-received')
    return Object.hasOwn(membershipMessages, event.message.type)
  return event.type !== 'broadcast-received' && event.type !== 'request-received'
}

/** A record costs only if it is new, and then it is written to the disk. */
function costUs(event: Event, effects: readonly Effect[]): number {
  let us = event.type === 'message-received' ? messageUs(event.message) : 0
  if (event.type === 'broadcast-received')
    us += cpuCost.broadcastUs + cpuCost.signatureUs * (event.broadcast.parts?.length ?? 0)
  if (event.type === 'message-received' && event.message.type === 'aggregate-merge')
    us += cpuCost.signatureUs * event.message.parts.length
  for (const effect of effects)
    if (effect.type === 'send') us += messageUs(effect.message)
    else if (effect.type === 'publish') us += cpuCost.broadcastUs
    else if (effect.type === 'persist') for (const write of effect.writes) us += writeUs(write)
  return us
}

function messageUs({ type }: Message): number {
  return type === 'forward' ? cpuCost.envelopeUs : cpuCost.messageUs
}

function writeUs({ value }: StoreWrite): number {
  if (value === null) return 0
  const { key } = value as Partial<ReplicaRecord>
  return key?.startsWith(kinds.allocation.prefix) ? cpuCost.allocationUs : cpuCost.recordUs
}
