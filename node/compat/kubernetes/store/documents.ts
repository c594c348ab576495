/**
 * Keeps objects in replicated documents. A document is compressed JSON, and that of a Secret is sealed. What is too
 * long for one record is split into parts, whose names are new with each write, so parts of two writes are never
 * joined.
 */

import { randomBytes } from 'node:crypto'
import type { MemberId, Stamp } from '../../../../protocol/base/id.ts'
import { SortedKeys } from '../../../../protocol/base/sorted-keys.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView, DocumentView } from '../../../../protocol/contract/view.ts'
import { TermIndex } from '../../../../protocol/placement/state/job-index.ts'
import { belongsToJob, type DocumentBody } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyNumber, having, many, mapOf, maybe, unlimitedText } from '../../../base/json/shapes.ts'
import { forEachInSlices } from '../../../base/slices.ts'
import { sealedAs } from '../../../tasks/secrets/sealer.ts'
import { DocumentFeed } from '../../shared/document-feed.ts'
import { pack, packJson, unpack, unpackSized } from '../../shared/documents.ts'
import { type Fields, type KubeObject, keyOf, type Named } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'
import { LargeObjects } from './large-objects.ts'
import { termsOfContent } from './terms.ts'
import { Unpacked } from './unpacked.ts'

/** One template that a workload has had. */
export interface Revision {
  readonly number: number
  readonly hash: string
  readonly template: Fields
  readonly createdAt: string
  readonly annotations?: Fields
}

export interface Content {
  readonly object: KubeObject
  /** A workload has these, the oldest first. The job runs the last one. */
  readonly revisions?: readonly Revision[]
  /** When the labels of the object last changed, or 0. */
  readonly relabelled?: Stamp | undefined
  /** When the API last wrote an object that the garbage collector may delete. A restore does not change it. */
  readonly writtenAt?: Stamp
  /** When a revision was last dropped. */
  readonly droppedAt?: Stamp
  /** The jobs that have used a claim. */
  readonly jobs?: readonly string[]
  /** The volumes of a claim that waits for its deletion. */
  readonly volumes?: readonly string[]
  /** By host: since when the namespace of an Ingress has asked for it. */
  readonly claims?: { readonly [host: string]: Stamp }
  /** Somebody has deleted a pod or a run whose records stay for a while. */
  readonly isHidden?: boolean
  /** A CustomResourceDefinition has the packed schema of each version, and the time of its creation. */
  readonly schemas?: { readonly [version: string]: string }
  readonly definedAt?: Stamp
  /** A custom object has the uid of its definition, and the digest of the schema by which it was checked. */
  readonly definition?: string
  readonly schema?: string
}

/** The fields of the object were checked when it was written. These are those by which all objects are told apart. */
export const contentSchema = having({
  object: having({ metadata: having({ name: unlimitedText, namespace: maybe(unlimitedText) }) }),
  revisions: maybe(many(having({ number: anyNumber, hash: unlimitedText, template: having({}) }))),
  ...{ jobs: maybe(many(unlimitedText)), volumes: maybe(many(unlimitedText)) },
  claims: maybe(mapOf(anyNumber)),
})

export interface Stored {
  readonly name: string
  readonly stamp: Stamp
  readonly author: MemberId
  /** The size of its JSON. It is 0 if no key of this agent opens it. */
  readonly bytes: number
  /** The names of its parts. */
  readonly parts: readonly string[]
  /** Throws 500 if no key of this agent opens it. */
  content(): Content
}

export type Unreadable = 'incomplete' | 'damaged' | { readonly missingKey: string }

/** Sealing makes 4 characters of 3, so a part stays below the 61,440 of a document. */
const partLength = 45_000
const partsMax = 99
const partPrefix = 'k8s-part:'
const inParts = /^parts (\w+) (\d{1,2})$/

/** The name of an object's document. A workload's has the id of its job instead. */
export function documentOf(plural: string, { namespace, name }: Named): string {
  return `k8s:${plural}:${namespace}:${name}`
}

/** The plural in the names of the documents that have what clients wrote into the status of a built-in kind. */
export function statusPluralOf(plural: string): string {
  return `${plural}${statusSuffix}`
}

/** These documents only add to objects that are computed from jobs, and go with those. */
export const notePlurals = ['pods', 'runs']

export const statusSuffix = '_status'

export function parseDocumentName(document: string): (Named & { plural: string }) | undefined {
  const [, plural, namespace = '', name = ''] = /^k8s:([\w.-]+):([^:]*):(.+)$/.exec(document) ?? []
  return plural === undefined ? undefined : { plural, namespace, name }
}

/** The answer leaves room for the stamps that are added when the content is written. */
export function fitsOneRecord(content: Content): boolean {
  return pack({ ...content, relabelled: Number.MAX_SAFE_INTEGER }, partLength - 128) !== undefined
}

export function isPart(name: string): boolean {
  return name.startsWith(partPrefix)
}

function partNames(id: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${partPrefix}${id}:${i}`)
}

/** `text` is that of a document's record. It names no parts if it has the content itself. */
export function partsNamedBy(text: string): string[] {
  const [, id, count] = inParts.exec(text) ?? []
  return id === undefined ? [] : partNames(id, Number(count))
}

const shared = new WeakMap<ClusterView, Documents>()

/** The API and the ingress of an agent share their documents. */
export function documentsOf(backend: Pick<Backend, 'view' | 'sealer'>): Documents {
  const view = backend.view()
  if (!shared.has(view)) shared.set(view, new Documents(backend.sealer))
  return shared.get(view)!
}

/** The documents of one plural, by the keys of their objects. */
interface Shelf {
  readonly stored: Map<string, Stored>
  readonly keys: SortedKeys
}

/** Reads and writes documents. It follows the view, and reads again only the records that have changed. */
export class Documents {
  readonly #sealer: Backend['sealer']
  readonly #feed = new DocumentFeed()
  /** The names of the documents that have changed and are not read yet. */
  readonly #due = new Set<string>()
  /** These wait for their new parts, whose names are the values. Until then they are as they were before. */
  readonly #incomplete = new Map<string, readonly string[]>()
  /** These have arrived before the cluster key that opens them, whose name is the value. */
  readonly #locked = new Map<string, string>()
  readonly #all = new Map<string, Stored>()
  /** These cannot be unpacked. They count as missing, and the next write takes their place. */
  readonly #damaged = new WeakSet<Stored>()
  readonly #shelves = new Map<string, Shelf>()
  readonly #unpacked = new Unpacked()
  readonly large = new LargeObjects()
  /** Finds the names of documents by the terms of terms.ts. */
  readonly index = new TermIndex((terms: readonly string[]) => terms)

  constructor(sealer: Backend['sealer']) {
    this.#sealer = sealer
  }

  /** Brings the documents up to date. */
  read(view: ClusterView): this {
    this.#collect(view)
    for (const name of this.#due) this.#refresh(view, name)
    return this
  }

  /** Does the same in slices. After a start or a burst of writes, `read` would have much to do. */
  async catchUp(view: ClusterView): Promise<void> {
    this.#collect(view)
    await forEachInSlices(this.#due, (name) => this.#refresh(view, name))
  }

  get(name: string): Stored | undefined {
    const stored = this.#all.get(name)
    return stored && this.#damaged.has(stored) ? undefined : stored
  }

  has(name: string): boolean {
    return this.get(name) !== undefined
  }

  /** Returns the names of all documents, also of damaged ones. */
  names(): string[] {
    return [...this.#all.keys()]
  }

  plurals(): string[] {
    return [...this.#shelves.keys()]
  }

  /** Returns the keys of the objects, sorted: all, or those of one namespace. */
  keysOf(plural: string, namespace?: string): readonly string[] {
    return (
      this.#shelves.get(plural)?.keys.list(namespace === undefined ? '' : `${namespace}/`) ?? []
    )
  }

  /** They are in the order of `keysOf`. */
  storedAs(plural: string, namespace?: string): Stored[] {
    const shelf = this.#shelves.get(plural)
    return this.keysOf(plural, namespace).map((key) => shelf!.stored.get(key)!)
  }

  /** Returns the names of the documents that have been written, and whose parts have not all arrived. */
  incomplete(): string[] {
    return [...this.#incomplete.keys()]
  }

  locked(): string[] {
    return [...this.#locked.keys()]
  }

  /** Returns the parts that no document on this agent names. */
  unusedParts(view: ClusterView): DocumentView[] {
    const complete = [...this.read(view).#all.values()].flatMap(({ parts }) => parts)
    const used = new Set([...complete, ...[...this.#incomplete.values()].flat()])
    return view.documents(partPrefix).filter(({ name }) => !used.has(name))
  }

  /** Returns the content of a version that is no longer stored, such as one that has lost a merge. */
  open(view: ClusterView, name: string, body: DocumentBody): Content | Unreadable {
    const parts = partsNamedBy(body.text)
    const pieces =
      parts.length === 0 ? [{ name, body }] : parts.flatMap((part) => recordOf(view, part) ?? [])
    if (pieces.length < parts.length) return 'incomplete'
    const text = this.#textOf(pieces)
    if (text === undefined)
      return { missingKey: pieces.find((each) => this.#textOf([each]) === undefined)!.body.key! }
    return (unpack(text, contentSchema) as Content | undefined) ?? 'damaged'
  }

  /** Returns the changes that put `content` in the place of `held`. With null they delete it. */
  changes(name: string, content: Content | null, held: Stored | undefined): DocumentChange[] {
    const known = this.#all.get(name)
    const ifStamp = (known && this.#damaged.has(known) ? known : held)?.stamp ?? 0
    const dropped = (held?.parts ?? []).map((part) => ({ name: part, body: null }))
    if (content === null) return held ? [{ name, body: null, ifStamp }, ...dropped] : []
    const bodyOf = (of: string, text: string) =>
      content.object.kind === 'Secret' ? this.#sealer.seal(sealedAs(of), text) : { text }
    const json = Buffer.from(JSON.stringify(content))
    this.large.requireRoom(json.length, known?.bytes ?? 0)
    const packed = packJson(json)
    if (packed === undefined || packed.length > partsMax * partLength)
      throw withCode(413, `${name} is too large: make it smaller`)
    if (packed.length <= partLength)
      return [{ name, body: bodyOf(name, packed), ifStamp }, ...dropped]
    const [id, count] = [randomBytes(8).toString('hex'), Math.ceil(packed.length / partLength)]
    const parts = partNames(id, count).map((part, i) => ({
      name: part,
      body: bodyOf(part, packed.slice(i * partLength, (i + 1) * partLength)),
    }))
    return [...parts, { name, body: { text: `parts ${id} ${count}` }, ifStamp }, ...dropped]
  }

  #collect(view: ClusterView): void {
    let hasNewPart = false
    for (const name of this.#feed.take(view, this.#all.keys())) {
      if (belongsToJob(name) || name.startsWith('k8s:')) this.#due.add(name)
      hasNewPart ||= isPart(name)
    }
    for (const [name, key] of this.#locked) if (this.#hasKey(key)) this.#due.add(name)
    // A part is also written when it is encrypted with a new key.
    if (hasNewPart) for (const name of [...this.incomplete(), ...this.locked()]) this.#due.add(name)
  }

  #hasKey(key: string): boolean {
    return this.#sealer.standingOf({ key }) !== 'unknown'
  }

  #refresh(view: ClusterView, name: string): void {
    this.#due.delete(name)
    this.#incomplete.delete(name)
    const wasLocked = this.#locked.delete(name)
    const record = recordOf(view, name)
    if (record === undefined) return this.#keep(name, undefined, [])
    const { stamp, author, body } = record
    const known = this.#all.get(name)
    if (!wasLocked && known?.stamp === stamp && known.author === author) return
    const parts = partsNamedBy(body.text)
    const pieces =
      parts.length === 0 ? [record] : parts.flatMap((part) => recordOf(view, part) ?? [])
    if (pieces.length < parts.length) return void this.#incomplete.set(name, parts)
    // Most documents are never asked for, so what is unpacked here is not kept.
    const text = this.#textOf(pieces)
    const missing = pieces.find(({ body: { key } }) => key !== undefined && !this.#hasKey(key))
    if (missing !== undefined) this.#locked.set(name, missing.body.key!)
    const unpacked = text === undefined ? undefined : unpackSized(text, contentSchema)
    const content = unpacked?.content as Content | undefined
    const bytes = unpacked?.bytes ?? 0
    const lazy = this.#lazyContent(view, name, pieces, bytes)
    const stored = { name, stamp, author, bytes, parts, content: lazy }
    if (text !== undefined && content === undefined) this.#damaged.add(stored)
    const namespace = parseDocumentName(name)?.namespace ?? content?.object.metadata.namespace
    this.#keep(name, stored, content ? termsOfContent(content, namespace ?? '') : [])
  }

  #keep(name: string, stored: Stored | undefined, terms: readonly string[]): void {
    this.large.replace(this.#all.get(name)?.bytes ?? 0, stored?.bytes ?? 0)
    if (stored === undefined) this.#all.delete(name)
    else this.#all.set(name, stored)
    this.index.note(name, terms)
    const named = parseDocumentName(name)
    if (named === undefined) return
    const [shelf, key] = [this.#shelves.get(named.plural) ?? newShelf(), keyOf(named)]
    const had = shelf.stored.has(key)
    if (this.has(name)) shelf.stored.set(key, stored!)
    else shelf.stored.delete(key)
    if (had !== shelf.stored.has(key)) shelf.keys.touch(key)
    if (shelf.stored.size > 0) this.#shelves.set(named.plural, shelf)
    else this.#shelves.delete(named.plural)
  }

  #lazyContent(
    view: ClusterView,
    name: string,
    pieces: readonly DocumentView[],
    bytes: number,
  ): () => Content {
    // The key of a part is dropped some time after the part was encrypted with a newer one.
    const readable = (piece: DocumentView): DocumentView =>
      isPart(piece.name) && piece.body.key && !this.#hasKey(piece.body.key)
        ? (recordOf(view, piece.name) ?? piece)
        : piece
    return this.#unpacked.lazily(bytes, () => this.#unpack(name, pieces.map(readable)))
  }

  /** Returns undefined if no key of this agent opens it. */
  #textOf(pieces: readonly Pick<DocumentView, 'name' | 'body'>[]): string | undefined {
    const texts = pieces.map(({ name, body: { key, text } }) =>
      key === undefined ? text : this.#sealer.open(sealedAs(name), { key, text }),
    )
    return texts.includes(undefined) ? undefined : texts.join('')
  }

  #unpack(name: string, pieces: readonly DocumentView[]): Content {
    const content = unpack(this.#textOf(pieces) ?? '', contentSchema)
    if (content !== undefined) return content as Content
    const { key } = pieces[0]!.body
    throw withCode(
      500,
      `${name} is encrypted with key ${key}: give this node the cluster's current key file`,
    )
  }
}

function newShelf(): Shelf {
  const stored = new Map<string, Stored>()
  return { stored, keys: new SortedKeys(stored) }
}

function recordOf(view: ClusterView, name: string): DocumentView | undefined {
  const record = view.record(kinds.document.key(name))
  const body = kinds.document.read(record?.body ?? null)
  return body && { name, body, stamp: record!.stamp, author: record!.author }
}
