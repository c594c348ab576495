/** Describes the routes of an OpenAPI document, with their parameters, requests and answers. */
import { type Entry, entry } from './entry.ts'
import { describeSchema, type JsonSchema } from './schemas.ts'

type Content = { readonly [mediaType: string]: { readonly schema?: { readonly $ref: string } } }

interface Parameter {
  readonly name: string
  readonly in: string
  readonly required?: boolean
  readonly schema: JsonSchema
}

interface Operation {
  readonly parameters: readonly Parameter[]
  readonly requestBody?: { readonly required: boolean; readonly content: Content }
  readonly responses: { readonly [status: string]: { readonly content: Content } }
}

export interface OpenApi {
  readonly paths: { readonly [path: string]: { readonly [method: string]: Operation } }
  readonly components: { readonly schemas: { readonly [name: string]: JsonSchema } }
}

export function describeRoutes(api: OpenApi): Entry {
  const routes = Object.entries(api.paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, operation]): [string, Entry] => [
      // No client sends the name of a parameter in the path.
      `${method.toUpperCase()} ${path.replace(/\{[^/]+/g, '*')}`,
      describeOperation(api, operation),
    ]),
  )
  return entry({ flow: 'input' }, routes)
}

/** The schema of the jobs that users write. */
export function describeJob(api: OpenApi): Entry {
  const { content } = api.paths['/v1/jobs']!.post!.requestBody!
  const { traits, parts } = describeContent(api, content).get('application/json')!
  return entry({ flow: 'input', ...traits }, parts)
}

function describeOperation(api: OpenApi, { parameters, requestBody, responses }: Operation): Entry {
  const parts = new Map<string, Entry>()
  for (const { name, in: place, required, schema } of parameters)
    if (place !== 'path') parts.set(`${place} ${name}`, describeSchema(schema, required))
  if (requestBody !== undefined) {
    const { required, content } = requestBody
    parts.set('request', entry({ required }, describeContent(api, content)))
  }
  for (const [status, { content }] of Object.entries(responses))
    parts.set(
      `answer ${status}`,
      entry({ flow: 'output' }, unbounded(describeContent(api, content))),
    )
  return entry({}, parts)
}

/** No client depends on the bounds of an answer. */
function unbounded(parts: Entry['parts']): [string, Entry][] {
  return [...parts].map(([name, part]) => {
    const { types, values, required } = part.traits
    return [name, entry({ types, values, required }, unbounded(part.parts))]
  })
}

function describeContent(api: OpenApi, content: Content): Map<string, Entry> {
  const described = Object.entries(content).map(([type, { schema }]): [string, Entry] => {
    const name = schema?.$ref.split('/').at(-1)
    return [type, name === undefined ? entry() : describeSchema(api.components.schemas[name]!)]
  })
  return new Map(described)
}
