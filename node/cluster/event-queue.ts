/**
 * The events that wait for the core, in five lanes.
 *
 * The first lane has what this machine reports (answers to effects, links, ticks), and the messages of the failure
 * detector, in the order of their arrival. They take little time, and a time-out must not be handled before an
 * answer that came in time. Two more lanes, messages and local requests, take turns, so that neither a busy
 * cluster nor a busy client starves the other.
 *
 * The messages that a client's write waits for have the fourth lane. Behind a burst of placements they would time out,
 * and the write would go without its lock or its second copy. They keep their order with the first lane, and get every
 * second turn against the other two.
 *
 * Answers to placements have the fifth lane. They keep their order with the other messages, so that a busy steward
 * slows down. After a second they come first, because a timeout that overtook them would start an instance twice.
 *
 * When the queue is full, messages are dropped first, because the protocol repairs their loss. Then requests are
 * refused. What waits of each sender is limited by its weight, too, so that one cannot take the memory or the places.
 */

import type { Millis } from '../../protocol/base/id.ts'
import { coordinationMessages } from '../../protocol/contract/coordination.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Message } from '../../protocol/contract/message.ts'
import { Fifo } from '../base/fifo.ts'
import { agentLimits } from '../base/limits.ts'

type Lane = 'urgent' | 'remote' | 'request' | 'write' | 'answer'

export interface Queued {
  readonly event: Event
  /** What it takes of the memory, by `weightOf`, or 0 for an event of this machine. */
  readonly bytes: number
  /** When it arrived. The core gets this time, however long the event waits. */
  readonly at: Millis
}

/** The messages of the failure detector, except whole member tables, which take longer. */
const urgentMessages: ReadonlySet<string> = new Set([
  'probe',
  'ack',
  'probe-request',
  'probe-report',
  'suspect',
  'claim',
])

const writeMessages: ReadonlySet<string> = new Set([
  ...Object.keys(coordinationMessages),
  'replicate',
  'replicated',
  'voters-request',
  'voters-response',
])

const answerMessages: ReadonlySet<string> = new Set([
  'place-response',
  'permit-response',
  'consent-response',
  'begin-response',
])

const answerWaitMs = 1000

function isAnswer(message: Message): boolean {
  return message.type === 'forward'
    ? message.confirms !== undefined
    : answerMessages.has(message.type)
}

function laneOf(event: Event): Lane {
  if (event.type === 'request-received') return 'request'
  if (event.type === 'broadcast-received' || event.type === 'message-refused') return 'remote'
  if (event.type !== 'message-received') return 'urgent'
  if (writeMessages.has(event.message.type)) return 'write'
  if (isAnswer(event.message)) return 'answer'
  return urgentMessages.has(event.message.type) ? 'urgent' : 'remote'
}

/** An event in the queue. Those of this machine have no sender. */
interface Waiting extends Queued {
  readonly sender: string | undefined
  readonly weight: number
}

/** So one sender has 16 MiB / 2 KiB = 8,192 of the places at most. */
const leastWeight = 2048

function senderOf(event: Event): string | undefined {
  if (event.type === 'broadcast-received') return 'gossip'
  return event.type === 'message-received' || event.type === 'message-refused'
    ? event.from
    : undefined
}

export class EventQueue {
  readonly #lanes = {
    urgent: new Fifo<Waiting>(),
    remote: new Fifo<Waiting>(),
    request: new Fifo<Waiting>(),
    write: new Fifo<Waiting>(),
    answer: new Fifo<Waiting>(),
  }
  readonly #max: number
  readonly #weights = new Map<string, number>()
  #weight = 0
  #nextTurn: 'remote' | 'request' = 'remote'
  #wasWrite = false
  #lastArrivalAt: Millis = 0
  /** Messages that were dropped because the queue was full. */
  dropped = 0

  constructor(max: number) {
    this.#max = max
  }

  get length(): number {
    const { urgent, remote, request, write, answer } = this.#lanes
    return urgent.length + remote.length + request.length + write.length + answer.length
  }

  /** Returns false if the queue is full. Events of this machine are always accepted. */
  push(event: Event, at: Millis, bytes = 0): boolean {
    const lane = laneOf(event)
    const isOwn = lane === 'urgent' && event.type !== 'message-received'
    const sender = senderOf(event)
    if (sender !== undefined && this.dropsAllOf(sender)) return false
    // What others have sent never keeps the failure detector from hearing a member.
    if (sender !== undefined && lane !== 'urgent' && this.#weight >= agentLimits.queuedWeight) {
      this.dropped++
      return false
    }
    if (!isOwn && this.length >= this.#max && !this.#makeRoom(lane)) return false
    const weight = sender === undefined ? 0 : Math.max(leastWeight, bytes)
    this.#lanes[lane].push({ event, bytes, at, sender, weight })
    this.#lastArrivalAt = at
    this.#add(sender, weight)
    return true
  }

  /** Returns true and counts a message as dropped, if this sender's next one has no room, whatever it is. */
  dropsAllOf(sender: string): boolean {
    const isFull = (this.#weights.get(sender) ?? 0) >= agentLimits.queuedWeightOfOne
    if (isFull) this.dropped++
    return isFull
  }

  shift(): Queued | undefined {
    const { urgent, remote, request, write, answer } = this.#lanes
    const answerAt = answer.peek()?.at ?? Infinity
    if (answerAt + answerWaitMs <= (urgent.peek()?.at ?? this.#lastArrivalAt))
      return this.#take('answer')
    if (urgent.length > 0)
      return this.#take(
        write.length > 0 && write.peek()!.at < urgent.peek()!.at ? 'write' : 'urgent',
      )
    this.#wasWrite = write.length > 0 && (!this.#wasWrite || write.length === this.length)
    if (this.#wasWrite) return this.#take('write')
    const hasMessages = remote.length + answer.length > 0
    const isRequest = request.length > 0 && (this.#nextTurn === 'request' || !hasMessages)
    this.#nextTurn = isRequest ? 'remote' : 'request'
    if (isRequest) return this.#take('request')
    return this.#take(answerAt < (remote.peek()?.at ?? Infinity) ? 'answer' : 'remote')
  }

  #take(lane: Lane): Queued | undefined {
    const waiting = this.#lanes[lane].shift()
    if (waiting !== undefined) this.#add(waiting.sender, -waiting.weight)
    return waiting
  }

  #add(sender: string | undefined, weight: number): void {
    if (sender === undefined) return
    this.#weight += weight
    const own = (this.#weights.get(sender) ?? 0) + weight
    if (own > 0) this.#weights.set(sender, own)
    else this.#weights.delete(sender)
  }

  /** Drops the oldest message to make room for an event of another lane. */
  #makeRoom(lane: Lane): boolean {
    const { remote } = this.#lanes
    const hasRoom = lane !== 'remote' && remote.length > 0
    if (hasRoom) this.#take('remote')
    if (hasRoom || lane !== 'request') this.dropped++
    return hasRoom
  }
}
