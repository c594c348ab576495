/**
 * Divides lists into pages. The cursor is the sort key of the last item that was sent. So the next page begins at
 * the right place even if that item, or thousands before it, are gone by then, and the server keeps nothing for a
 * client.
 */
import { lowerBound } from '../../protocol/base/list.ts'
import { list, object, optional, text } from '../../protocol/base/schema.ts'
import { attempt } from '../base/attempt.ts'
import { httpLimits } from '../base/limits.ts'
import { Slices } from '../base/slices.ts'
import { parameterProblem } from './parameter.ts'
import type { Shape } from './route.ts'

export type SortKey = readonly (string | number)[]

export interface Page<T> {
  items: T[]
  cursor?: string
}

interface PageRequest {
  readonly limit: number | undefined
  readonly cursor: string | undefined
}

/** `items` must be in the order of their keys. Only those of the page are passed to `present`. */
export function page<T, U = T>(
  items: readonly T[],
  keyOf: (item: T) => SortKey,
  { limit = httpLimits.pageItems, cursor }: PageRequest,
  present = (item: T) => item as unknown as U,
): Page<U> {
  const start = cursor === undefined ? 0 : firstAfter(items, keyOf, readCursor(cursor))
  const shown = items.slice(start, start + limit)
  const last = shown.at(-1)
  const more = last !== undefined && start + limit < items.length
  return { items: shown.map(present), ...(more && { cursor: writeCursor(keyOf(last)) }) }
}

/** A list whose items are read only when a page needs them. */
export interface LazyList<T> {
  /** Sorted. */
  readonly names: readonly string[]
  /** Returns the items of one name, in the order of their keys. The name may be gone by now. */
  itemsOf(name: string): readonly T[]
  /** The first part of a key is the name. */
  keyOf(item: T): SortKey
}

/** The same as `page`, but it costs only what it has to look at, and reads in slices. */
export async function lazyPage<T, U>(
  { names, itemsOf, keyOf }: LazyList<T>,
  { limit = httpLimits.pageItems, cursor }: PageRequest,
  present: (item: T) => U,
): Promise<Page<U>> {
  const after = cursor === undefined ? [] : readCursor(cursor)
  const items: U[] = []
  let last: T | undefined
  const slices = new Slices()
  const start = lowerBound(names, (name) => compareKeys([name], after.slice(0, 1)) < 0)
  for (let at = start; at < names.length; at++) {
    for (const item of itemsOf(names[at]!)) {
      if (at === start && compareKeys(keyOf(item), after) <= 0) continue
      if (items.length === limit) return { items, cursor: writeCursor(keyOf(last!)) }
      items.push(present(item))
      last = item
      if (slices.isOver) await slices.pause()
    }
    if (slices.isOver) await slices.pause()
  }
  return { items }
}

export function listOf(shape: Shape): Shape {
  const items = list(shape.schema, httpLimits.pageItemsMax)
  const schema = object({ items, cursor: optional(text({ max: 1024 })) })
  return { name: `${shape.name}List`, schema }
}

function firstAfter<T>(items: readonly T[], keyOf: (item: T) => SortKey, key: SortKey): number {
  return lowerBound(items, (item) => compareKeys(keyOf(item), key) <= 0)
}

export function compareKeys(a: SortKey, b: SortKey): number {
  for (let i = 0; i < Math.min(a.length, b.length); i++) {
    const [one, other] = [a[i]!, b[i]!]
    if (one !== other) return one < other ? -1 : 1
  }
  return a.length - b.length
}

function writeCursor(key: SortKey): string {
  return Buffer.from(JSON.stringify(key)).toString('base64url')
}

function readCursor(cursor: string): SortKey {
  const key: unknown = attempt(() => JSON.parse(Buffer.from(cursor, 'base64url').toString()))
  const isPart = (part: unknown) => typeof part === 'string' || typeof part === 'number'
  if (Array.isArray(key) && key.every(isPart)) return key
  throw parameterProblem([{ path: '?cursor', message: 'is not a cursor of this list' }])
}
