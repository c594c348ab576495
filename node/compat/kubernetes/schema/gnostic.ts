/**
 * Writes a document of OpenAPI 2 as protobuf, the only form that kubectl reads it in. The numbers are those of
 * `openapiv2/OpenAPIv2.proto` in github.com/google/gnostic-models. Only what our document has is written.
 */
import { writer } from 'protons-runtime'
import { isObject, type Json, type JsonObject } from '../../shared/json.ts'
import { wireTypes } from './protobuf.ts'

/** A field with its number. It is a text, a message, or not there. */
type Entry = readonly [number, string | readonly Entry[] | undefined]

export function encodeOpenApi({ swagger, info, paths, definitions }: JsonObject): Uint8Array {
  const { title, version } = info as JsonObject
  return encode([
    [1, text(swagger)],
    [2, pair(text(title), text(version))],
    [8, named(2, paths, ({ patch }) => [[8, operation(patch as JsonObject)]])],
    [9, named(1, definitions, schema)],
  ])
}

function encode(message: readonly Entry[]): Uint8Array {
  const output = writer()
  for (const [number, value] of message) {
    if (value === undefined) continue
    const bytes = typeof value === 'string' ? Buffer.from(value) : encode(value)
    output.uint32((number << 3) | wireTypes.bytes).bytes(bytes)
  }
  return output.finish()
}

const text = (value: Json | undefined) => value as string | undefined

function pair(first: Entry[1], second: Entry[1]): Entry[] {
  return [
    [1, first],
    [2, second],
  ]
}

/** A map is a repeated message of a name and a value. */
function named(number: number, map: Json | undefined, write: (of: JsonObject) => Entry[]): Entry[] {
  const entries = Object.entries(map as JsonObject)
  return entries.map(([name, value]) => [number, pair(name, write(value as JsonObject))])
}

/** The value of an extension is a text in YAML, and JSON is such a text. */
function extensions(number: number, of: JsonObject): Entry[] {
  const found = Object.entries(of).filter(([name]) => name.startsWith('x-'))
  return found.map(([name, value]) => [number, pair(name, [[2, JSON.stringify(value)]])])
}

function operation(of: JsonObject): Entry[] {
  const parameters = (of.parameters as JsonObject[]).map(({ name, type }): Entry => {
    const query: Entry[] = [
      [2, 'query'],
      [4, text(name)],
      [6, text(type)],
    ]
    // A ParametersItem has a Parameter, which has a NonBodyParameter, which has the parameter of the query.
    return [8, [[1, [[2, [[3, query]]]]]]]
  })
  const responses = named(1, of.responses, ({ description }) => [[1, [[1, text(description)]]]])
  const consumes = (of.consumes as string[]).map((type): Entry => [7, type])
  return [...consumes, ...parameters, [9, responses], ...extensions(13, of)]
}

function schema(of: JsonObject): Entry[] {
  const inner = (value: Json | undefined): Entry[1] =>
    isObject(value) ? [[1, schema(value)]] : undefined
  return [
    [1, text(of.$ref)],
    [2, text(of.format)],
    [4, text(of.description)],
    ...((of.required ?? []) as string[]).map((name): Entry => [19, name]),
    [21, inner(of.additionalProperties)],
    [22, of.type ? [[1, text(of.type)]] : undefined],
    [23, inner(of.items)],
    [25, of.properties ? named(1, of.properties, schema) : undefined],
    ...extensions(31, of),
  ]
}
