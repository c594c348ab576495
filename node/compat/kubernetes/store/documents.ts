/**
 * Keeps objects in replicated documents. A document is compressed JSON, and that of a Secret is sealed. What is too
 * long for one record is split into parts, whose names are new with each write, so parts of two writes are never
 * joined.
 */
import { randomBytes } from 'node:crypto'
import type { MemberId, Stamp } from '../../../../protocol/base/id.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView, DocumentView } from '../../../../protocol/contract/view.ts'
import type { Backend } from '../../../api/backend.ts'
import { anyNumber, having, many, mapOf, maybe, unlimitedText } from '../../../base/json/shapes.ts'
import { sealedAs } from '../../../tasks/secrets/sealer.ts'
import { pack, unpack } from '../../shared/documents.ts'
import type { Fields, KubeObject, Named } from '../objects/object.ts'
import { withCode } from '../objects/refusals.ts'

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
  /** The names of its parts. */
  readonly parts: readonly string[]
  /** Throws 500 if no key of this agent opens it. */
  content(): Content
}

/** Sealing makes 4 characters of 3, so a part stays below the 61,440 of a document. */
const partLength = 45_000
const partPrefix = 'k8s-part:'
const inParts = /^parts (\w+) (\d{1,2})$/

/** The name of an object's document. A workload's has the id of its job instead. */
export function documentOf(plural: string, { namespace, name }: Named): string {
  return `k8s:${plural}:${namespace}:${name}`
}

export function parseDocumentName(document: string): (Named & { plural: string }) | undefined {
  const [, plural, namespace = '', name = ''] = /^k8s:(\w+):([^:]*):(.+)$/.exec(document) ?? []
  return plural === undefined ? undefined : { plural, namespace, name }
}

/** The answer leaves room for `relabelled`, which is added when the content is written. */
export function fitsOneRecord(content: Content): boolean {
  return pack({ ...content, relabelled: Number.MAX_SAFE_INTEGER }, partLength - 64) !== undefined
}

export function isNewPart({ name, body }: DocumentChange): boolean {
  return body !== null && name.startsWith(partPrefix)
}

function partNames(id: string, count: number): string[] {
  return Array.from({ length: count }, (_, i) => `${partPrefix}${id}:${i}`)
}

/** Reads and writes documents. It remembers only what it has unpacked, and that only while the record is the same. */
export class Documents {
  readonly #sealer: Backend['sealer']
  #digest = ''
  #all = new Map<string, Stored>()
  #sound = new Map<string, Stored>()
  #strayParts: readonly DocumentView[] = []
  /** These cannot be unpacked. They count as missing, and the next write takes their place. */
  readonly #damaged = new WeakSet<Stored>()

  constructor(sealer: Backend['sealer']) {
    this.#sealer = sealer
  }

  /** Returns all documents by name. An object whose new parts are still on their way is as it was before. */
  read(view: ClusterView): ReadonlyMap<string, Stored> {
    if (view.digest() === this.#digest) return this.#sound
    const records = new Map(view.documents().map((each) => [each.name, each]))
    const all = new Map<string, Stored>()
    for (const record of records.values()) {
      if (record.name.startsWith(partPrefix)) continue
      const known = this.#all.get(record.name)
      const isSame = known?.stamp === record.stamp && known.author === record.author
      const stored = isSame ? known : (this.#stored(record, records) ?? known)
      if (stored !== undefined) all.set(record.name, stored)
    }
    const used = new Set([...all.values()].flatMap(({ parts }) => parts))
    this.#strayParts = [...records.values()].filter(
      ({ name }) => name.startsWith(partPrefix) && !used.has(name),
    )
    this.#digest = view.digest()
    this.#all = all
    this.#sound = new Map([...all].filter(([, stored]) => !this.#damaged.has(stored)))
    return this.#sound
  }

  /** The parts that belonged to no object at the last `read`, as those of a write that has lost to another. */
  get strayParts(): readonly DocumentView[] {
    return this.#strayParts
  }

  /** Returns the changes that put `content` in the place of `held`. With null they delete it. */
  changes(name: string, content: Content | null, held: Stored | undefined): DocumentChange[] {
    const known = this.#all.get(name)
    const ifStamp = (known && this.#damaged.has(known) ? known : held)?.stamp ?? 0
    const dropped = (held?.parts ?? []).map((part) => ({ name: part, body: null }))
    if (content === null) return held ? [{ name, body: null, ifStamp }, ...dropped] : []
    const bodyOf = (of: string, text: string) =>
      content.object.kind === 'Secret' ? this.#sealer.seal(sealedAs(of), text) : { text }
    const packed = pack(content)
    if (packed === undefined) throw withCode(413, `${name} is too large: make it smaller`)
    if (packed.length <= partLength)
      return [{ name, body: bodyOf(name, packed), ifStamp }, ...dropped]
    const [id, count] = [randomBytes(8).toString('hex'), Math.ceil(packed.length / partLength)]
    const parts = partNames(id, count).map((part, i) => ({
      name: part,
      body: bodyOf(part, packed.slice(i * partLength, (i + 1) * partLength)),
    }))
    return [...parts, { name, body: { text: `parts ${id} ${count}` }, ifStamp }, ...dropped]
  }

  #stored(record: DocumentView, records: ReadonlyMap<string, DocumentView>): Stored | undefined {
    const { name, stamp, author, body } = record
    const [, id, count] = inParts.exec(body.text) ?? []
    const parts = id === undefined ? [] : partNames(id, Number(count))
    if (!parts.every((part) => records.has(part))) return undefined
    const pieces = id === undefined ? [record] : parts.map((part) => records.get(part)!)
    let content: Content | undefined
    const stored = {
      name,
      stamp,
      author,
      parts,
      content: () => (content ??= this.#unpack(name, pieces)),
    }
    // Most documents are never asked for, so what is unpacked here is not kept.
    const text = this.#textOf(pieces)
    if (text !== undefined && unpack(text, contentSchema) === undefined) this.#damaged.add(stored)
    return stored
  }

  /** Returns undefined if no key of this agent opens it. */
  #textOf(pieces: readonly DocumentView[]): string | undefined {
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
