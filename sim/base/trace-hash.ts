/**
 * A hash of 64 bits over everything that happened in a run. Each event changes it by its time, its machine, its kind
 * and its content. All of these are integers, so hashing takes some nanoseconds and needs no text. Two runs with the
 * same hash did the same. If two hashes differ, `--events` prints the lines to compare. The hash is not meant to resist
 * attacks.
 */
import { hashName, hashText, mix32 } from '../../protocol/base/hash.ts'
import type { Event } from '../../protocol/contract/event.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import { traceLimits } from './limits.ts'

const receivedMark = hashText('message-received')
const probeMark = hashText('probe')
const ackMark = hashText('ack')
const joinMark = hashText('join')
const nothingMark = chain(0, 0)

export class TraceHash {
  #high = 0x9e3779b9
  #low = 0x85ebca6b

  note(nowUs: number, machine: number, content: number): void {
    const when = Math.imul(nowUs | 0, 0x9e3779b1) ^ Math.floor(nowUs / 4294967296)
    const what = mix32(Math.imul(machine + 1, 0x85ebca77) ^ when) ^ content
    this.#high = mix32(this.#high ^ what)
    this.#low = (Math.imul(this.#low, 31) + what) | 0
  }

  text(): string {
    return hashName(this.#high, this.#low)
  }
}

/** The content of an event as an integer: its type, and what tells one message of this type from another. */
export function markOf(event: Event): number {
  const kind = markOfType(event.type)
  switch (event.type) {
    case 'message-received':
      return chain(chain(kind, hashText(event.from)), markOfMessage(event.message))
    case 'broadcast-received':
      return chain(kind, markOfBroadcast(event.broadcast))
    case 'link-opened':
    case 'link-closed':
      return chain(kind, hashText(event.member))
    default:
      return 'id' in event ? chain(kind, event.id) : kind
  }
}

export const tickMark = hashText('tick')

/** The same as `markOf` for a probe or an ack without news. `from` and `root` are the hashes of these texts. */
export function markOfExchange(
  isAck: boolean,
  from: number,
  sequence: number,
  incarnation: number,
  root: number,
): number {
  const kind = chain(receivedMark, from)
  const said = chain(isAck ? ackMark : probeMark, chain(sequence, incarnation))
  return chain(kind, chain(said, chain(root, nothingMark)))
}

/** The same as `markOf` for a join. `digest` is the hash of its text. */
export function markOfJoin(from: number, digest: number): number {
  return chain(chain(receivedMark, from), chain(joinMark, digest))
}

function markOfMessage(message: Message): number {
  const kind = markOfType(message.type)
  if ('id' in message) return chain(kind, message.id)
  switch (message.type) {
    case 'probe':
    case 'ack':
      return markOfProbeOrAck(kind, message)
    case 'join':
      return chain(kind, hashText(message.digest))
    case 'member-table':
      return chain(kind, chain(hashText(message.digest), message.updates.length))
    case 'forward':
      return chain(kind, message.sequence)
    case 'claim':
      return chain(kind, message.updates.length)
    case 'probe-request':
    case 'probe-report':
    case 'suspect':
      return chain(kind, chain(hashText(message.subject), message.incarnation))
    case 'place-request':
    case 'preempt-request':
    case 'permit-request':
    case 'permit-response':
    case 'stop-request':
    case 'begin-request':
    case 'begin-response':
      return chain(kind, hashText(message.allocation))
    case 'withdraw-request':
    case 'consent-request':
    case 'consent-response':
      return chain(kind, hashText(message.claim))
    case 'volume-handover':
    case 'volume-receipt':
      return chain(kind, hashText(message.volumes.map((each) => each.id).join()))
    case 'voters-request':
    case 'voters-response':
      return chain(kind, chain(message.generation, message.round))
    case 'place-response':
      return chain(kind, hashText(message.requested))
    case 'write-batch':
      return chain(kind, message.messages.length)
    case 'aggregate':
      return chain(kind, markOfBroadcast(message.part))
    case 'aggregate-merge':
    case 'awaited-news':
    case 'superseded':
    case 'context-ask':
    case 'context-answer':
    case 'disk-ask':
    case 'disk-answer':
      return kind
    case 'load-report':
      return chain(kind, message.loads.length)
    case 'introduce':
      return chain(kind, Number(message.isNew))
    case 'sync-root':
    case 'clock':
      return chain(kind, Number(message.isReply))
  }
}

function markOfProbeOrAck(kind: number, message: Message & { type: 'probe' | 'ack' }): number {
  const { sequence, incarnation, updates, exchange } = message
  const told = chain(updates.length, exchange.availability.length)
  return chain(chain(kind, chain(sequence, incarnation)), chain(hashText(exchange.root), told))
}

function markOfBroadcast(broadcast: Broadcast): number {
  const { author, sequence, updates, records, availability, parts } = broadcast
  if (parts !== undefined) return chain(chain(hashText(author), sequence), parts.length)
  const contents = chain(chain(updates.length, records.length), availability?.counter ?? 0)
  return chain(chain(hashText(author), sequence), chain(contents, records[0]?.counter ?? 0))
}

function chain(a: number, b: number): number {
  return mix32(Math.imul(a, 31) ^ b ^ Math.floor(b / 4294967296))
}

const marks = new Map<string, number>()

function markOfType(type: string): number {
  let mark = marks.get(type)
  if (mark === undefined) {
    mark = hashText(type)
    marks.set(type, mark)
  }
  return mark
}

/** Remembers the marks of hash names. Quiet members send the same names for as long as they are quiet. */
export class NameMarks {
  readonly #hashes = new Float64Array(2 * traceLimits.names).fill(Number.NaN)
  readonly #marks = new Uint32Array(traceLimits.names)

  markOf(high: number, low: number): number {
    const place = ((high ^ low) >>> 0) % traceLimits.names
    if (this.#hashes[2 * place] !== high || this.#hashes[2 * place + 1] !== low) {
      this.#hashes[2 * place] = high
      this.#hashes[2 * place + 1] = low
      this.#marks[place] = hashText(hashName(high, low))
    }
    return this.#marks[place]!
  }
}
