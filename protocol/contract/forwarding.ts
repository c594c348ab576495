/** The envelope in which other members forward a message. Only nodes whose records have `forwards` get it. */
import { encodeCanonical } from '../base/bytes.ts'
import { limits } from '../base/limits.ts'
import {
  bytes,
  type Infer,
  list,
  literal,
  natural,
  object,
  optional,
  text,
} from '../base/schema.ts'
import type { Value } from '../base/value.ts'

const envelopeSchema = object({
  type: literal('forward'),
  /** The sender, the members that forward the envelope, and the receiver. */
  route: list(text({ min: 1, max: limits.memberIdLength }), limits.forwardHops + 1),
  /** Identifies the envelope among those of its sender. */
  sequence: natural,
  /** Set in a receipt: the sequence of the envelope that has arrived. */
  confirms: optional(natural),
  /** The encoded message. Only the receiver decodes it. A receipt may have none. */
  body: optional(bytes(limits.forwardedBytes)),
  /** The sender's signature of all other fields. */
  signature: bytes(64),
})

export const forwardingMessages = { forward: envelopeSchema }

export type Envelope = Infer<typeof envelopeSchema>

export function signedBytesOfEnvelope({ signature: _, ...signed }: Partial<Envelope>): Uint8Array {
  return encodeCanonical(signed as Value)
}
