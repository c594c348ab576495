/**
 * Why a record that is new to a replica is not taken in. Whatever can be seen without its signature is checked first,
 * because to verify a signature costs a hundred times as much.
 */

import type { MemberId, Millis } from '../../base/id.ts'
import type { Seal } from '../../base/seal.ts'
import type { RejectionReason } from '../../contract/message.ts'
import { ownerOf } from '../../records/kinds.ts'
import { isTooFarAhead } from './hybrid-clock.ts'
import type { ReplicaRecord } from './record.ts'
import type { RecordMap } from './record-map.ts'
import { isSignedByAuthor } from './signature.ts'

export interface Receiver {
  readonly seal: Seal
  readonly now: Millis
  readonly maxClockDriftMs: Millis
  readonly room: Pick<RecordMap, 'admits'>
  /**
   * The member that sent the record, if it has proved who it is. The signatures of its own records need not be checked
   * again.
   */
  readonly voucher: MemberId | null
}

/** Undefined for a record that is to be taken in. */
export function rejectionOf(
  record: ReplicaRecord,
  receiver: Receiver,
): RejectionReason | undefined {
  const { seal, now, maxClockDriftMs, room, voucher } = receiver
  const owner = ownerOf(record.key)
  if (owner !== undefined && owner !== record.author) return 'not-the-owner'
  if (isTooFarAhead(record.stamp, now, maxClockDriftMs)) return 'stamp-too-far-ahead'
  if (!room.admits(record)) return 'limit-reached'
  if (record.author === voucher) return undefined
  return isSignedByAuthor(record, seal) ? undefined : 'wrong-signature'
}
