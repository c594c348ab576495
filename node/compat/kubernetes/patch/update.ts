/** Notes the owners after a write that is no apply. Such a write never conflicts: it takes what it changes. */

import { isEqual, isObject, type Json, type JsonObject } from '../../shared/json.ts'
import { checkFields } from '../schema/check.ts'
import { badRequest } from '../schema/status-error.ts'
import { type KindName, shapeOf, structOf } from '../schema/types.ts'
import { compare } from './fields.ts'
import {
  isSameOwner,
  less,
  managedFieldsOf,
  type Owner,
  ownable,
  readOwners,
  type Writer,
  withOwners,
} from './owners.ts'

/** Kubernetes has the same limit. Older managers become one, so ever new names cannot fill the object. */
const updatersLimit = 10
const managerLength = 128

/** The name of a writer: the parameter `fieldManager`, or else the name of its program. Throws a 400. */
export function managerOf(fieldManager: string | undefined, userAgent: string | undefined): string {
  if (!fieldManager) return userAgent?.split('/')[0]?.slice(0, managerLength) || 'unknown'
  if (fieldManager.length <= managerLength && !/\p{C}/u.test(fieldManager)) return fieldManager
  throw badRequest(`fieldManager must have at most ${managerLength} printable characters`)
}

/**
 * Returns `next` with its `metadata.managedFields`. A client may write those itself, as kubectl does when it moves an
 * object to server-side apply, and `[{}]` clears them. An object that has no owners gets none before its first apply.
 */
export function recordUpdate(
  kind: KindName,
  live: JsonObject | undefined,
  next: JsonObject,
  writer: Writer,
): JsonObject {
  if (!writer.subresource && isEqual(managedFieldsOf(next), [{}])) return withOwners(next, [])
  const given = writer.subresource ? [] : readOwners(next)
  const owners = given.length > 0 ? given : readOwners(live)
  if (live !== undefined && owners.length === 0) return withOwners(next, [])
  return withOwners(next, capped(afterUpdate(kind, live, next, owners, writer)))
}

/** What Go has before anything is written into it. */
export function emptyObject(kind: KindName): JsonObject {
  const empty = checkFields(kind, {}, 'Ignore').object
  return kind.schema === undefined ? withKeptLists(empty, shapeOf(kind).type) : empty
}

/** Go always writes some lists, such as `containers`. So nobody owns such a list itself, only its elements. */
function withKeptLists(empty: JsonObject, type: string): JsonObject {
  const entries = [...(structOf(type)?.fields ?? [])].flatMap(([name, field]): [string, Json][] => {
    if (field.listType !== undefined && field.zero === 'kept') return [[name, []]]
    const inner = empty[name]
    return isObject(inner) ? [[name, withKeptLists(inner, field.type)]] : []
  })
  return Object.fromEntries(entries)
}

export function afterUpdate(
  kind: KindName,
  live: JsonObject | undefined,
  next: JsonObject,
  owners: readonly Owner[],
  writer: Writer,
): Owner[] {
  const [before, after] = [withOwners(live ?? emptyObject(kind), []), withOwners(next, [])]
  const { written, removed } = compare(before, after, shapeOf(kind))
  const left = owners.map((owner) => ({ ...owner, fields: less(owner.fields, written, removed) }))
  const fields = ownable(written, kind, writer)
  if (fields.size === 0) return left
  const self: Owner = { ...writer, operation: 'Update', apiVersion: kind.apiVersion, fields }
  for (const path of left.find((owner) => isSameOwner(owner, self))?.fields ?? []) fields.add(path)
  return [...left.filter((owner) => !isSameOwner(owner, self)), self]
}

function capped(owners: readonly Owner[]): readonly Owner[] {
  const updaters = owners.filter((each) => each.operation === 'Update' && each.fields.size > 0)
  if (updaters.length <= updatersLimit) return owners
  updaters.sort((a, b) => Date.parse(a.time ?? '0') - Date.parse(b.time ?? '0'))
  const old = new Set(updaters.slice(0, 1 - updatersLimit))
  const fields = new Set([...old].flatMap((owner) => [...owner.fields]))
  const ancient = {
    ...[...old].at(-1)!,
    manager: 'ancient-changes',
    subresource: undefined,
    fields,
  }
  return [...owners.filter((owner) => !old.has(owner)), ancient]
}
