/**
 * What members say to each other. Each module defines its own messages; here they are one union. The driver makes
 * sure who has sent a direct message. A broadcast is passed on by others, so it has its author's signature.
 */

import type { MemberId, Stamp } from '../base/id.ts'
import type { MemberUpdate } from '../membership/member.ts'
import type { MembershipMessage } from '../membership/message.ts'
import type { Availability } from '../placement/state/availability.ts'
import type { PlacementMessage } from '../placement/state/message.ts'
import type { VoterMessage } from '../placement/strict/message.ts'
import type { ReplicationMessage } from '../replication/message.ts'
import type { ReplicaRecord } from '../replication/store/record.ts'
import type { ShardMessage } from '../shards/message.ts'
import type { ClockMessage } from '../timekeeping/message.ts'
import type { AggregationMessage } from './aggregation.ts'
import type { CoordinationMessage, WriteBatch } from './coordination.ts'
import type { Envelope } from './forwarding.ts'

export type Message =
  | MembershipMessage
  | ReplicationMessage
  | PlacementMessage
  | VoterMessage
  | CoordinationMessage
  | WriteBatch
  | ClockMessage
  | AggregationMessage
  | ShardMessage
  | Envelope

/** What every probe and ack carries besides. So its cost does not grow with the cluster. */
export interface Exchange {
  /** The root hash of the sender's replica, as 16 hexadecimal digits. */
  readonly root: string
  /** The cluster's time, as far as the sender knows it. */
  readonly clock: Stamp
  /** What members have free, as far as it has changed since the two last spoke; newest first. */
  readonly availability: readonly Availability[]
}

/** A message to all members, for what is rare and urgent. */
export interface Broadcast {
  readonly author: MemberId
  /** Incarnation × 2^32 + a count. Together with the author it names the broadcast. */
  readonly sequence: number
  /** Members that have joined, died or left. */
  readonly updates: readonly MemberUpdate[]
  readonly records: readonly ReplicaRecord[]
  /** What its author has free, if that has changed with the records. */
  readonly availability?: Availability
  /** Batches of several members, each signed by its own author. They have neither updates nor parts. */
  readonly parts?: readonly Broadcast[]
  /** Made by the author, over the canonical bytes of all other fields. */
  readonly signature: Uint8Array
}

/** Something that a remote member sent and we dropped. It is counted by reason and never answered. */
export interface Rejection {
  readonly from: MemberId
  readonly reason: RejectionReason
  readonly detail: string
}

export type RejectionReason =
  | 'malformed'
  | 'too-large'
  | 'wrong-signature'
  | 'not-the-owner'
  | 'stamp-too-far-ahead'
  | 'limit-reached'
  | 'unknown-type'
