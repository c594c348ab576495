/**
 * When the block of a member may go to another one: after the member has been gone for good for the time of the
 * quarantine. Until then its instances may still run, and nodes that were cut off may still route to it.
 *
 * A member is gone for good if it was forgotten or revoked, or if it has left and the member list has dropped it. A new
 * member cannot tell how long ago a node has left, so an old member records that. A missing node keeps its block.
 */
import type { Config } from '../base/config.ts'
import { type MemberId, type Millis, millisOf, type Stamp } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import type { Parts } from '../parts.ts'
import { rotationKey } from '../placement/state/mesh.ts'
import { kinds } from '../records/kinds.ts'

const sweepsPerRetention = 24
const writesPerSweep = 256

type ReleaseParts = Pick<Parts, 'replica' | 'membership' | 'placement' | 'timekeeper'>

export class Releases {
  /** Undefined while the mesh has no setting. */
  sweepAt: Millis | undefined
  readonly #parts: ReleaseParts
  readonly #retentionMs: Millis

  constructor(parts: ReleaseParts, { memberRetentionMs }: Pick<Config, 'memberRetentionMs'>) {
    this.#parts = parts
    this.#retentionMs = memberRetentionMs
  }

  hasReleased(holder: MemberId, now: Millis): boolean {
    const { membership, placement } = this.#parts
    if (isPresent(membership.stateOf(holder))) return false
    const isOver = (stamp: Stamp) => this.#ageOf(stamp, now) >= 2 * this.#retentionMs
    if (placement.inventory.mesh.isRevoked(holder) && isOver(this.#stampOf(rotationKey)))
      return true
    const describedAt = this.#stampOf(kinds.node.key(holder))
    return [kinds.forgotten, kinds.blockRelease]
      .map((kind) => this.#stampOf(kind.key(holder)))
      .some((goneAt) => goneAt > describedAt && isOver(goneAt))
  }

  /** Returns true if a record was written. */
  settle(now: Millis): boolean {
    const { replica } = this.#parts
    const isDue = now >= (this.sweepAt ?? now)
    if (isDue) this.sweepAt = now + Math.ceil(this.#retentionMs / sweepsPerRetention)
    if (replica.storageFailed) return false
    const ownKey = kinds.blockRelease.key(replica.self)
    if (this.#stampOf(ownKey) === 0) return isDue && this.#sweep(now)
    // This member is back, and keeps its block.
    replica.writeOwn(ownKey, null, now)
    return true
  }

  /** Of the members that have been here for longer than the list keeps a node, the first one does this. */
  #sweep(now: Millis): boolean {
    const { replica, membership, placement } = this.#parts
    const { inventory } = placement
    const isOld = (member: MemberId): boolean => {
      const claim = inventory.node(member)?.block
      return claim !== undefined && this.#ageOf(claim.claimedAt, now) >= this.#retentionMs
    }
    if (!isOld(replica.self) || membership.census.present().find(isOld) !== replica.self)
      return false
    const isDropped = (member: MemberId): boolean =>
      membership.stateOf(member) === undefined &&
      !membership.parts.recorded.isMissing(member) &&
      inventory.mesh.blockOf(member) !== undefined &&
      this.#stampOf(kinds.blockRelease.key(member)) === 0
    const dropped = inventory.nodeIds().filter(isDropped).slice(0, writesPerSweep)
    for (const member of dropped) replica.writeOwn(kinds.blockRelease.key(member), {}, now)
    return dropped.length > 0
  }

  /** 0 if the key has no value. */
  #stampOf(key: string): Stamp {
    const record = this.#parts.replica.get(key)
    return record?.body ? record.stamp : 0
  }

  #ageOf(stamp: Stamp, now: Millis): Millis {
    return this.#parts.timekeeper.time.at(now) - millisOf(stamp)
  }
}
