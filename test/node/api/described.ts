/** Holds answers against the OpenAPI document of the API that gave them. */
import { Ajv2020 } from 'ajv/dist/2020.js'
import * as assert from 'uvu/assert'
import type { Asked, Running } from './fixture.ts'

export interface Document {
  openapi: string
  paths: { [path: string]: { [method: string]: Operation } }
  components: { schemas: { [name: string]: object } }
}

interface Operation {
  operationId: string
  parameters: { name: string; in: string }[]
  requestBody?: { required: boolean }
  responses: { [status: string]: { content: { [type: string]: { schema?: { $ref: string } } } } }
}

export class Described {
  readonly document: Document
  /** The routes that were called, as `GET /v1/jobs/{id}`. */
  readonly called = new Set<string>()
  readonly #ajv = new Ajv2020({ strict: false, allErrors: true })

  constructor(document: Document) {
    this.document = document
    this.#ajv.addSchema({ $id: 'api', components: document.components })
  }

  static async of(api: Running): Promise<Described> {
    return new Described((await api.ask('GET', '/openapi.json')).json)
  }

  check(method: string, path: string, answer: Asked): void {
    const [pattern, operation] = this.operationOf(method, path)
    this.called.add(`${method} ${pattern}`)
    const described = operation.responses[answer.status]
    assert.ok(described, `${method} ${pattern} does not describe ${answer.status}`)
    const type = answer.headers.get('content-type')!.replace(/;.*/, '')
    assert.ok(described.content[type], `${method} ${pattern} does not describe ${type}`)
    const schema = described.content[type]?.schema
    if (schema === undefined) return
    for (const value of valuesIn(type, answer)) {
      const isValid = this.#ajv.validate({ $ref: `api${schema.$ref}` }, value)
      assert.ok(isValid, `${method} ${path}: ${this.#ajv.errorsText()}`)
    }
  }

  operationOf(method: string, path: string): [string, Operation] {
    for (const [pattern, item] of Object.entries(this.document.paths)) {
      const fits = new RegExp(`^${pattern.replace(/\{[a-z]+\}/g, '[^/]+')}$`).test(path)
      const operation = item[method.toLowerCase()]
      if (fits && operation) return [pattern, operation]
    }
    throw new Error(`${method} ${path} is not described`)
  }
}

/** The schema of a stream describes each of its items. */
function valuesIn(type: string, { json, text }: Asked): unknown[] {
  if (type === 'text/event-stream')
    return [...text.matchAll(/^data: (.*)$/gm)].map(([, data]) => JSON.parse(data))
  return type === 'application/x-ndjson' ? json : [json]
}
