/**
 * The schemas of a CustomResourceDefinition are nearly all of its size. They are packed once more inside its document,
 * so that discovery, tables and watches never unpack them.
 */
import { createHash } from 'node:crypto'
import { having } from '../../../base/json/shapes.ts'
import { BoundedCache } from '../../shared/bounded-cache.ts'
import { pack, unpack } from '../../shared/documents.ts'
import { withCode } from '../objects/refusals.ts'
import type { Schema } from '../schema/structural.ts'

/** So many characters of JSON take about 10 MiB. */
const unpacked = new BoundedCache<Schema>(4 * 1024 * 1024)

export function packSchema(schema: Schema): string {
  const text = pack(schema)
  if (text === undefined) throw withCode(413, 'the schema is too large: make it smaller')
  return text
}

export class PackedSchema {
  readonly digest: string
  readonly #text: string

  constructor(text: string) {
    this.#text = text
    this.digest = createHash('sha256').update(text).digest('base64url').slice(0, 22)
  }

  /** The caller must not keep the schema beyond its request. */
  unpack(): Schema {
    return unpacked.get(this.digest, () => {
      const value = unpack(this.#text, having({})) as Schema | undefined
      if (value === undefined)
        throw withCode(500, 'a stored schema is damaged: delete its CustomResourceDefinition')
      return { value, size: JSON.stringify(value).length }
    })
  }
}
