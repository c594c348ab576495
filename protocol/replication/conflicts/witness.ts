/**
 * Finds the lost writes of members that are gone. A write is watched only after a record has overtaken it here without
 * naming it, so writes that arrive in order need no state.
 */
import { Deadlines } from '../../base/deadline.ts'
import { hashText } from '../../base/hash.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import { limits } from '../../base/limits.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { ConflictBody } from '../../records/conflict.ts'
import { kinds } from '../../records/kinds.ts'
import { type Dot, dotName, isSameDot, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { afterWrite, isOlder } from './recent-write.ts'
import { judgeAfterMs } from './recent-writes.ts'
import { dependentsOf, isSideEffect, subjectOf } from './subject.ts'
import { deletionOfParent, type JudgedWrite, verdictOf } from './verdict.ts'

/** An author that is still present after this time has reported its write by itself. */
const authorGraceMs: Millis = 60_000

export interface WitnessInit {
  readonly self: MemberId
  readonly map: RecordMap
  readonly members: { isPresent(member: MemberId): boolean; presentCount(): number }
}

interface Overtaken extends JudgedWrite {
  readonly key: string
  readonly graceEndsAt: Millis
}

type Link = Pick<ReplicaRecord, 'author' | 'counter' | 'stamp' | 'replaces'>

export class Witness {
  readonly #init: WitnessInit
  /** By the name of the write's dot. */
  readonly #overtaken = new SparseMap<string, Overtaken>()
  /** The write for which a rewording stands. A confidential key keeps no earlier version that could tell. */
  #originals: WeakMap<ReplicaRecord, Link> | undefined
  readonly #due = new Deadlines()

  constructor(init: WitnessInit) {
    this.#init = init
  }

  /** Is called before any record joins the map. */
  onApplying(record: ReplicaRecord, now: Millis): void {
    const { self, map } = this.#init
    if (record.replaces !== null && this.#overtaken.size > 0) this.#forget(dotName(record.replaces))
    const [newest] = this.#versions(record.key)
    const isInOrder = newest === undefined || replaces(record, newest)
    if (isInOrder && newest?.stamp === record.stamp - 1 && record.body !== null)
      this.#noteRewording(record, newest)
    if (record.author === self) return
    for (const key of dependentsOf(record)) this.#watch(this.#versions(key)[0], now)
    if (deletionOfParent(record.key, map)?.author === self) this.#watch(record, now)
    if (isInOrder || newest.author === record.author) return
    if (isOlder(newest, record)) this.#watch(newest, now)
    // Only the winner's author watches a late arrival. Otherwise each new member would report old conflicts again.
    else if (newest.author === self) this.#watch(record, now)
  }

  /** Another replica has proof that the write was superseded. */
  unwatch(write: Dot): void {
    this.#forget(dotName(write))
  }

  deadline(): Millis | undefined {
    return this.#due.next()
  }

  takeConflicts(now: Millis): ConflictBody[] {
    const { map, members } = this.#init
    const found: ConflictBody[] = []
    for (const name of this.#due.due(now)) {
      const overtaken = this.#overtaken.get(name)!
      const { conflict } = verdictOf(overtaken.key, overtaken, map)
      const isPresent = members.isPresent(overtaken.state.write.author)
      if (conflict !== undefined && isPresent && now < overtaken.graceEndsAt) {
        this.#due.set(name, now + authorGraceMs)
        continue
      }
      this.#forget(name)
      if (conflict === undefined || isPresent) continue
      found.push(conflict)
    }
    return found
  }

  #noteRewording(record: ReplicaRecord, reworded: ReplicaRecord): void {
    this.#originals ??= new WeakMap()
    const { author, counter, stamp, replaces } = this.#originals.get(reworded) ?? reworded
    this.#originals.set(record, { author, counter, stamp, replaces })
  }

  #watch(held: ReplicaRecord | undefined, now: Millis): void {
    if (held === undefined) return
    const { self, members } = this.#init
    const record = { ...held, ...this.#originals?.get(held) }
    if (record.author === self) return
    const { key, body } = record
    if (subjectOf(key) === undefined || isSideEffect(record)) return
    const versions = this.#versions(key)
    if (this.#overtaken.size >= limits.recentWrites) return
    if (versions.some((each) => replaces(each, held))) return
    const replaced = versions.find((each) => replaces(record, each))
    if (mayBeCleanup(record, replaced)) return
    const older = versions.filter((each) => isOlder(each, record))
    const name = dotName(held)
    const { author, counter, stamp } = held
    this.#overtaken.set(name, {
      key,
      body,
      state: {
        ...afterWrite(undefined, record, older),
        rewording: { author, counter, stamp },
      },
      graceEndsAt: now + authorGraceMs,
    })
    // Witnesses take turns, so that most of them see the report of the first.
    const turnMs =
      (hashText(self + name) >>> 0) % (judgeAfterMs * Math.max(1, members.presentCount()))
    this.#due.set(name, now + 2 * judgeAfterMs + turnMs)
  }

  #forget(name: string): void {
    this.#overtaken.delete(name)
    this.#due.clear(name)
  }

  #versions(key: string): readonly ReplicaRecord[] {
    return this.#init.map.get(key)?.versions ?? []
  }
}

function replaces(record: ReplicaRecord, other: Dot): boolean {
  return record.replaces !== null && isSameDot(record.replaces, other)
}

/** Agents delete finished batch jobs by themselves. Only the author can tell that from a client's deletion. */
function mayBeCleanup({ key, body }: ReplicaRecord, replaced: ReplicaRecord | undefined): boolean {
  if (body !== null || !kinds.spec.isKindOf(key)) return false
  return (kinds.spec.read(replaced?.body ?? null)?.spec.type ?? 'batch') === 'batch'
}
