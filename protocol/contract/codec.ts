/**
 * Turns what members say into canonical bytes and back. The same message gives the same bytes on every member. Decoding
 * never throws: whatever arrives gives a checked message, or the reason why it is none.
 */

import { decodeCanonical, encodeCanonical, hexOf } from '../base/bytes.ts'
import { limits } from '../base/limits.ts'
import { remembered } from '../base/remembered.ts'
import {
  bytes,
  type Checked,
  check,
  list,
  natural,
  object,
  optional,
  refine,
  type Schema,
  text,
} from '../base/schema.ts'
import type { Value } from '../base/value.ts'
import { membershipMessages, updateSchema } from '../membership/message.ts'
import { availabilitySchema, placementMessages } from '../placement/state/message.ts'
import { voterMessages } from '../placement/strict/message.ts'
import { replicationMessages } from '../replication/message.ts'
import { recordSchema } from '../replication/store/record-schema.ts'
import { shardMessages } from '../shards/message.ts'
import { timekeepingMessages } from '../timekeeping/message.ts'
import { aggregationMessages } from './aggregation.ts'
import { coordinationMessages } from './coordination.ts'
import { forwardingMessages } from './forwarding.ts'
import type { Broadcast, Exchange, Message, RejectionReason } from './message.ts'

export type Decoded<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly reason: RejectionReason; readonly detail: string }

/** A root hash travels as eight bytes, which saves eight in every probe and ack. */
const rootSchema: Schema<string> = {
  json: { type: 'string', format: 'byte' },
  read: (value, path, issues) => hexOf(bytes(8).read(value, path, issues)),
}

const exchangeSchema: Schema<Exchange> = object({
  root: rootSchema,
  clock: natural,
  availability: list(availabilitySchema, limits.availabilityPerExchange),
})

const broadcastFields = {
  author: text({ min: 1, max: limits.memberIdLength }),
  sequence: natural,
  updates: list(updateSchema, limits.updatesPerExchange),
  records: list(recordSchema, limits.recordsPerBroadcast),
  availability: optional(availabilitySchema),
  signature: bytes(64),
}

const partSchema: Schema<Broadcast> = object({ ...broadcastFields, updates: list(updateSchema, 0) })

function recordsIn(parts: readonly Broadcast[]): number {
  return parts.reduce((sum, part) => sum + part.records.length, 0)
}

const broadcastSchema: Schema<Broadcast> = refine(
  object({ ...broadcastFields, parts: optional(list(partSchema, limits.recordsPerBroadcast)) }),
  ({ records, parts = [] }, path, complain) => {
    const count = records.length + recordsIn(parts)
    if (count > limits.recordsPerBroadcast) complain(path, 'has too many records')
  },
)

export const messageSchemas: { readonly [type: string]: Schema<unknown> } = {
  ...membershipMessages,
  ...replicationMessages,
  ...placementMessages,
  ...voterMessages,
  ...coordinationMessages,
  ...timekeepingMessages,
  ...aggregationMessages,
  ...forwardingMessages,
  ...shardMessages,
}

/** Fields that the modules' own schemas leave unchecked, because the shapes are another module's. */
const carried: { readonly [field: string]: Schema<unknown> } = {
  exchange: exchangeSchema,
  part: partSchema,
  parts: refine(list(partSchema, limits.recordsPerBroadcast), (parts, path, complain) => {
    if (recordsIn(parts) > limits.recordsPerBroadcast) complain(path, 'has too many records')
  }),
  records: list(recordSchema, limits.recordsPerBroadcast),
}

export function encodeMessage(message: Message): Uint8Array {
  const { exchange } = message as { readonly exchange?: Exchange }
  if (exchange === undefined) return encodeCanonical(message as unknown as Value)
  const wire = { ...message, exchange: { ...exchange, root: bytesOf(exchange.root) } }
  return encodeCanonical(wire as unknown as Value)
}

export function decodeMessage(encoded: Uint8Array): Decoded<Message> {
  if (encoded.length > limits.messageBytes) return tooLarge(encoded.length)
  const value = decodeCanonical(encoded)
  if (!isTagged(value)) return malformed('not a canonical value with a type')
  const schema = Object.hasOwn(messageSchemas, value.type) ? messageSchemas[value.type] : undefined
  if (schema === undefined)
    return { ok: false, reason: 'unknown-type', detail: value.type.slice(0, 64) }
  const read = check(schema, value) as Checked<{ [field: string]: unknown }>
  if (!read.ok) return malformed(describe(read.issues))
  for (const field of Object.keys(carried)) {
    if (read.value[field] === undefined) continue
    const inner = check(carried[field]!, read.value[field])
    if (!inner.ok) return malformed(`${field}.${describe(inner.issues)}`)
    read.value[field] = inner.value
  }
  return { ok: true, value: read.value as unknown as Message }
}

export function encodeBroadcast(broadcast: Broadcast): Uint8Array {
  return encodeCanonical(broadcast as unknown as Value)
}

export function decodeBroadcast(encoded: Uint8Array): Decoded<Broadcast> {
  if (encoded.length > limits.messageBytes) return tooLarge(encoded.length)
  const read = check(broadcastSchema, decodeCanonical(encoded))
  return read.ok ? read : malformed(describe(read.issues))
}

/** What the author of a broadcast signs. */
export const signedBytesOfBroadcast = remembered(
  ({ signature: _, ...signed }: Broadcast): Uint8Array =>
    encodeCanonical(signed as unknown as Value),
)

function bytesOf(hex: string): Uint8Array {
  const digits = (i: number): number => Number.parseInt(hex.slice(2 * i, 2 * i + 2), 16)
  return Uint8Array.from({ length: hex.length / 2 }, (_, i) => digits(i))
}

function isTagged(value: unknown): value is { type: string } {
  return typeof (value as { type?: unknown } | null | undefined)?.type === 'string'
}

function describe(issues: readonly { path: string; message: string }[]): string {
  return `${issues[0]?.path ?? ''} ${issues[0]?.message ?? ''}`.slice(0, 200)
}

function malformed(detail: string): Decoded<never> {
  return { ok: false, reason: 'malformed', detail }
}

function tooLarge(length: number): Decoded<never> {
  return { ok: false, reason: 'too-large', detail: `${length} bytes` }
}
