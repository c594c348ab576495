/**
 * A three-way merge. A job can say more than a manifest, and a manifest more than a job. So a change on one side is
 * carried over to the other as a difference, which leaves alone what the first side cannot express.
 */
import { isEqual, isObject, type Json, type JsonObject, own } from '../schema/json.ts'

type Value = Json | undefined

/** Returns `target` with the changes that lead from `before` to `after`. Items of lists are told apart by `name`. */
export function carryOver(target: Value, before: Value, after: Value): Value {
  if (isEqual(before, after)) return target
  if (isObject(target) && isObject(before) && isObject(after))
    return ofFields(target, before, after)
  const [mine, from, to] = [byName(target), byName(before), byName(after)]
  return mine && from && to ? Object.values(ofFields(mine, from, to)) : after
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
