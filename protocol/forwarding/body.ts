/** The message inside an envelope. Members of one process share it as an object, as they do a direct message. */
import { limits } from '../base/limits.ts'
import { areRecordsShared } from '../base/sharing.ts'
import { type Decoded, decodeMessage, encodeMessage } from '../contract/codec.ts'
import type { Message } from '../contract/message.ts'

const encoded = new WeakMap<Uint8Array, Message>()

/** Undefined if the message is too large. */
export function bodyOf(message: Message): Uint8Array | undefined {
  const body = encodeMessage(message)
  if (body.length > limits.forwardedBytes) return undefined
  if (areRecordsShared()) encoded.set(body, message)
  return body
}

export function decodeBody(body: Uint8Array): Decoded<Message> {
  const value = encoded.get(body)
  return value === undefined ? decodeMessage(body) : { ok: true, value }
}
