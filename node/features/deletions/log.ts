/**
 * The replicated log of automatic deletions. An entry is the document `deleted:ID`. Its copy of the object is in the
 * encrypted documents `deleted:ID:N`. Each is written once, so none of them can be in a conflict.
 */
import { fingerprint } from '../../../protocol/base/hash.ts'
import { type MemberId, type Millis, millisOf } from '../../../protocol/base/id.ts'
import { integer, object, optional } from '../../../protocol/base/schema.ts'
import type { DocumentChange } from '../../../protocol/contract/request.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import type { Backend } from '../../api/backend.ts'
import { readJson, unlimitedText } from '../../base/json/shapes.ts'
import { fromCore } from '../../http/problem.ts'
import { sealedAs } from '../../tasks/secrets/sealer.ts'

export type LogSource = Pick<Backend, 'view' | 'request' | 'sealer'>

export interface Subject {
  /** Such as `backup`, `machine` or `Secret`. */
  readonly kind: string
  readonly name: string
  /** Tells it from others of the same name. */
  readonly uid?: string | undefined
  /** For a person, such as `its owner ConfigMap a was deleted`. */
  readonly reason: string
}

export interface Entry extends Subject {
  readonly id: string
  readonly at: Millis
  readonly member: MemberId
  /** The length of its copy, or 0. */
  readonly bytes: number
}

export const deletedPrefix = 'deleted:'
export const entriesMax = 4096
export const copyBytesMax = 32 * 1024 * 1024
/** Sealing makes 4 characters of 3, so a part fits into a document. */
const partLength = 45_000
const documentsPerCommand = 4

const entrySchema = object(
  {
    kind: unlimitedText,
    name: unlimitedText,
    uid: optional(unlimitedText),
    reason: unlimitedText,
    bytes: integer(0, copyBytesMax),
  },
  { keepUnknown: true },
)

/** Returns the id of the entry to which the document belongs, if any. */
export function entryIdOf(document: string): string | undefined {
  return document.startsWith(deletedPrefix) ? document.split(':')[1] : undefined
}

export class DeletionLog {
  readonly #backend: LogSource
  #added = 0

  constructor(backend: LogSource) {
    this.#backend = backend
  }

  ids(): string[] {
    const keys = this.#backend.view().keys(kinds.document.key(deletedPrefix))
    return [...new Set(keys.map((key) => entryIdOf(kinds.document.idsOf(key)[0])!))]
  }

  /** The newest comes first. */
  entries(): Entry[] {
    return this.ids()
      .flatMap((id) => this.entry(id) ?? [])
      .sort((a, b) => b.at - a.at)
  }

  entry(id: string): Entry | undefined {
    const record = this.#backend.view().record(kinds.document.key(deletedPrefix + id))
    const text = kinds.document.read(record?.body ?? null)?.text ?? ''
    const found = readJson(Buffer.from(text, 'base64').toString(), entrySchema)
    return found && { ...found, id, at: millisOf(record!.stamp), member: record!.author }
  }

  /** Returns undefined if there is no copy, or if this agent lacks a part or its key. */
  copyOf(entry: Entry): string | undefined {
    const texts = partsOf(entry).map((name) => {
      const record = this.#backend.view().record(kinds.document.key(name))
      const { key, text = '' } = kinds.document.read(record?.body ?? null) ?? {}
      return key && this.#backend.sealer.open(sealedAs(name), { key, text })
    })
    return texts.length === 0 || texts.includes(undefined) ? undefined : texts.join('')
  }

  /** Resolves with the id. The entry is written first and removed last, so that a crash leaves no stray parts. */
  async add({ kind, name, uid, reason }: Subject, copy = ''): Promise<string> {
    const view = this.#backend.view()
    const id = fingerprint(`${view.self} ${view.time()} ${this.#added++}`)
    const bytes = copy.length
    const text = Buffer.from(JSON.stringify({ kind, name, uid, reason, bytes })).toString('base64')
    const parts = partsOf({ id, bytes }).map((part, i) => {
      const piece = copy.slice(i * partLength, (i + 1) * partLength)
      return { name: part, body: this.#backend.sealer.seal(sealedAs(part), piece) }
    })
    await this.#write([{ name: deletedPrefix + id, body: { text } }, ...parts])
    return id
  }

  async remove(id: string): Promise<void> {
    const names = [...partsOf(this.entry(id) ?? { id, bytes: 0 }), deletedPrefix + id]
    await this.#write(names.map((name) => ({ name, body: null })))
  }

  async #write(all: readonly DocumentChange[]): Promise<void> {
    for (let i = 0; i < all.length; i += documentsPerCommand) {
      const documents = all.slice(i, i + documentsPerCommand)
      const command = { type: 'write-together', documents, steps: [], copies: null } as const
      const reply = await this.#backend.request(command)
      if (!reply.ok) throw fromCore(reply.problem)
    }
  }
}

function partsOf({ id, bytes }: Pick<Entry, 'id' | 'bytes'>): string[] {
  const length = Math.ceil(bytes / partLength)
  return Array.from({ length }, (_, i) => `${deletedPrefix}${id}:${i}`)
}
