/**
 * What goes by gossip: urgent membership updates, batches of new records, and what the author has free where they
 * change it, in one signed message. Others relay it, so its author signs the whole: to verify one signature of a batch
 * costs 0.1 ms, to verify that of each of its records as much each. Records carry signatures of their own for when
 * they are passed on alone, and a single one in a broadcast of nothing else makes do with that.
 */

import { type MemberId, numbersPerEpoch } from './base/id.ts'
import { limits } from './base/limits.ts'
import type { Seal } from './base/seal.ts'
import { signedBytesOfBroadcast } from './contract/codec.ts'
import type { EffectSink } from './contract/effect.ts'
import type { Broadcast, Rejection } from './contract/message.ts'
import type { MemberUpdate } from './membership/member.ts'
import type { Availability } from './placement/state/availability.ts'
import type { ReplicaRecord } from './replication/store/record.ts'

const unsigned: Uint8Array = new Uint8Array(0)

/** What a broadcast is good for. */
export interface Opened {
  /** Those that may be applied. */
  readonly updates: readonly MemberUpdate[]
  /** Its author has signed the records with it, so its own need no further look. */
  readonly vouchesForRecords: boolean
  /** Its author's own. */
  readonly availability?: Availability | undefined
}

const nothing: Opened = { updates: [], vouchesForRecords: false }

export class Broadcaster {
  readonly #self: MemberId
  readonly #seal: Seal
  #sequence: number

  constructor(init: { self: MemberId; epoch: number; salt?: number; seal: Seal }) {
    this.#self = init.self
    this.#seal = init.seal
    this.#sequence = init.epoch * numbersPerEpoch + (init.salt ?? 0)
  }

  publish(
    updates: readonly MemberUpdate[],
    records: readonly ReplicaRecord[],
    availability: Availability | undefined,
    out: EffectSink,
  ): void {
    for (let i = 0; i === 0 || i < updates.length; i += limits.updatesPerExchange) {
      const some = updates.slice(i, i + limits.updatesPerExchange)
      const broadcast = i === 0 ? this.signed(some, records, availability) : this.signed(some, [])
      out.push({ type: 'publish', broadcast })
    }
  }

  /** Returns this member's next broadcast. */
  signed(
    updates: readonly MemberUpdate[],
    records: readonly ReplicaRecord[],
    availability?: Availability,
  ): Broadcast {
    this.#sequence += 1
    const made = {
      author: this.#self,
      sequence: this.#sequence,
      updates,
      records,
      ...(availability && { availability }),
      signature: unsigned,
    }
    // It stays the same object, so what was encoded to sign it is not encoded again.
    if (needsSignature(made)) made.signature = this.#seal.sign(signedBytesOfBroadcast(made))
    return made
  }

  /** Returns a broadcast of nothing but the parts. It needs no signature, because each of them is checked alone. */
  aggregateOf(parts: readonly Broadcast[]): Broadcast {
    return { ...this.signed([], []), parts }
  }

  /** What may be believed, or why the whole broadcast is dropped. */
  open(broadcast: Broadcast): Opened | Rejection {
    const { author, sequence, updates, signature } = broadcast
    if (author === this.#self || !needsSignature(broadcast)) return nothing
    if (!this.#seal.verify(author, signedBytesOfBroadcast(broadcast), signature))
      return { from: author, reason: 'wrong-signature', detail: `broadcast ${sequence}` }
    const own = broadcast.availability
    if (own !== undefined && own.member !== author)
      return { from: author, reason: 'not-the-owner', detail: 'availability' }
    return { updates, vouchesForRecords: true, availability: own }
  }
}

function needsSignature({ updates, records, availability }: Broadcast): boolean {
  return updates.length > 0 || records.length > 1 || availability !== undefined
}

/** Whether the broadcast concerns only membership. */
export function hasOnlyUpdates({ records, parts, availability }: Broadcast): boolean {
  return records.length === 0 && parts === undefined && availability === undefined
}

export function isRejection(opened: Opened | Rejection): opened is Rejection {
  return 'reason' in opened
}
