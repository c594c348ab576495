/**
 * A three-way merge. A job can say more than a manifest, and a manifest more than a job. So a change on one side is
 * carried over to the other as a difference, which leaves alone what the first side cannot express.
 */
import { isEqual, isObject, type Json, type JsonObject, own } from './json.ts'

type Value = Json | undefined

/** Returns `target` with the changes that lead from `before` to `after`. Items of lists are told apart by `name`. */
export function carryOver(target: Value, before: Value, after: Value): Value {
  if (isEqual(before, after)) return target
  if (isObject(target) && isObject(before) && isObject(after))
    return ofFields(target, before, after)
  const [mine, from, to] = [byName(target), byName(before), byName(after)]
  return mine && from && to ? ofItems(mine, from, to) : after
}

/** The order of the items is carried over, too, unless the target has an order of its own. */
function ofItems(target: JsonObject, before: JsonObject, after: JsonObject): Json[] {
  const merged = ofFields(target, before, after)
  const shared = (of: JsonObject, other: JsonObject) =>
    Object.keys(of).filter((key) => key in other)
  if (!isEqual(shared(target, before), shared(before, target))) return Object.values(merged)
  const ordered = shared(after, merged)
  return Object.keys(merged).map((key) => merged[key in after ? ordered.shift()! : key]!)
}

function ofFields(target: JsonObject, before: JsonObject, after: JsonObject): JsonObject {
  const keys = new Set([target, after].flatMap(Object.keys))
  const merged = [...keys].map((key) => [
    key,
    carryOver(own(target, key), own(before, key), own(after, key)),
  ])
  return Object.fromEntries(merged.filter(([, value]) => value !== undefined))
}

function byName(list: Value): JsonObject | undefined {
  if (!Array.isArray(list) || !list.every((item) => own(item, 'name') !== undefined))
    return undefined
  // An object would put a key of digits before the others.
  const named = Object.fromEntries(list.map((item) => [` ${own(item, 'name')}`, item]))
  return Object.keys(named).length === list.length ? named : undefined
}
