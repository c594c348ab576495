/**
 * The documents in which compatibility APIs keep what a client must get back verbatim. The text of one is compressed
 * JSON. Any node can write a document, so its text is checked before it is used.
 */
import { constants, deflateRawSync, inflateRawSync } from 'node:zlib'
import { check, type Schema } from '../../../protocol/base/schema.ts'
import { attempt } from '../../base/attempt.ts'

/** A request of Kubernetes has up to 3 MiB, and its object may be in a document twice. */
const unpackedBytesMax = 7 * 1024 * 1024
/**
 * A value takes about 60 bytes of memory at worst, so these take 17 MiB. The limit of bytes alone would let a record
 * of 9 KiB take 142 MiB.
 */
const valuesMax = 300_000

/** Larger JSON is compressed faster and less well, so that the event loop does not stall. */
const thoroughBytesMax = 256 * 1024

/** Returns undefined if the content is too large to be unpacked again, or its text is longer than `lengthMax`. */
export function pack(content: object, lengthMax = Infinity): string | undefined {
  const text = packJson(Buffer.from(JSON.stringify(content)))
  return text !== undefined && text.length <= lengthMax ? text : undefined
}

/** Returns undefined if the JSON is too large to be unpacked again. */
export function packJson(json: Buffer): string | undefined {
  if (json.length > unpackedBytesMax || hasTooManyValues(json)) return undefined
  const level = json.length > thoroughBytesMax ? constants.Z_BEST_SPEED : undefined
  return deflateRawSync(json, { level }).toString('base64')
}

/** Returns undefined if the text is damaged, expands too far, or has content of another form. */
export function unpack(text: string, schema: Schema<unknown>): unknown {
  return unpackSized(text, schema)?.content
}

/** Like `unpack`, but also returns the size of the JSON. */
export function unpackSized(
  text: string,
  schema: Schema<unknown>,
): { content: unknown; bytes: number } | undefined {
  return attempt(() => {
    const json = inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: unpackedBytesMax })
    if (hasTooManyValues(json)) return undefined
    // The check's own copy would have the fields in another order.
    const content: unknown = JSON.parse(json.toString())
    return check(schema, content).ok ? { content, bytes: json.length } : undefined
  })
}

const [quote, backslash, comma, bracket, brace] = Buffer.from('"\\,[{')

/** Each value but the outermost follows a comma, or is the first in a list or an object. */
function hasTooManyValues(json: Buffer): boolean {
  if (json.length <= valuesMax) return false
  let [values, isInText] = [0, false]
  for (let i = 0; i < json.length && values <= valuesMax; i++) {
    const byte = json[i]
    if (byte === backslash) i++
    else if (byte === quote) isInText = !isInText
    else if (!isInText && (byte === comma || byte === bracket || byte === brace)) values++
  }
  return values > valuesMax
}
