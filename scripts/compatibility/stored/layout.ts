/** Loads the codec and the schemas of a checkout, which may be that of an earlier release. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { Schema } from '../../../protocol/base/schema.ts'
import type { Value } from '../../../protocol/base/value.ts'
import type * as codec from '../../../protocol/contract/codec.ts'

export type Schemas = { readonly [name: string]: Schema<unknown> }

export interface Layout extends Pick<typeof codec, 'encodeMessage' | 'encodeBroadcast'> {
  encodeValue(value: Value): Uint8Array
  readonly messages: Schemas
  /** The schemas of bodies, each by the form of its keys, such as `job/…/spec`. */
  readonly records: Schemas
}

export async function layoutOf(checkout: string): Promise<Layout> {
  const load = (path: string) => import(pathToFileURL(join(checkout, 'protocol', path)).href)
  const { encodeCanonical: encodeValue } = await load('base/bytes.ts')
  if (existsSync(join(checkout, 'protocol/records/kinds.ts'))) {
    const { encodeMessage, encodeBroadcast, messageSchemas } = await load('contract/codec.ts')
    const { kinds } = await load('records/kinds.ts')
    const all = Object.values<{ prefix: string; suffix: string; schema: Schema<unknown> }>(kinds)
    const records = Object.fromEntries(
      all.map((kind) => [`${kind.prefix}…${kind.suffix}`, kind.schema]),
    )
    return { encodeMessage, encodeBroadcast, encodeValue, messages: messageSchemas, records }
  }
  // The release 6ea7c189 had no tables.
  const { encodeMessage, encodeBroadcast } = await load('codec.ts')
  const { bodySchemaOf } = await load('placement/parse.ts')
  const forms = ['alloc/…', 'drain/…', 'job/…/count', 'job/…/spec', 'node/…']
  const records = Object.fromEntries(forms.map((form) => [form, bodySchemaOf(form)]))
  const messages: Schemas = {}
  for (const part of ['membership', 'replication', 'placement'])
    Object.assign(messages, (await load(`${part}/message.ts`))[`${part}Messages`])
  return { encodeMessage, encodeBroadcast, encodeValue, messages, records }
}

/** Returns the form of `records` that the key has. */
export function formOf(key: string, { records }: Pick<Layout, 'records'>): string | undefined {
  return Object.keys(records).find((form) => {
    const [prefix, suffix] = form.split('…')
    return key.startsWith(prefix!) && key.endsWith(suffix!)
  })
}
