/**
 * One comparison with another replica, on the side that leads it. All state of the walk down the two trees is here;
 * the other side only answers. One question is under way at a time, and each is bounded, so the asking side sets the
 * pace in both directions: it asks for what it lacks, and sends what the other lacks along with its next question.
 */
import { invariant } from '../../base/invariant.ts'
import { limits } from '../../base/limits.ts'
import type { Nodes, SyncAnswer, SyncAsk } from '../message.ts'
import { firstThatFit } from '../store/message-room.ts'
import { packNames } from '../store/packed-hashes.ts'
import type { ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { describeBranches, study } from './comparison.ts'
import { fromNodes, handOver, type Selection, type Start, toNodes } from './selection.ts'

export class Session {
  readonly #map: RecordMap
  /** Paths to look into. The last one is next, so that few are open at a time. */
  #open: string[] = []
  #wanted: Selection[] = []
  #wantedFrom: Start
  #missing: Selection[] = []
  #missingFrom: Start
  /** See `Received.handBack`. */
  readonly #handBack: ReplicaRecord[] = []
  /** Recent entries, which are compared first and may save the walk. Undefined once they are told. */
  #recent: Nodes | undefined
  #hasWalked = false
  #asks = 0
  #wantedAsked = 0
  /** The question under way, which may have to be asked again. */
  ask: SyncAsk | undefined
  attempts = 0
  /** Whether it has moved a record that gossip should have brought before. */
  isUseful = false
  /** The other side was established before the first question, and we have refused none of its records. */
  endsJoining = false

  /** `recent`: the entries that we learned since the two last had the same root, or undefined if that is not known. */
  constructor(map: RecordMap, recent: Nodes | undefined) {
    this.#map = map
    this.#recent = recent
    if (recent === undefined) this.#walk()
  }

  /** The next question. Undefined when there is nothing left to ask or to hand over. */
  next(id: number): SyncAsk | undefined {
    invariant(this.ask === undefined, 'a replica was asked again before its last answer was read')
    if (!this.#isAnythingLeft()) {
      if (this.#hasWalked) return undefined
      this.#walk()
    }
    this.#asks += 1
    if (this.#asks > limits.syncAsks) return undefined
    const recent = this.#recent
    const paths = this.#open.splice(-limits.syncBranches)
    const wanted = this.#wanted.slice(0, limits.syncWanted)
    const records = this.#takeMissing()
    this.#recent = undefined
    this.#wantedAsked = wanted.length
    this.attempts = 0
    this.ask = {
      type: 'sync-ask',
      id,
      root: packNames([this.#map.tree.root()]),
      ...(recent && { recent }),
      ...(paths.length > 0 && { branches: describeBranches(this.#map, paths) }),
      ...(wanted.length > 0 && { wanted: toNodes(wanted) }),
      ...(this.#wantedFrom && { resumeAt: this.#wantedFrom }),
      ...(records.length > 0 && { records }),
    }
    return this.ask
  }

  /** Sends these records with the next question. */
  handOverToo(records: readonly ReplicaRecord[]): void {
    this.#handBack.push(...records)
  }

  /** Learns from the answer to the question under way. The records in it have been taken in before. */
  take(answer: SyncAnswer): void {
    this.#goOnAfter(answer)
    const asked = new Set(this.ask?.branches?.paths)
    this.ask = undefined
    const { open, wanted, missing } = study(this.#map, asked, answer)
    this.#open.push(...open)
    this.#wanted.push(...wanted)
    this.#missing.push(...missing, ...fromNodes(answer.wanted))
  }

  /** As many of the records that the other side lacks as one message may carry. */
  #takeMissing(): ReplicaRecord[] {
    const { records, next } = handOver(this.#map, this.#missing, this.#missingFrom)
    this.#missing = next === undefined ? [] : this.#missing.slice(next.index)
    this.#missingFrom = next
    return [...firstThatFit(this.#handBack.splice(0), limits.handBackBytes), ...records].slice(
      0,
      limits.recordsPerMessage,
    )
  }

  /**
   * An answer that brings nothing of what was wanted counts as complete, or a broken replica would be asked for ever.
   */
  #goOnAfter({ resumeAt, records }: SyncAnswer): void {
    const isProgress =
      resumeAt !== undefined && resumeAt.index < this.#wantedAsked && records !== undefined
    this.#wanted = this.#wanted.slice(isProgress ? resumeAt.index : this.#wantedAsked)
    this.#wantedFrom = isProgress ? { key: resumeAt.key, version: resumeAt.version } : undefined
  }

  #isAnythingLeft(): boolean {
    const lists = [this.#open, this.#wanted, this.#missing, this.#handBack]
    return lists.some((list) => list.length > 0) || this.#recent !== undefined
  }

  #walk(): void {
    this.#hasWalked = true
    this.#open.push('')
  }
}
