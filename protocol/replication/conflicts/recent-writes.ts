/**
 * Watches the last client write of each key that this member has acknowledged, and finds those that lose. The state is
 * in the journal as `recent-write/<key>`. It goes to the disk in the same batch as the write itself.
 */
import { Deadlines } from '../../base/deadline.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { check } from '../../base/schema.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Value } from '../../base/value.ts'
import type { StoreWrite } from '../../contract/effect.ts'
import { isByQuorum } from '../../records/by-quorum.ts'
import type { ConflictBody, ConflictWrite } from '../../records/conflict.ts'
import type { RecordStorage } from '../record-storage.ts'
import { isSameDot, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import {
  afterWrite,
  hasReplaced,
  hasSkipped,
  isOlder,
  isWrite,
  mayHaveSkipped,
  type RecentWrite,
  recentWriteSchema,
} from './recent-write.ts'
import { dependentsOf, subjectOf } from './subject.ts'
import { deletionOfParent, type JudgedWrite, verdictOf } from './verdict.ts'

const prefix = 'recent-write/'

/** Records arrive in any order, so a write is judged this long after a newer one has arrived. */
export const judgeAfterMs: Millis = 1000

export interface RecentWritesInit {
  readonly self: MemberId
  readonly map: RecordMap
  readonly storage: RecordStorage
}

interface Watched extends JudgedWrite {
  readonly isDurable: boolean
}

export class RecentWrites {
  readonly #init: RecentWritesInit
  /** In the order of the writes. */
  readonly #watched = new SparseMap<string, Watched>()
  readonly #due = new Deadlines()
  /** Conflicts that were found and are not written yet. */
  readonly #found: ConflictBody[] = []
  #pausedUntil: Millis = 0

  constructor(init: RecentWritesInit) {
    this.#init = init
  }

  /** The map must already have the records of the journal. */
  replay(journal: Iterable<StoreWrite>): void {
    const states: { key: string; state: RecentWrite }[] = []
    for (const { key, value } of journal) {
      if (!key.startsWith(prefix)) continue
      const read = check(recentWriteSchema, value)
      if (read.ok) states.push({ key: key.slice(prefix.length), state: read.value })
    }
    for (const { key, state } of states.sort((a, b) => a.state.write.stamp - b.state.write.stamp)) {
      const body = this.#versions(key).find((each) => isWrite(state, each))?.body
      this.#watched.set(key, { state, body, isDurable: true })
    }
  }

  /** Judges the writes that were overtaken shortly before the last stop. */
  start(now: Millis): void {
    for (const [key, { state }] of this.#watched)
      if (state.isOpen && this.#isOvertaken(key, state)) this.#due.set(key, now + judgeAfterMs)
  }

  /** A client's write is on its way to the disk. */
  onProposed(record: ReplicaRecord): void {
    const { key } = record
    if (subjectOf(key) === undefined) return
    if (this.#watched.has(key)) this.#judge(key)
    const before = this.#watched.get(key)?.state
    const state = afterWrite(before, record, this.#versions(key))
    this.#watched.delete(key)
    this.#store(key, { state, body: record.body, isDurable: false })
    if (this.#watched.size > limits.recentWrites) this.#forget(this.#watched.keys().next().value!)
  }

  /** The write is on the disk. A newer one may have arrived meanwhile. */
  onDurable(record: ReplicaRecord, now: Millis): void {
    const { key } = record
    const watched = this.#watched.get(key)
    if (watched === undefined || !isSameDot(watched.state.write, record)) return
    this.#watched.set(key, { ...watched, isDurable: true })
    if (watched.state.isOpen && this.#isOvertaken(key, watched.state))
      this.#due.setEarliest(key, now + judgeAfterMs)
  }

  /** The write has failed, or another replica has proof that it was superseded. */
  unwatch(record: ReplicaRecord): void {
    const write = this.#watched.get(record.key)?.state.write
    if (write !== undefined && isSameDot(write, record)) this.#forget(record.key)
  }

  /** Is called before any record joins the map. */
  onApplying(record: ReplicaRecord, isAutomatic: boolean, now: Millis): void {
    for (const key of dependentsOf(record))
      if (this.#watched.get(key)?.state.isOpen) this.#due.setEarliest(key, now + judgeAfterMs)
    const watched = this.#watched.get(record.key)
    if (!isAutomatic && this.#isNewOwnWrite(record, watched)) {
      this.onProposed(record)
      this.onDurable(record, now)
    } else if (watched?.state.isOpen) this.#follow(watched, record, now)
  }

  /** Nothing of a key stays on the disk after its tombstone. */
  onRemoved(key: string): void {
    if (this.#watched.get(key)?.isDurable && this.#versions(key).length === 0) this.#forget(key)
  }

  forgetWhere(isOutdated: (write: ConflictWrite) => boolean): void {
    for (const [key, { state }] of [...this.#watched])
      if (isOutdated(state.write)) this.#forget(key)
  }

  /**
   * Whether this member knows that the write of another member has lost. An author reports only its last write, and a
   * member that has replaced that still remembers it and withdraws the report. So a dropped span is enough then.
   * Among quorum writes it is not: they never skip each other, and an old disk can prevent the withdrawal.
   */
  hasSkipped({ key, loser: write, body }: ConflictBody, reporter: MemberId): boolean {
    const state = this.#watched.get(key)?.state
    if (state === undefined || write.author === this.#init.self) return false
    if (hasSkipped(state, write)) return true
    const values = [body as Value, ...this.#versions(key).map((each) => each.body)].filter(Boolean)
    if (values.length > 0 && values.every(isByQuorum)) return false
    return reporter === write.author && mayHaveSkipped(state, write)
  }

  /** Whether a client of this member has seen the write and replaced it. */
  hasReplaced(key: string, write: ConflictWrite): boolean {
    const state = this.#watched.get(key)?.state
    return state !== undefined && hasReplaced(state, write)
  }

  /** Queues a conflict for `takeConflicts`. */
  report(conflict: ConflictBody): void {
    if (this.#found.length < limits.recentWrites) this.#found.push(conflict)
  }

  deadline(): Millis | undefined {
    const next = this.#found.length > 0 ? 0 : this.#due.next()
    return next === undefined ? undefined : Math.max(next, this.#pausedUntil)
  }

  pauseUntil(until: Millis): void {
    this.#pausedUntil = until
  }

  /** Returns the conflicts to write now. After a full round the others wait, so that all members see each one. */
  takeConflicts(now: Millis): ConflictBody[] {
    if (now < this.#pausedUntil) return []
    while (this.#found.length < limits.conflictsPerRound) {
      const key = this.#due.takeDue(now)
      if (key === undefined) break
      this.#judge(key)
    }
    const taken = this.#found.splice(0, limits.conflictsPerRound)
    this.#pausedUntil = taken.length === limits.conflictsPerRound ? now + judgeAfterMs : now
    return taken
  }

  /** A write that was decided among several members arrives like the record of another member. */
  #isNewOwnWrite(record: ReplicaRecord, watched: Watched | undefined): boolean {
    if (record.author !== this.#init.self) return false
    if (watched !== undefined && record.counter <= watched.state.write.counter) return false
    const [newest] = this.#versions(record.key)
    return newest === undefined || isOlder(newest, record)
  }

  #follow(watched: Watched, record: ReplicaRecord, now: Millis): void {
    const { key, author, counter, stamp, replaces } = record
    const { state } = watched
    if (!isOlder(state.write, record)) return
    if (!isWrite(state, replaces)) return this.#due.setEarliest(key, now + judgeAfterMs)
    const replaced = isSameDot(state.write, replaces!) ? state.write : state.rewording!
    if (record.body === null || stamp !== replaced.stamp + 1) return this.#close(key, state)
    if (state.rewording !== undefined && isOlder(record, state.rewording)) return
    this.#store(key, { ...watched, state: { ...state, rewording: { author, counter, stamp } } })
  }

  #judge(key: string): void {
    const watched = this.#watched.get(key)
    this.#due.clear(key)
    if (watched === undefined || !watched.state.isOpen || !watched.isDurable) return
    const { state } = watched
    const { fate, conflict } = verdictOf(key, watched, this.#init.map)
    if (fate === 'current') return
    // A run that has lost says nothing about the winner's chain.
    this.#close(key, fate === 'lost' ? { ...state, spans: state.spans.slice(0, -1) } : state)
    if (conflict !== undefined) this.report(conflict)
  }

  #isOvertaken(key: string, state: RecentWrite): boolean {
    const [newest] = this.#versions(key)
    if (newest !== undefined && isOlder(state.write, newest) && !isWrite(state, newest)) return true
    return deletionOfParent(key, this.#init.map) !== undefined
  }

  #close(key: string, state: RecentWrite): void {
    this.#due.clear(key)
    this.#store(key, { state: { ...state, isOpen: false }, body: undefined, isDurable: true })
  }

  #store(key: string, watched: Watched): void {
    this.#watched.set(key, watched)
    this.#init.storage.putNote({ key: prefix + key, value: watched.state as Value }, true)
  }

  #forget(key: string): void {
    this.#watched.delete(key)
    this.#due.clear(key)
    this.#init.storage.putNote({ key: prefix + key, value: null })
  }

  #versions(key: string): readonly ReplicaRecord[] {
    return this.#init.map.get(key)?.versions ?? []
  }
}
