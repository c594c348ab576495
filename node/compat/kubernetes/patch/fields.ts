/**
 * The fields of an object, as server-side apply sees them: what can have an owner. The reference is
 * sigs.k8s.io/structured-merge-diff.
 *
 * A step to a field is written as in `managedFields`: `f:name` into a struct or a map, `k:{"name":"web"}` to an element
 * of a list with keys, and `v:"text"` to one of a set. A path has a line for each step, in JSON.
 */

import { isEqual, isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { tooLarge } from '../schema/body.ts'
import { childOf, defaultOf, elementOf, isAtomic, type Shape } from '../schema/types.ts'

export type Path = string
export type FieldSet = ReadonlySet<Path>

/** Real paths have up to 500 characters. With 50,000 values in an object, its paths take at most 50 MiB. */
const pathLength = 1024

export function pathTo(parent: Path, step: string): Path {
  const path = `${parent}\n${JSON.stringify(step)}`
  if (path.length > pathLength) throw tooLarge(`has a path of more than ${pathLength} characters`)
  return path
}

export function stepsOf(path: Path): string[] {
  const lines = path.split('\n').slice(1)
  return lines.map((line) => JSON.parse(line))
}

export interface Part {
  readonly value: Json
  readonly shape: Shape
  /** The list has several elements with this key, such as two variables of one name. They count as one value. */
  readonly isRepeated?: boolean
}

/** The parts of a value by their steps, in order. Undefined if it is one value, which is replaced as a whole. */
export function partsOf({ value, shape }: Part): Map<string, Part> | undefined {
  if (Array.isArray(value)) return shape.listType && elementsOf(value, shape)
  if (!isObject(value) || isAtomic(shape)) return undefined
  const entries = Object.entries(value)
  return new Map(
    entries.map(([key, part]) => [`f:${key}`, { value: part, shape: childOf(shape, key) }]),
  )
}

function elementsOf(list: Json[], shape: Shape): Map<string, Part> {
  const groups = [...Map.groupBy(list, (element) => stepTo(element, shape))]
  const partOf = (group: Json[]): Part =>
    group.length === 1
      ? { value: group[0]!, shape: elementOf(shape) }
      : { value: group, shape: { type: 'any' }, isRepeated: true }
  return new Map(groups.map(([step, group]) => [step, partOf(group)]))
}

/** A key that is left out counts with its default, as the protocol of a port does. */
function stepTo(element: Json, shape: Shape): string {
  const { keys } = shape
  if (keys === undefined) return `v:${JSON.stringify(element)}`
  const valueAt = (key: string) => own(element, key) ?? defaultOf(elementOf(shape), key)
  return `k:${JSON.stringify(Object.fromEntries(keys.toSorted().map((key) => [key, valueAt(key)])))}`
}

/** The reverse of `partsOf`: a list or an object like `model`, with these parts. */
export function assemble(model: Json, parts: Iterable<readonly [string, Part]>): Json {
  if (Array.isArray(model))
    return [...parts].flatMap(([, { value, isRepeated }]) => (isRepeated ? value : [value]))
  return Object.fromEntries([...parts].map(([step, { value }]) => [step.slice(2), value]))
}

export interface Changes {
  /** Fields that are new or have another value. */
  readonly written: Set<Path>
  readonly removed: Set<Path>
}

export function compare(before: JsonObject, after: JsonObject, shape: Shape): Changes {
  const changes: Changes = { written: new Set(), removed: new Set() }
  const visit = (path: Path, old: Part | undefined, next: Part | undefined) => {
    if (old && next && isEqual(old.value, next.value)) return
    const [oldParts, nextParts] = [old && partsOf(old), next && partsOf(next)]
    if (next === undefined) changes.removed.add(path)
    else if (!oldParts || !nextParts) changes.written.add(path)
    for (const step of new Set([...(oldParts?.keys() ?? []), ...(nextParts?.keys() ?? [])]))
      visit(pathTo(path, step), oldParts?.get(step), nextParts?.get(step))
  }
  visit('', { value: before, shape }, { value: after, shape })
  return changes
}

/** What an applied object claims: its single values, its elements of lists, and its empty objects. */
export function claimsOf(object: JsonObject, shape: Shape): Set<Path> {
  const claims = new Set<Path>()
  const visit = (path: Path, part: Part, isElement: boolean) => {
    const parts = partsOf(part)
    const isList = Array.isArray(part.value)
    if (parts === undefined || isElement || (parts.size === 0 && !isList)) claims.add(path)
    for (const [step, inner] of parts ?? []) visit(pathTo(path, step), inner, isList)
  }
  visit('', { value: object, shape }, false)
  return claims
}

/** The path as messages have it: `.spec.containers[name="web"].image`. */
export function showPath(path: Path): string {
  const show = (step: string) => {
    const rest = step.slice(2)
    if (step.startsWith('f:')) return `.${rest}`
    if (step.startsWith('v:')) return `[=${rest}]`
    const keys = Object.entries(JSON.parse(rest))
    return `[${keys.map(([key, value]) => `${key}=${JSON.stringify(value)}`).join(',')}]`
  }
  return stepsOf(path).map(show).join('')
}
