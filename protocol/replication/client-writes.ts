/**
 * Writes of this member's clients, from the command to the acknowledgement. Until a write is on the disk here it exists
 * for nobody; but the next write of the same key already names it as the one that it replaces. Then it is visible, goes
 * into gossip, and is copied to other members until it has as many copies as its client wants.
 */
import type { Config } from '../base/config.ts'
import type { MemberId, Millis, RequestId } from '../base/id.ts'
import { invariant } from '../base/invariant.ts'
import { limits } from '../base/limits.ts'
import { SparseMap } from '../base/sparse.ts'
import type { Value } from '../base/value.ts'
import type { EffectSink } from '../contract/effect.ts'
import { kindOf, kinds, ownerOf } from '../records/kinds.ts'
import type { WriteClass } from '../records/write-class.ts'
import type { RecentWrites } from './conflicts/recent-writes.ts'
import type { GossipQueue } from './gossip-queue.ts'
import type { RecordApplier } from './record-applier.ts'
import type { RecordStorage } from './record-storage.ts'
import type { RecordWriter } from './record-writer.ts'
import { type Dot, dotOf, type ReplicaRecord } from './store/record.ts'
import type { RecordMap } from './store/record-map.ts'
import { type Full, weightOfWrites } from './store/room.ts'
import type { Tombstones } from './tombstones.ts'
import { type Proposal, type Settled, WriteConcern } from './write-concern.ts'

export interface ProposedWrite {
  readonly key: string
  readonly body: Value
  /**
   * The write says the same as the record that it replaces, and loses to whatever others have written since that one.
   */
  readonly isRewording?: true
}

interface Refused {
  readonly refused: 'storage-failed' | 'overloaded' | Full
}

export type Proposed = { readonly versions: readonly Dot[] } | Refused

export type Drafted = { readonly records: readonly ReplicaRecord[] } | Refused

export interface ClientWritesInit {
  readonly self: MemberId
  readonly config: Config
  readonly peers: () => readonly MemberId[]
  readonly isIsolated: () => boolean
  readonly map: RecordMap
  readonly writer: RecordWriter
  readonly storage: RecordStorage
  readonly tombstones: Tombstones
  readonly applier: RecordApplier
  readonly gossip: GossipQueue
  readonly recent: RecentWrites
}

const rewordings = new WeakSet<ReplicaRecord>()

/** People need these to get out of a full cluster. */
const controls: ReadonlySet<unknown> = new Set([
  kinds.drain,
  kinds.count,
  kinds.pause,
  kinds.promotion,
  kinds.cancellation,
  kinds.volumeDeletion,
  kinds.accessToken,
  kinds.joinToken,
  kinds.admission,
  kinds.certificate,
  kinds.rotation,
])

const ofFrameworks = kinds.document.key('mesos:')
const ofReports = kinds.document.key('mesos:report:')

/** A Mesos framework must still hear of the tasks that it has, and be able to end them. */
function tracksTasks(key: string, map: RecordMap): boolean {
  return key.startsWith(ofReports) || (key.startsWith(ofFrameworks) && map.get(key) !== undefined)
}

function classOf(writes: readonly ProposedWrite[], map: RecordMap): WriteClass {
  // A job that is submitted after its deletion deletes its count, too.
  if (writes.some(({ key, body }) => body === null && !kinds.count.isKindOf(key))) return 'deletion'
  // The edit of a job may change its count, too.
  if (writes.some(({ key }) => kinds.spec.isKindOf(key))) return 'value'
  if (writes.every(({ key }) => tracksTasks(key, map))) return 'control'
  return writes.some(({ key }) => controls.has(kindOf(key))) ? 'control' : 'value'
}

export class ClientWrites {
  readonly #init: ClientWritesInit
  readonly #concern: WriteConcern
  /** Proposals on their way to the disk, and the newest record that any of them has for each key. */
  #proposals = 0
  /** The weight of the records that are on their way to the disk. */
  #proposedWeight = 0
  readonly #proposed = new SparseMap<string, ReplicaRecord>()

  constructor(init: ClientWritesInit) {
    this.#init = init
    this.#concern = new WriteConcern(init.config, init.peers, init.isIsolated, init.gossip)
  }

  /** Begins a client's writes to shared keys, all or none. `takeSettled` says what becomes of them. */
  propose(
    request: RequestId,
    writes: readonly ProposedWrite[],
    copies: number | null,
    now: Millis,
  ): Proposed {
    const drafted = this.draft(writes, now)
    if ('refused' in drafted) return drafted
    const { records } = drafted
    for (const record of records) if (!rewordings.has(record)) this.#init.recent.onProposed(record)
    this.#proposals += 1
    this.#proposedWeight += weightOfWrites(records)
    for (const record of records) this.#proposed.set(record.key, record)
    this.#init.storage.putProposal({ request, records, copies })
    return { versions: records.map(dotOf) }
  }

  /** Makes the records of a client's writes. They are not stored, and exist for nobody yet. */
  draft(writes: readonly ProposedWrite[], now: Millis): Drafted {
    const { map, writer, storage } = this.#init
    if (storage.hasFailed) return { refused: 'storage-failed' }
    if (this.#isBusy) return { refused: 'overloaded' }
    const full = this.refusalOf(classOf(writes, map), weightOfWrites(writes))
    if (full !== undefined) return { refused: full }
    const records = writes.map(({ key, body, isRewording }) => {
      const isPeoples = kindOf(key)?.writer === 'people' || body === null
      invariant(
        isPeoples && ownerOf(key) === undefined,
        `a client's command wrote ${key}, which only members write`,
      )
      const replaced = this.#proposed.get(key) ?? map.get(key)?.versions[0]
      const replaces = replaced ? dotOf(replaced) : null
      const stamp = replaced && isRewording ? replaced.stamp + 1 : writer.stamp(now)
      const record = writer.writeAt(stamp, { key, body, replaces })
      if (isRewording) rewordings.add(record)
      return record
    })
    return { records }
  }

  /** See `Room.refusalOf`. This also counts the writes that are on their way to the disk. */
  refusalOf(kind: WriteClass, weight = 0): Full | undefined {
    const { self, map } = this.#init
    return map.room.refusalOf(self, kind, this.#proposedWeight + weight)
  }

  /** Whether a write of the key is on its way to the disk, so that nobody knows yet what the key will be. */
  isProposed(key: string): boolean {
    return this.#proposed.has(key)
  }

  /** Counts copies of what the keys hold already, as for a write. `takeSettled` says when there are enough. */
  confirm(
    request: RequestId,
    keys: readonly string[],
    copies: number | null,
    now: Millis,
    out: EffectSink,
  ): 'overloaded' | undefined {
    if (this.#isBusy) return 'overloaded'
    const { self, map, storage } = this.#init
    const records = keys.flatMap((key) => map.get(key)?.versions[0] ?? [])
    const isDurableHere = storage.awaitDurable(records, { to: self, id: request })
    this.#concern.gatherCopies({ request, records, copies }, now, isDurableHere)
    this.#concern.send(now, out)
    return undefined
  }

  takeSettled(): Settled[] {
    return this.#concern.takeSettled()
  }

  /** The proposal is on the disk: from now on its records exist. */
  onPersisted(proposal: Proposal, now: Millis): void {
    const { map, tombstones, applier, gossip } = this.#init
    this.#end(proposal)
    const applied: ReplicaRecord[] = []
    for (const record of proposal.records) {
      this.#init.recent.onDurable(record, now)
      if (map.covers(record, tombstones.expiredUpTo(now))) applier.discard(record)
      else {
        applier.apply(record, now, rewordings.has(record))
        applied.push(record)
      }
    }
    gossip.addWrite(applied, now)
    this.#concern.gatherCopies(proposal, now)
  }

  onPersistFailed(proposal: Proposal): void {
    this.#end(proposal)
    for (const record of proposal.records) this.#init.recent.unwatch(record)
    this.#concern.fail(proposal)
  }

  /** What `confirm` waited for is on the disk here. */
  onDurableHere(request: RequestId): void {
    this.#concern.onDurableHere(request)
  }

  onReplicated(from: MemberId, id: number, now: Millis, out: EffectSink): void {
    this.#concern.onReplicated(from, id, now)
    this.#concern.send(now, out)
  }

  onMembersChanged(now: Millis, out: EffectSink): void {
    this.#concern.onMembersChanged(now)
    this.#concern.send(now, out)
  }

  /** Asks other members for the copies that are wanted. */
  send(now: Millis, out: EffectSink): void {
    this.#concern.send(now, out)
  }

  deadline(): Millis | undefined {
    return this.#concern.deadline()
  }

  onDeadlines(now: Millis, out: EffectSink): void {
    this.#concern.onDeadlines(now)
    this.#concern.send(now, out)
  }

  #end({ request, records }: Proposal): void {
    invariant(this.#proposals > 0, `the disk answered request ${request}, which wrote nothing`)
    this.#proposals -= 1
    this.#proposedWeight -= weightOfWrites(records)
    for (const record of records)
      if (this.#proposed.get(record.key) === record) this.#proposed.delete(record.key)
  }

  get #isBusy(): boolean {
    return this.#proposals + this.#concern.pending >= limits.pendingWrites
  }
}
