/** Passes messages on as they are, or through the codec as real agents do. */

import { canonicalLength } from '../../protocol/base/bytes.ts'
import { invariant } from '../../protocol/base/invariant.ts'
import { remembered } from '../../protocol/base/remembered.ts'
import type { Value } from '../../protocol/base/value.ts'
import {
  type Decoded,
  decodeBroadcast,
  decodeMessage,
  encodeBroadcast,
  encodeMessage,
} from '../../protocol/contract/codec.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import { recordSize } from '../../protocol/replication/store/signature.ts'

export function carry(message: Message, encode: boolean): Message {
  return encode ? unwrap(decodeMessage(encodeMessage(message))) : message
}

export function carryBroadcast(broadcast: Broadcast, encode: boolean): Broadcast {
  return encode ? unwrap(decodeBroadcast(encodeBroadcast(broadcast))) : broadcast
}

function unwrap<T>(decoded: Decoded<T>): T {
  const problem = decoded.ok ? '' : `${decoded.reason} ${decoded.detail}`
  invariant(decoded.ok, `a core sent a message that cannot be decoded: ${problem}`)
  return decoded.value
}

/** The size of the encoded message. It is encoded once, however many members it is sent to. */
export const bytesOf = remembered((message: Message) => encodeMessage(message).length)

/** The size of the encoded broadcast. Those of its records are known, since its author has chosen them by size. */
export function bytesOfBroadcast(broadcast: Broadcast): number {
  const { records, parts } = broadcast
  if (parts !== undefined) return encodeBroadcast(broadcast).length
  const frame = { ...broadcast, records: records.map(() => null) }
  const frameBytes = canonicalLength(frame as unknown as Value) - records.length
  return records.reduce((sum, record) => sum + recordSize(record), frameBytes)
}
