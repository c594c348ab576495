/** Tells a member that it holds obsolete writes, so that it drops them. */
import type { MemberId, Millis, Stamp } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { EffectSink } from '../../contract/effect.ts'
import { isNodeStatus, ownerOf } from '../../records/kinds.ts'
import type { Superseded } from '../message.ts'
import type { RecordWriter } from '../record-writer.ts'
import { MessageRoom } from '../store/message-room.ts'
import { type Dot, dotOf, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { type CausalContext, statusPartOf } from './causal-context.ts'
import { readsContext } from './support.ts'

export interface NoticesInit {
  readonly self: MemberId
  readonly map: RecordMap
  readonly context: CausalContext
  readonly writer: RecordWriter
}

export class Notices {
  readonly #init: NoticesInit
  readonly #queued = new SparseMap<MemberId, Superseded['writes']>()
  #dueAt: Millis | undefined

  constructor(init: NoticesInit) {
    this.#init = init
  }

  deadline(): Millis | undefined {
    return this.#dueAt
  }

  add(to: MemberId, key: string, { author, counter }: Dot, now: Millis): void {
    const { self, map, context } = this.#init
    const writes = this.#queued.get(to) ?? []
    if (to === self || writes.length >= limits.recordsPerMessage || !readsContext(map, to)) return
    const retirement = isNodeStatus(key) && {
      retiredBefore: context.retiredBefore(author, statusPartOf(key)),
    }
    writes.push({ key, author, counter, ...retirement })
    this.#queued.set(to, writes)
    this.#dueAt = now
  }

  /** An earlier release reads no notices. An expired tombstone just after the record has the same effect there. */
  tombstonesFor(to: MemberId, record: ReplicaRecord, expiredUpTo: Stamp): ReplicaRecord[] {
    const { map, context, writer } = this.#init
    const { key } = record
    const stamp = record.stamp + 1
    if (readsContext(map, to) || ownerOf(key) !== undefined) return []
    if (record.body === null || stamp > expiredUpTo) return []
    const held = map.get(key)?.versions ?? []
    if (held.some((each) => each.stamp <= stamp)) return []
    const tombstone = writer.writeAt(stamp, { key, body: null, replaces: dotOf(record) })
    context.add(tombstone)
    return [tombstone]
  }

  /** A notice brings the current value of each key, so that the receiver never lacks both. */
  send(out: EffectSink): void {
    for (const [to, queued] of this.#queued) {
      const room = new MessageRoom(limits.syncBytes)
      const current = new Map<string, ReplicaRecord>()
      const writes = queued.filter(({ key }) => {
        const newest = this.#init.map.get(key)?.versions[0]
        if (newest === undefined || current.has(key)) return true
        if (room.take(newest)) current.set(key, newest)
        return current.has(key)
      })
      const records = [...current.values()]
      out.push({ type: 'send', to, message: { type: 'superseded', writes, records } })
    }
    this.#queued.clear()
    this.#dueAt = undefined
  }
}
