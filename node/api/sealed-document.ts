/** A JSON value that is kept in the replicated state, encrypted with the cluster key. */
import type { Schema } from '../../protocol/base/schema.ts'
import type { Reply } from '../../protocol/contract/request.ts'
import { kinds } from '../../protocol/records/kinds.ts'
import { readStoredJson } from '../base/json/note-file.ts'
import { sealedAs } from '../tasks/secrets/sealer.ts'
import type { Backend } from './backend.ts'

export class SealedDocument<T> {
  readonly #backend: Backend
  readonly #name: string
  readonly #schema: Schema<T>
  #opened: { readonly text: string; readonly value: T | undefined } | undefined

  constructor(backend: Backend, name: string, schema: Schema<T>) {
    this.#backend = backend
    this.#name = name
    this.#schema = schema
  }

  exists(): boolean {
    return Boolean(this.#backend.view().record(this.#key)?.body)
  }

  read(): T | undefined {
    const { view, sealer } = this.#backend
    const body = kinds.document.read(view().record(this.#key)?.body ?? null)
    if (body?.text === this.#opened?.text) return this.#opened?.value
    const json = body?.key && sealer.open(sealedAs(this.#name), { key: body.key, text: body.text })
    if (!json) return undefined
    this.#opened = { text: body.text, value: readStoredJson(this.#name, json, this.#schema) }
    return this.#opened.value
  }

  async readLatest(): Promise<T | undefined> {
    await this.#backend.request({ type: 'read-latest', key: this.#key })
    return this.read()
  }

  /** It is refused if another agent has a newer version than this one. */
  write(value: T | undefined): Promise<Reply> {
    const name = this.#name
    const held = this.#backend.view().record(this.#key)
    const body = value ? this.#backend.sealer.seal(sealedAs(name), JSON.stringify(value)) : null
    const documents = [{ name, body, ifStamp: held?.body ? held.stamp : 0 }]
    return this.#backend.request({ type: 'write-together', documents, steps: [], copies: null })
  }

  get #key(): string {
    return kinds.document.key(this.#name)
  }
}
