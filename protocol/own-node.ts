/** What this member says of itself: its node's record, written again when it is another than others hold. */

import type { Millis, Stamp } from './base/id.ts'
import { isSameContent, type Value } from './base/value.ts'
import { type AddressRange, rangeOf } from './discovery/address-range.ts'
import type { Placement } from './placement/placement.ts'
import type { Joining } from './placement/state/joining.ts'
import { kinds } from './records/kinds.ts'
import { type NodeBody, troublesMax, withLabels } from './records/node.ts'
import { behindCondition } from './records/node-conditions.ts'
import type { Replica } from './replication/replica.ts'
import type { ReplicaRecord } from './replication/store/record.ts'

/** One correction outdates all records of earlier lives. Two agents with the same id would go on without end. */
const correctionsMax = 8

export interface OwnNodeParts {
  readonly replica: Replica
  readonly placement: Placement
  readonly joining: Joining
}

type OwnBlock = Pick<NodeBody, 'block' | 'lacksBlock' | 'usesMeshInShards'>

export class OwnNode {
  readonly #parts: OwnNodeParts
  readonly #key: string
  readonly #labelsKey: string
  readonly #forgottenKey: string
  /** What the agent says. */
  #own: NodeBody
  /** The same, with the labels that people have changed. */
  #body: NodeBody
  #labels: Value | undefined
  #clockAheadMs: Millis = 0
  #isBehind = false
  #wasRolledBack = false
  #lacksStateRoom = false
  /** When an operator has last said that this node is gone for good, or other nodes have removed its records. */
  #forgottenAt: Stamp = 0
  #departure: Partial<Pick<NodeBody, 'isLeaving' | 'awayUntil'>> | undefined
  /** The record that was last compared with what the agent says. */
  #compared: ReplicaRecord | undefined
  #corrections = 0

  constructor(parts: OwnNodeParts, body: NodeBody) {
    this.#parts = parts
    this.#own = body
    this.#body = body
    this.#key = kinds.node.key(parts.replica.self)
    this.#labelsKey = kinds.labels.key(parts.replica.self)
    this.#forgottenKey = kinds.forgotten.key(parts.replica.self)
  }

  get range(): AddressRange {
    return rangeOf(this.#own)
  }

  change(body: NodeBody, now: Millis): void {
    this.#own = body
    this.#refresh(now)
  }

  /** The agent is about to end. With `awayUntil` it keeps its tasks, and the next agent is expected by then. */
  leave(awayUntil: Millis | undefined, now: Millis): void {
    this.#departure = awayUntil === undefined ? { isLeaving: true } : { awayUntil }
    this.write(now)
  }

  /** Takes over what people have changed. Others read the labels from this node's own record. */
  settle(now: Millis): void {
    const { replica, placement, joining } = this.#parts
    if (joining.settle(this.#own)) {
      this.#refresh(now)
      placement.strictSlots.keeper.onListChanged(now)
    }
    const retiredBefore = replica.retiredBefore(now)
    const forgottenAt = Math.max(replica.get(this.#forgottenKey)?.stamp ?? 0, retiredBefore)
    if (forgottenAt !== this.#forgottenAt || replica.wasRolledBack !== this.#wasRolledBack) {
      this.#wasRolledBack = replica.wasRolledBack
      this.#forgottenAt = forgottenAt
      this.write(now)
    }
    this.#correct(now)
    this.#reportStateRoom(now)
    const labels = replica.value(this.#labelsKey)
    if (labels === this.#labels && replica.antiEntropy.failures.isBehind === this.#isBehind) return
    this.#labels = labels
    this.#isBehind = replica.antiEntropy.failures.isBehind
    this.#refresh(now)
  }

  /** The report ends at a lower level than it starts, so that it does not flap. */
  #reportStateRoom(now: Millis): void {
    const lacksRoom = this.#parts.replica.lacksRoomFor(this.#lacksStateRoom ? 'value' : 'instance')
    if (lacksRoom === this.#lacksStateRoom) return
    this.#lacksStateRoom = lacksRoom
    this.write(now)
  }

  /**
   * Others can have a newer record of an earlier life than the journal had: it was sent before it was on the disk, or
   * the disk was restored from a backup.
   */
  #correct(now: Millis): void {
    const held = this.#parts.replica.get(this.#key)
    const isNews = this.#compared !== undefined && held !== this.#compared
    if (!isNews || this.#corrections >= correctionsMax) return
    this.write(now)
    if (this.#compared !== held) this.#corrections += 1
  }

  #refresh(now: Millis): void {
    const changes = kinds.labels.read(this.#labels ?? null)?.labels
    this.#body = changes === undefined ? this.#own : withLabels(this.#own, changes)
    this.write(now)
    this.#parts.placement.host.onNodeChanged(this.#body, now)
  }

  /** What an earlier life has found out about the machine's clock holds until it is compared again. */
  recallClock(): Millis {
    const held = this.#parts.replica.value(this.#key) as NodeBody | undefined
    this.#clockAheadMs = held?.clockAheadMs ?? 0
    return this.#clockAheadMs
  }

  /** The clock of the machine is that far ahead of the cluster's time; 0: it is right. */
  setClock(aheadMs: Millis, now: Millis): void {
    this.#clockAheadMs = aheadMs
    this.write(now)
  }

  /** Replaces what the record says about this node's block of mesh addresses. */
  setBlock(block: OwnBlock, now: Millis): void {
    const { usesMeshInShards } = this.#heldBlock()
    this.write(now, { ...block, ...(usesMeshInShards && { usesMeshInShards }) })
  }

  setUsesMeshInShards(usesMeshInShards: boolean, now: Millis): void {
    const { usesMeshInShards: _, ...block } = this.#heldBlock()
    this.write(now, { ...block, ...(usesMeshInShards && { usesMeshInShards }) })
  }

  /** The claim is only in the record, so it outlasts a restart. */
  #heldBlock(): OwnBlock {
    const held = (this.#parts.replica.value(this.#key) ?? {}) as OwnBlock
    const { block, lacksBlock, usesMeshInShards } = held
    return {
      ...(block && { block }),
      ...(lacksBlock && { lacksBlock }),
      ...(usesMeshInShards && { usesMeshInShards }),
    }
  }

  write(now: Millis, block = this.#heldBlock()): void {
    const { replica, joining } = this.#parts
    const key = this.#key
    const clock = this.#clockAheadMs === 0 ? {} : { clockAheadMs: this.#clockAheadMs }
    const troubles = [behindCondition.message, ...(this.#body.troubles ?? [])].slice(0, troublesMax)
    const behind = this.#isBehind && { isBehind: true, troubles }
    const disk = this.#wasRolledBack && { wasRolledBack: true }
    const { block: _, lacksBlock: __, usesMeshInShards: ___, ...described } = this.#body
    const { isJoining: ____, joinTargets, ...said } = described
    const body = {
      ...said,
      ...(joining.isActive && { isJoining: true, ...(joinTargets && { joinTargets }) }),
      ...clock,
      ...behind,
      ...disk,
      ...(this.#lacksStateRoom && { lacksStateRoom: true }),
      ...block,
      ...this.#departure,
    } as unknown as Value
    const held = replica.value(key)
    // A newer record tells the others that a forgotten node is back, and counts again.
    const isForgotten = this.#forgottenAt > (replica.get(key)?.stamp ?? 0)
    if (held === undefined || isForgotten || !isSameContent(held, body))
      replica.writeOwn(key, body, now)
    this.#compared = replica.get(key)
  }
}
