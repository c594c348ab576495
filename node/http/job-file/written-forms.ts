/** Adds the forms that protocol/input/ converts to a JSON Schema, so that editors accept them. */
import { type Unit, unitPatterns } from '../../../protocol/base/quantity.ts'
import { isPlainObject, type JsonSchema } from '../../../protocol/base/schema.ts'
import { autoPattern, gitPattern } from '../../../protocol/input/artifact-forms.ts'
import { optionPlaceholder } from '../../../protocol/input/job-options.ts'
import { allows, isText, isTextMap } from '../../../protocol/input/normalize.ts'
import { autoChecksum, sourceSchema } from '../../../protocol/records/job/artifact.ts'

const matching = (pattern: string): JsonSchema => ({ type: 'string', pattern })
const reference = (name: string): JsonSchema => ({ $ref: `#/definitions/${name}` })

/** A schema from `withWrittenForms` refers to these. */
export const definitions: { readonly [name: string]: JsonSchema } = {
  option: matching(optionPlaceholder.source),
  millicores: {
    anyOf: [
      matching(unitPatterns.millicores.source),
      { type: 'number', exclusiveMinimum: 0, maximum: 64 },
    ],
  },
  MiB: matching(unitPatterns.MiB.source),
  duration: matching(unitPatterns.duration.source),
  integer: matching('^-?[0-9]+$'),
  boolean: matching('^(true|false)$'),
  text: { anyOf: [{ type: 'number' }, { type: 'boolean' }] },
  conditional: { type: 'object', required: ['if', 'then'] },
  pairs: {
    type: 'array',
    items: {
      anyOf: [
        matching('='),
        { type: 'object', required: ['name', 'value'] },
        reference('conditional'),
      ],
    },
  },
}

export function withWrittenForms(schema: JsonSchema, isItem = false): JsonSchema {
  const { properties, items, additionalProperties: values } = schema
  if (isPlainObject(items)) return { ...schema, items: withWrittenForms(items, true) }
  if (isPlainObject(properties)) {
    const fields = Object.entries(properties as { [name: string]: JsonSchema })
    return {
      ...schema,
      properties: Object.fromEntries(fields.map(([name, each]) => [name, ofField(name, each)])),
      patternProperties: { [isItem ? '^(x-|if$)' : '^x-']: {} },
    }
  }
  if (isPlainObject(values)) {
    const map = { ...schema, additionalProperties: withWrittenForms(values) }
    return isTextMap(schema) ? either(map, ['pairs']) : map
  }
  return either(schema, [...formsOf(schema), 'option', ...(isItem ? ['conditional'] : [])])
}

/** The CLI replaces `auto` and a git source before it submits the job. */
function ofField(name: string, schema: JsonSchema): JsonSchema {
  const written = withWrittenForms(schema)
  const or = (...forms: JsonSchema[]): JsonSchema => ({
    ...written,
    anyOf: [...(written.anyOf as JsonSchema[]), ...forms],
  })
  if (name === 'sha256') return or({ const: autoChecksum }, matching(autoPattern.source))
  const isOfArtifact = name === 'source' && schema.pattern === sourceSchema.json.pattern
  return isOfArtifact ? or(matching(gitPattern.source)) : written
}

function formsOf(schema: JsonSchema): string[] {
  if (schema['x-unit'] !== undefined) return [schema['x-unit'] as Unit]
  return isText(schema) ? ['text'] : ['integer', 'boolean'].filter((type) => allows(schema, type))
}

/** The stored form comes first. The annotations stay outside, where editors look for them. */
function either(schema: JsonSchema, forms: readonly string[]): JsonSchema {
  const { title, description, default: fallback, examples, ...stored } = schema
  const own = ((stored.anyOf ?? [stored]) as JsonSchema[]).map((each) =>
    each.properties === undefined ? each : withWrittenForms(each),
  )
  return {
    title,
    description,
    default: fallback,
    examples,
    anyOf: [...own, ...forms.map(reference)],
  }
}
