/**
 * What this member writes for the mesh. It claims a block, and claims another if it loses that one. It also records
 * that the tunnels are up. Without a setting it does nothing.
 */

import type { Config } from '../base/config.ts'
import { earlier } from '../base/deadline.ts'
import { type MemberId, type Millis, millisOf } from '../base/id.ts'
import { isPresent } from '../base/member-state.ts'
import { takeoverMs } from '../base/owner.ts'
import type { OwnNode } from '../own-node.ts'
import type { Parts } from '../parts.ts'
import { meshKey, meshReadyKey } from '../placement/state/mesh.ts'
import { freeBlock } from './free-block.ts'
import { Releases } from './releases.ts'
import { isAwaited } from './start.ts'
import { useOn } from './use.ts'

/** The end of the first sync is no event, so a member that waits for it looks again after this time. */
const syncPollMs = 200
/** A member that has found the range full tries again after this time. */
const fullRetryMs = 30_000
/** If the first member does not record that the tunnels are up, the next one does so this much later. */
const turnMs = 1000
/** A forced start waits no longer than this for a node that could run the mesh. */
const forcedWaitMs = 30_000

type KeeperParts = Pick<Parts, 'replica' | 'membership' | 'placement' | 'timekeeper' | 'shards'>
type KeeperNode = Pick<OwnNode, 'setBlock' | 'setUsesMeshInShards'>

export class MeshKeeper {
  readonly #parts: KeeperParts
  readonly #node: KeeperNode
  readonly #releases: Releases
  #lookAt: Millis | undefined
  /** Set while the range is full. */
  #full: { readonly cidr: string; readonly retryAt: Millis } | undefined
  /** The member that the start was last found to wait for. The others are not visited while it is awaited. */
  #awaited: MemberId | undefined
  /** When it is this member's turn to record that the tunnels are up. */
  #turnAt: Millis | undefined

  constructor(parts: KeeperParts, node: KeeperNode, config: Pick<Config, 'memberRetentionMs'>) {
    this.#parts = parts
    this.#node = node
    this.#releases = new Releases(parts, config)
  }

  get deadline(): Millis | undefined {
    return earlier(this.#lookAt, this.#releases.sweepAt)
  }

  /** The inventory must be up to date. Returns true if a record was written. */
  settle(now: Millis): boolean {
    const { replica, placement } = this.#parts
    const { inventory } = placement
    const { mesh } = inventory
    this.#lookAt = undefined
    if (mesh.setting === undefined) {
      this.#releases.sweepAt = undefined
      return false
    }
    if (this.#releases.settle(now)) return true
    if (mesh.isRevoked(replica.self) || inventory.node(replica.self) === undefined) return false
    if (this.#recordShardedUse(now)) return true
    const needsBlock = mesh.blockOf(replica.self) === undefined
    const isStarting = mesh.setting.isOn && !mesh.isReady
    if (!isStarting) this.#turnAt = undefined
    if (!needsBlock) this.#full = undefined
    if (!needsBlock && !isStarting) return false
    if (this.#mayWrite()) return needsBlock ? this.#claim(now) : this.#recordStart(now)
    this.#lookAt = now + syncPollMs
    return false
  }

  /** After `mesh off`, the other nodes keep their tunnels until this member has withdrawn the flag. */
  #recordShardedUse(now: Millis): boolean {
    const { replica, placement, shards } = this.#parts
    const { inventory } = placement
    const wasUsed = inventory.node(replica.self)!.usesMeshInShards === true
    if (!(wasUsed || shards.isInUse) || replica.storageFailed) return false
    const isUsed =
      inventory.mesh.setting!.isOn || useOn(inventory.allocationsOn(replica.self)).meshed > 0
    if (isUsed === wasUsed) return false
    this.#node.setUsesMeshInShards(isUsed, now)
    return true
  }

  /** Before its first sync a member may not know all claims. One that is alone has nobody to ask. */
  #mayWrite(): boolean {
    const { replica, membership, timekeeper } = this.#parts
    if (replica.storageFailed || timekeeper.isDoubted) return false
    return replica.antiEntropy.hasCompared || membership.census.presentCount <= 1
  }

  #claim(now: Millis): boolean {
    const { replica, placement } = this.#parts
    const { inventory } = placement
    const { cidr } = inventory.mesh.setting!
    if (this.#full?.cidr !== cidr) this.#full = undefined
    if (this.#full !== undefined && now < this.#full.retryAt) {
      this.#lookAt = this.#full.retryAt
      return false
    }
    const free = freeBlock(replica.self, inventory.mesh, (holder) =>
      this.#releases.hasReleased(holder, now),
    )
    if (free !== undefined) {
      this.#node.setBlock({ block: { ...free, claimedAt: replica.stamp(now) } }, now)
      return true
    }
    this.#full = { cidr, retryAt: now + fullRetryMs }
    this.#node.setBlock({ lacksBlock: true }, now)
    return true
  }

  #recordStart(now: Millis): boolean {
    const { replica, membership, placement } = this.#parts
    const { mesh } = placement.inventory
    if (mesh.servedBlockOf(replica.self) === undefined || this.#isWaiting(now)) {
      this.#turnAt = undefined
      return false
    }
    const isServed = (member: MemberId): boolean => mesh.servedBlockOf(member) !== undefined
    this.#turnAt ??=
      now +
      takeoverMs(meshReadyKey, replica.self, membership.census.present().filter(isServed), turnMs)
    if (now < this.#turnAt) {
      this.#lookAt = this.#turnAt
      return false
    }
    this.#turnAt = now + turnMs
    replica.writeOwn(meshReadyKey, { since: mesh.setting!.since }, now)
    return true
  }

  #isWaiting(now: Millis): boolean {
    const { replica, membership, placement, timekeeper } = this.#parts
    const { inventory } = placement
    const isLate = (member: MemberId | undefined) =>
      member !== undefined &&
      isPresent(membership.stateOf(member)) &&
      isAwaited(member, inventory, replica)
    if (!isLate(this.#awaited)) this.#awaited = membership.census.present().find(isLate)
    if (this.#awaited === undefined) return false
    if (!inventory.mesh.setting!.isForced) return true
    const endsAt = timekeeper.time.toNow(millisOf(replica.get(meshKey)!.stamp)) + forcedWaitMs
    if (now < endsAt) this.#lookAt = endsAt
    return now < endsAt
  }
}
