/**
 * Finds out whether this node started from an old copy of its disk, such as a restored VM snapshot.
 *
 * According to the disk, the agent was off from its last entry until this start. The disk is old if another node has a
 * record that this node wrote in that time, or has seen another start with the same epoch.
 */

import type { ClusterTime } from '../base/cluster-time.ts'
import type { Config } from '../base/config.ts'
import { type MemberId, type Millis, millisOf, type Stamp, stampAt } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { boolean, check, type Infer, list, natural, object, optional } from '../base/schema.ts'
import { SparseMap, SparseSet } from '../base/sparse.ts'
import type { EffectSink, StoreWrite } from '../contract/effect.ts'
import { isByQuorum } from '../records/by-quorum.ts'
import { kinds, ownerOf } from '../records/kinds.ts'
import type { RecentWrites } from './conflicts/recent-writes.ts'
import type { CausalContext } from './context/causal-context.ts'
import { readsContext } from './context/support.ts'
import { type DiskAsk, type Downtime, downtimeSchema } from './message.ts'
import type { RecordStorage } from './record-storage.ts'
import type { RecordWriter } from './record-writer.ts'
import { firstThatFit } from './store/message-room.ts'
import type { ReplicaRecord } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'

/**
 * - `unconfirmed`: the node has not compared its records with a peer since it started.
 * - `behind`: the disk is known to be old, and the node has not caught up yet.
 */
export type DiskState = 'unconfirmed' | 'behind' | 'current'

const key = 'self/disk'
/** Releases before 0.3.0 keep these notes. The first also has a `seenAt`. */
const earlierKeys = ['self/outages', 'self/off-times']
const noteSchema = object(
  {
    /** The last time at which the agent is known to have run. */
    seenAt: natural,
    /** Those that no peer has checked yet. */
    downtimes: optional(list(downtimeSchema, limits.downtimes)),
    isBehind: optional(boolean()),
  },
  { keepUnknown: true },
)
type Note = Infer<typeof noteSchema>

/** One note every 45 minutes by default. */
const notesPerTombstoneLife = 32

export interface DiskCheckInit {
  readonly self: MemberId
  readonly epoch: number
  readonly config: Config
  readonly time: ClusterTime
  readonly map: RecordMap
  readonly context: CausalContext
  readonly writer: RecordWriter
  readonly storage: RecordStorage
  readonly recent: RecentWrites
}

/** The note for a journal that has lost entries. `hasPeers`: other nodes can bring them back. */
export function noteAfterLoss(
  journal: readonly StoreWrite[],
  now: Millis,
  hasPeers: boolean,
): StoreWrite {
  const found = noteIn(journal, key) ?? noteIn(journal, earlierKeys[0]!)
  return { key, value: { seenAt: Math.min(found?.seenAt ?? now, now), isBehind: hasPeers } }
}

export class DiskCheck {
  state: DiskState = 'unconfirmed'
  /** It stays true until the agent restarts. */
  wasRolledBack = false
  /** The last time that an earlier life of the agent knew. Undefined in its first life. */
  lastLifeEndedAt: Millis | undefined
  readonly #init: DiskCheckInit
  /** No record on the disk was later at the start. */
  #lastStamp: Stamp = Infinity
  #startedAt: Stamp | undefined
  #earlierDowntimes: readonly Downtime[] = []
  #hasEarlierNotes = false
  #isNoted = false
  #noteAt: Millis | undefined
  readonly #asked = new SparseSet<MemberId>()
  /** The last start of each member that has asked. */
  readonly #starts = new SparseMap<MemberId, Pick<DiskAsk, 'epoch' | 'startedAt'>>()

  constructor(init: DiskCheckInit) {
    this.#init = init
  }

  /** The writer must already have seen the records of the journal. */
  replay(journal: Iterable<StoreWrite>): void {
    const earlier = noteIn(journal, earlierKeys[0]!)
    const note = earlier ?? noteIn(journal, key)
    if (note === undefined) return
    this.#lastStamp = Math.max(stampAt(note.seenAt), this.#init.writer.lastStamp)
    this.lastLifeEndedAt = millisOf(this.#lastStamp)
    this.#earlierDowntimes = note.downtimes ?? []
    if (note.isBehind) this.state = 'behind'
    this.wasRolledBack = this.state === 'behind'
    this.#hasEarlierNotes = earlier !== undefined
    if (earlier !== undefined) this.#init.context.markUnproven(this.#lastStamp)
  }

  /** The time is known now. */
  start(now: Millis): void {
    this.#startedAt = this.#startOf(now)
    this.#noteAt = now
  }

  deadline(): Millis | undefined {
    return this.#noteAt
  }

  writeNote(now: Millis): void {
    const { config, time, storage } = this.#init
    this.#noteAt = now + Math.max(1, Math.floor(config.tombstoneTtlMs / notesPerTombstoneLife))
    this.#putNote(time.at(now), this.#startOf(now))
    // After a downgrade, an outdated note would look like a long outage, and that release would drop records.
    if (this.#hasEarlierNotes) for (const key of earlierKeys) storage.putNote({ key, value: null })
    this.#hasEarlierNotes = false
  }

  /** The first record of this life hides the downtime from the next one. So it is noted even if the time is unknown. */
  beforeFlush(): void {
    if (this.#isNoted || this.#startedAt !== undefined) return
    const { firstStamp } = this.#init.writer
    if (firstStamp !== undefined && this.lastLifeEndedAt !== undefined)
      this.#putNote(this.lastLifeEndedAt, firstStamp)
  }

  #putNote(seenAt: Millis, startedAt: Stamp): void {
    const downtimes = this.state === 'unconfirmed' ? this.#downtimes(startedAt) : []
    const isBehind = this.state === 'behind'
    this.#init.storage.putNote({ key, value: { seenAt, downtimes, isBehind } })
    this.#isNoted = true
  }

  /** Whether an earlier life has ended before a peer checked its disk. */
  get followsUncheckedLife(): boolean {
    return this.#earlierDowntimes.length > 0
  }

  /** Must come first on a new link, because this node's new records replace the evidence. */
  ask(to: MemberId, now: Millis, out: EffectSink): void {
    const { epoch, map } = this.#init
    if (this.lastLifeEndedAt === undefined || this.#asked.size >= limits.diskChecks) return
    if (this.#asked.has(to) || !readsContext(map, to)) return
    this.#asked.add(to)
    const startedAt = this.#startOf(now)
    const downtimes = this.#downtimes(startedAt)
    const message: DiskAsk = { type: 'disk-ask', epoch, startedAt, downtimes }
    out.push({ type: 'send', to, message })
  }

  /** Answers only if there is evidence. */
  onAsk(from: MemberId, { epoch, startedAt, downtimes }: DiskAsk, out: EffectSink): void {
    const { map } = this.#init
    const last = this.#starts.get(from)
    const isEpochReused = last !== undefined && last.epoch >= epoch && last.startedAt < startedAt
    this.#starts.delete(from)
    this.#starts.set(from, { epoch, startedAt })
    if (this.#starts.size > limits.startsRemembered)
      this.#starts.delete(this.#starts.keys().next().value!)
    const volumes = map.keys(kinds.volume.key(from, '')).map((key) => map.get(key)!.versions[0]!)
    const lost = [...volumes, ...map.statusOf(from)].filter(({ stamp }) => isIn(downtimes, stamp))
    if (lost.length === 0 && !isEpochReused) return
    const records = firstThatFit(lost, limits.syncBytes)
    out.push({ type: 'send', to: from, message: { type: 'disk-answer', isEpochReused, records } })
  }

  /** Whether a record of this node, which another node has sent, is the first sign of an old disk. */
  isEvidence(record: ReplicaRecord): boolean {
    const { writer, context } = this.#init
    if (this.wasRolledBack || mayBeQuorumWrite(record)) return false
    const isUnknown = record.stamp > this.#lastStamp || isIn(this.#earlierDowntimes, record.stamp)
    return isUnknown && !writer.hasWritten(record) && !context.has(record)
  }

  onRolledBack(now: Millis): void {
    if (this.wasRolledBack) return
    this.wasRolledBack = true
    this.#enter('behind', now)
    // The node may have replaced those writes itself, and would report them as lost.
    const { recent, writer } = this.#init
    recent.forgetWhere((write) => !writer.hasWritten(write))
  }

  /** The replica has held the same records as a peer, or has completed a comparison. */
  onCompared(now: Millis): void {
    if (this.state === 'behind') this.#enter('current', now)
    else this.state = 'current'
  }

  #enter(state: DiskState, now: Millis): void {
    this.state = state
    if (this.#noteAt !== undefined) this.#noteAt = now
  }

  #startOf(now: Millis): Stamp {
    const { writer, time } = this.#init
    return this.#startedAt ?? writer.firstStamp ?? stampAt(time.at(now))
  }

  /** The longest ones, if there are too many. */
  #downtimes(startedAt: Stamp): Downtime[] {
    const last = { from: this.#lastStamp, to: startedAt }
    return [...this.#earlierDowntimes, ...(last.from < last.to ? [last] : [])]
      .sort((a, b) => b.to - b.from - (a.to - a.from))
      .slice(0, limits.downtimes)
  }
}

function noteIn(journal: Iterable<StoreWrite>, key: string): Note | undefined {
  for (const entry of journal) {
    const read = entry.key === key ? check(noteSchema, entry.value) : undefined
    if (read?.ok) return read.value
  }
  return undefined
}

function isIn(downtimes: readonly Downtime[], stamp: Stamp): boolean {
  return downtimes.some(({ from, to }) => from < stamp && stamp < to)
}

/** The voters store a quorum write before its author does, so a crash is enough to lose the author's copy. */
function mayBeQuorumWrite({ key, body }: ReplicaRecord): boolean {
  if (ownerOf(key) !== undefined) return false
  return body === null || isByQuorum(body)
}
