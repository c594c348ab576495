/**
 * The host's side of shards. It writes each of its allocations as a sharded or a global record, moves them when that
 * changes, and keeps its list (records/kept.ts) equal to them.
 */
import { earlier, isDue } from '../base/deadline.ts'
import type { Millis } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { isSameContent, type Value } from '../base/value.ts'
import type { Placement } from '../placement/placement.ts'
import { keyOfPlaced } from '../placement/state/placed.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import type { AllocationBody } from '../records/allocation.ts'
import { type KeptBody, keptBody } from '../records/kept.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import { ListPace } from './list-pace.ts'

const moveIntervalMs = 1000

export interface OwnListInit {
  readonly replica: Replica
  readonly placement: Placement
  /** `wasSharded` decides where the job is gone. */
  isSharded(body: AllocationBody, wasSharded: boolean): boolean
  /** Others wait for a new list, even if it is the same. */
  isOwed(): boolean
}

export class OwnList {
  readonly pace: ListPace
  readonly #init: OwnListInit
  #widenAt: Millis | undefined
  #widenedAt: Millis = Number.NEGATIVE_INFINITY
  /** Holders may have records that this node's disk has lost. Any new list ends them. */
  #mustWrite: boolean

  constructor(init: OwnListInit) {
    this.#init = init
    this.pace = new ListPace(init.replica.self, () => init.placement.inventory.nodeCount)
    this.#mustWrite = init.replica.lastLifeEndedAt !== undefined
  }

  /** Undefined for a global record. That stays global until the next list, which removes it from the other nodes. */
  shardOf(key: string, body: AllocationBody): number | undefined {
    const held = this.#init.replica.get(key)
    if (held !== undefined && held.shard === undefined) return undefined
    return this.#init.isSharded(body, held !== undefined) ? keyOfJob(body.job) : undefined
  }

  onNodeChanged(now: Millis): void {
    if (this.#init.isOwed()) this.pace.setDue(now)
  }

  onPolicyChanged(now: Millis): void {
    this.#widenAt ??= Math.max(now, this.#widenedAt + moveIntervalMs)
    this.pace.onChanged(now)
  }

  deadline(): Millis | undefined {
    return earlier(this.pace.deadline, this.#widenAt)
  }

  /** Returns true if it may have written records. */
  settle(now: Millis): boolean {
    if (!isDue(this.deadline(), now)) return false
    if (isDue(this.#widenAt, now)) this.#widen(now)
    else if (this.pace.take(now)) this.#writeList(now)
    return true
  }

  /** Makes records global, at the pace of global placements. */
  #widen(now: Millis): void {
    const { replica, placement } = this.#init
    const moved = this.#records().filter((each) => isSharded(each) && !this.#belongsInShard(each))
    const most = Math.ceil(limits.startWindow / (2 * Math.max(1, placement.inventory.nodeCount)))
    const batch = this.#isInformed() ? moved.slice(0, most) : []
    for (const { key, body } of batch) replica.writeOwn(key, body, now)
    if (batch.length > 0) this.#widenedAt = now
    this.#widenAt = batch.length < moved.length ? now + moveIntervalMs : undefined
  }

  #writeList(now: Millis): void {
    const { replica } = this.#init
    if (!this.#isInformed()) return this.pace.onChanged(now)
    const moved = this.#records().filter((each) => !isSharded(each) && this.#belongsInShard(each))
    for (const record of moved)
      replica.writeOwn(record.key, record.body, now, true, keyOfJob(bodyOf(record).job))
    if (moved.length > 0) {
      // The list ends the global versions, so holders and subscribers get the new ones first.
      this.pace.setDue(now + moveIntervalMs)
      return
    }
    const keys = this.#records().map(({ key }) => key)
    if (keys.length > limits.keptKeys) return
    const body = keptBody(keys, (key) => replica.get(key))
    const key = kinds.kept.key(replica.self)
    const listed = kinds.kept.read(replica.value(key) ?? null)
    const isNeeded = this.#mustWrite || this.#init.isOwed()
    if (!isNeeded && isSameContent(versionsIn(listed), versionsIn(body))) return
    this.#mustWrite = false
    replica.writeOwn(key, body as unknown as Value, now, true)
  }

  /** A new stamp confirms a record, and a list ends all others. So both need a current disk and observed tasks. */
  #isInformed(): boolean {
    const { replica, placement } = this.#init
    const isCurrent = replica.disk === 'current' || replica.lastLifeEndedAt === undefined
    return isCurrent && !replica.storageFailed && placement.host.ownState().isSettled
  }

  #belongsInShard(record: ReplicaRecord): boolean {
    return this.#init.isSharded(bodyOf(record), isSharded(record))
  }

  #records(): ReplicaRecord[] {
    const { replica, placement } = this.#init
    return placement.inventory
      .allocationsOn(replica.self)
      .flatMap((placed) => replica.get(keyOfPlaced(placed)) ?? [])
  }
}

function versionsIn(list: KeptBody | undefined): Value {
  return list?.sharded === undefined ? null : [list.sharded.keys, list.sharded.stamps]
}

function isSharded({ shard }: ReplicaRecord): boolean {
  return shard !== undefined
}

function bodyOf({ body }: ReplicaRecord): AllocationBody {
  return body as unknown as AllocationBody
}
