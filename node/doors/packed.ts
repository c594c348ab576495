/** The text of a door's document is compressed JSON. Any member can write one, so nothing in it is taken on trust. */
import { deflateRawSync, inflateRawSync } from 'node:zlib'
import { check, type Schema } from '../../protocol/base/schema.ts'

/** A request of Kubernetes has up to 3 MiB, and its object may be in a document twice. */
const unpackedBytesMax = 7 * 1024 * 1024

/** Returns undefined if the content is too large to be unpacked again. */
export function pack(content: object): string | undefined {
  const json = Buffer.from(JSON.stringify(content))
  return json.length > unpackedBytesMax ? undefined : deflateRawSync(json).toString('base64')
}

/** Returns undefined if the text is damaged, expands too far, or has content of another form. */
export function unpack(text: string, schema: Schema<unknown>): unknown {
  try {
    const json = inflateRawSync(Buffer.from(text, 'base64'), { maxOutputLength: unpackedBytesMax })
    // The check's own copy would have the fields in another order.
    const content: unknown = JSON.parse(json.toString())
    return check(schema, content).ok ? content : undefined
  } catch {
    return undefined
  }
}
