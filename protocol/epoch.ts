/**
 * The epoch: how often this member has started. It is the incarnation that the member starts with and the
 * upper half of every counter that it uses, so it must be durable before anything is said: a crash between
 * saying and writing would otherwise use a dot twice. Until then events are held, in order and bounded. If the
 * disk refuses the epoch, clients are told so, and what other members send is dropped.
 */
import { type EffectId, type Millis, numbersPerEpoch } from './base/id.ts'
import { limits } from './base/limits.ts'
import type { EffectSink, StoreWrite } from './contract/effect.ts'
import type { Event } from './contract/event.ts'

const key = 'self/epoch'
const saltKey = 'self/salt'
const retryMs = 1000
const repeated: readonly Event['type'][] = [
  'message-received',
  'broadcast-received',
  'message-refused',
  'loop-delayed',
  'volume-measured',
]

/** What the journal says after so many starts. */
export function epochWrite(starts: number): StoreWrite {
  return { key, value: starts }
}

/**
 * A backup that is started counts an epoch that has been before. So that it uses no dot of that life again, the numbers
 * of each life begin at a place of their own, which is drawn outside of the core and handed in with the journal. Two
 * lives of one epoch with a million writes each meet in one case of a thousand. Half of the epoch's numbers are left.
 */
export function saltWrite(chance: number): StoreWrite {
  return { key: saltKey, value: chance % (numbersPerEpoch / 2) }
}

export class Epoch {
  readonly value: number
  readonly salt: number
  #held: Event[] | undefined = []
  #id: EffectId | undefined
  #retryAt: Millis | undefined
  /** The disk has refused the epoch at least once. */
  hasFailed = false

  constructor(journal: Iterable<StoreWrite>) {
    let last = 0
    let salt = 0
    for (const entry of journal)
      if (entry.key === key) last = Number(entry.value)
      else if (entry.key === saltKey) salt = Number(entry.value)
    this.value = last + 1
    this.salt = salt
  }

  get isDurable(): boolean {
    return this.#held === undefined
  }

  get deadline(): Millis | undefined {
    return this.#retryAt
  }

  /** Takes an event while the epoch is not durable. Returns the held events once it is. */
  hold(event: Event, nextId: () => EffectId, now: Millis, out: EffectSink): readonly Event[] {
    const held = this.#held ?? []
    if (event.type === 'persisted' && event.id === this.#id) {
      this.#held = undefined
      this.#retryAt = undefined
      if (this.hasFailed) out.push({ type: 'notify', notification: { type: 'storage-recovered' } })
      return held
    }
    if (event.type === 'effect-failed' && event.id === this.#id) {
      this.#id = undefined
      this.#retryAt = now + retryMs
      if (!this.hasFailed)
        out.push({ type: 'notify', notification: { type: 'storage-failed', code: event.code } })
      this.hasFailed = true
      this.#held = held.filter((each) => outlastsFailure(each, out))
    } else if (event.type !== 'tick' && (!this.hasFailed || outlastsFailure(event, out))) {
      if (held.length < limits.heldEvents) held.push(event)
    }
    const isFirst = this.#id === undefined && this.#retryAt === undefined
    if (isFirst || (this.#retryAt !== undefined && now >= this.#retryAt)) {
      this.#retryAt = undefined
      this.#id = nextId()
      out.push({ type: 'persist', id: this.#id, writes: [epochWrite(this.value)] })
    }
    return []
  }
}

/** The wait may be long, so only what nobody would repeat is held. Answers the event if it is a request. */
function outlastsFailure(event: Event, out: EffectSink): boolean {
  if (event.type !== 'request-received') return !repeated.includes(event.type)
  const detail = 'the disk of this node refuses writes; nothing was changed, ask another node'
  const reply = { ok: false, problem: { code: 'storage-failed', detail } } as const
  out.push({ type: 'reply', request: event.request, reply })
  return false
}
