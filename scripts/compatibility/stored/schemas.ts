/** Describes the schemas of records and messages, so that a field counts even if no sample has it. */
import type { Schema } from '../../../protocol/base/schema.ts'
import { type Entry, entry, type Surface } from '../surface/entry.ts'
import { describeSchema, type JsonSchema } from '../surface/schemas.ts'
import type { Layout, Schemas } from './layout.ts'

export function describeSchemas({ records, messages }: Layout): Surface {
  return new Map([
    ['records', describeAll(records)],
    ['messages', describeAll(messages)],
  ])
}

function describeAll(schemas: Schemas): Entry {
  const parts = Object.entries(schemas).map(
    ([name, schema]) => [name, describeOne(schema)] as const,
  )
  return entry({ flow: 'input' }, parts)
}

function describeOne({ json }: Schema<unknown>): Entry {
  return describeSchema(json as JsonSchema)
}
