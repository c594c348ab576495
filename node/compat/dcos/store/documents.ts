/**
 * What clients have to get back word for word is in replicated documents, as compressed JSON. The document that has the
 * id of a job is that of Kubernetes, so these have names of their own, and one job can have both.
 */
import { millisOf, type Stamp } from '../../../../protocol/base/id.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import type { Schema } from '../../../../protocol/base/schema.ts'
import type { DocumentChange } from '../../../../protocol/contract/request.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import type { DocumentBody } from '../../../../protocol/records/document.ts'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { anyNumber, having, many, maybe, unlimitedText } from '../../../base/json/shapes.ts'
import type { Note } from '../../shared/conversion.ts'
import { pack, unpack } from '../../shared/documents.ts'
import { Refusal } from '../../shared/refusal.ts'
import type { Written } from '../translate/change.ts'
import type { Kind } from '../translate/dialect.ts'

export type Shelf = Kind | 'group' | 'cosmos'

/** The document of an app, a pod, or a job of Metronome or Chronos. */
export interface Content<T> extends Written<T> {
  /** The id of the deployment that has written this. All apps of one request have the same. */
  readonly deployment: string
  readonly warnings: readonly Note[]
  /** The versions before this one, the newest first. */
  readonly earlier: readonly (Written<T> & { readonly at: number })[]
  /** Somebody has cancelled the deployment of this time. The document is younger, and yet it is no new version. */
  readonly cancelled?: number
  /** Somebody has sent the version of this time again, which makes no new one either. */
  readonly repeated?: number
  /** The write has respected the lock, so the deployment before it was over. */
  readonly isUnforced?: boolean
}

export interface Stored<C> {
  readonly stamp: Stamp
  readonly content: C
}

export function nameOf(shelf: Shelf, id: string): string {
  return `dcos:${shelf}:${id}`
}

const written = { definition: having({}), picture: having({}) }
const contentSchema = having({
  ...{ ...written, deployment: unlimitedText, warnings: many(having({})) },
  ...{ cancelled: maybe(anyNumber), repeated: maybe(anyNumber) },
  earlier: many(having({ ...written, at: anyNumber })),
})
const otherSchemas: { readonly [shelf in Shelf]?: Schema<unknown> } = {
  group: having({ dependencies: many(unlimitedText), deployment: maybe(unlimitedText) }),
  cosmos: having({ all: many(having({ name: unlimitedText, uri: unlimitedText })) }),
}

const unpacked = remembered(({ text }: DocumentBody, shelf: Shelf) =>
  unpack(text, otherSchemas[shelf] ?? contentSchema),
)

/** A document that cannot be read counts as missing, and the next write takes its place. */
export function storedAs<C>(view: ClusterView, shelf: Shelf, id: string): Stored<C> | undefined {
  const record = view.record(kinds.document.key(nameOf(shelf, id)))
  const body = kinds.document.read(record?.body ?? null)
  const content = body && unpacked(body, shelf)
  return content === undefined ? undefined : { stamp: record!.stamp, content: content as C }
}

/** Returns the ids of the documents that can be read. */
export function idsOn(view: ClusterView, shelf: Shelf): string[] {
  return keysOn(view, shelf)
    .map((key) => idInKey(shelf, key))
    .filter((id) => storedAs(view, shelf, id) !== undefined)
}

/** Returns the keys of the records, also of those that cannot be read. This costs far less than `idsOn`. */
export function keysOn(view: ClusterView, shelf: Shelf): readonly string[] {
  return view.keys(kinds.document.key(nameOf(shelf, '')))
}

export function idInKey(shelf: Shelf, key: string): string {
  return kinds.document.idsOf(key)[0].slice(nameOf(shelf, '').length)
}

export function timeOf({ stamp, content }: Stored<Content<unknown>>): number {
  return content.cancelled ?? content.repeated ?? millisOf(stamp)
}

/** Returns the change that puts the content in the place of what the view has. The oldest versions make room. */
export function put<C extends object>(
  view: ClusterView,
  shelf: Shelf,
  id: string,
  content: (C & { readonly earlier?: readonly unknown[] }) | null,
): DocumentChange {
  const name = nameOf(shelf, id)
  const held = view.record(kinds.document.key(name))
  const ifStamp = held?.body ? held.stamp : 0
  if (content === null) return { name, body: null, ifStamp }
  const text = pack(content, limits.documentLength)
  if (text !== undefined) return { name, body: { text }, ifStamp }
  const { earlier = [] } = content
  if (earlier.length === 0)
    throw new Refusal(413, `The definition of /${id} is too large. Move long texts into files.`)
  return put(view, shelf, id, { ...content, earlier: earlier.slice(0, earlier.length >> 1) })
}
