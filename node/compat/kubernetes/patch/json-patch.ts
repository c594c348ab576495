/**
 * RFC 6902, with the liberties that Kubernetes takes and scripts rely on: `replace` may name a key that is not there,
 * a missing value passes the `test` for null, and a negative index counts from the end.
 */

import { isEqual, isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { requireBounded, tooLarge } from '../schema/body.ts'
import { badRequest, StatusError } from '../schema/status-error.ts'

/** Each may move the elements of a list: 1,000 × 50,000 elements take some 50 ms. */
const operationsLimit = 1000
/** Each copy can double the object, so 30 of them would fill the memory. */
const copiedBytesLimit = 1024 * 1024
/** No path of a real object is nearly as long. With the bounds of a body, this bounds the depth of the result. */
const pathLimit = 32

/** A key in an object, or an index in a list. */
interface Place {
  readonly parent: JsonObject | Json[]
  readonly key: string
  readonly pointer: string
}

export function jsonPatch(live: JsonObject, patch: Json): Json | undefined {
  if (!Array.isArray(patch) || !patch.every(isObject))
    throw badRequest('a JSON patch must be a list of operations')
  if (patch.length > operationsLimit) throw tooLarge(`has more than ${operationsLimit} operations`)
  // With a holder, the whole object has a place like each of its parts.
  const holder: JsonObject = { '': structuredClone(live) }
  const budget = { bytes: copiedBytesLimit }
  for (const operation of structuredClone(patch)) perform(holder, operation, budget)
  return holder['']
}

function perform(holder: JsonObject, operation: JsonObject, budget: { bytes: number }): void {
  const { op, path, from, value = null } = operation
  const at = (pointer: Json | undefined) => placeOf(holder, pointer)
  if (op === 'add') add(at(path), value)
  else if (op === 'remove') remove(at(path))
  else if (op === 'replace') replace(at(path), value)
  else if (op === 'move' || op === 'copy') {
    const source = read(at(from)) ?? fail(at(from), 'does not exist')
    // Many moves could nest a value without bound, so they are checked and paid for like copies.
    requireBounded(source)
    budget.bytes -= JSON.stringify(source).length
    if (budget.bytes < 0) throw tooLarge(`copies more than ${copiedBytesLimit} bytes`)
    if (op === 'move') remove(at(from))
    add(at(path), structuredClone(source))
  } else if (op !== 'test') throw badRequest('op must be add, remove, replace, move, copy or test')
  else if (!isEqual(read(at(path)) ?? null, value)) fail(at(path), 'has another value than tested')
}

function placeOf(holder: JsonObject, pointer: Json | undefined): Place {
  if (typeof pointer !== 'string' || !/^(\/|$)/.test(pointer))
    throw badRequest('a path of a JSON patch must begin with /')
  const keys = pointer.split('/').map((key) => key.replaceAll('~1', '/').replaceAll('~0', '~'))
  if (keys.length > pathLimit) throw tooLarge(`has a path of more than ${pathLimit} keys`)
  if (keys.includes('__proto__')) throw badRequest('no key may be __proto__: rename it')
  let place: Place = { parent: holder, key: '', pointer }
  for (const key of keys.slice(1)) {
    const parent = read(place)
    if (typeof parent !== 'object' || parent === null)
      fail(place, 'is missing its parent: add that first')
    place = { parent, key, pointer }
  }
  return place
}

function fail({ pointer }: Place, fault: string): never {
  const message = `the JSON patch does not apply: ${pointer.slice(0, 256)} ${fault}`
  // kubectl prints only the causes of a 422.
  throw new StatusError(422, 'Invalid', message, { causes: [{ field: 'patch', message }] })
}

/** The index in a list that has so many places. */
function indexOf(place: Place, places: number): number {
  const index = /^-?\d{1,9}$/.test(place.key) ? Number(place.key) : Number.NaN
  if (!(index >= -places && index < places)) fail(place, 'is not an index of the list')
  return index < 0 ? index + places : index
}

function read(place: Place): Json | undefined {
  const { parent, key } = place
  return Array.isArray(parent) ? parent[indexOf(place, parent.length)] : own(parent, key)
}

function add(place: Place, value: Json): void {
  const { parent, key } = place
  if (!Array.isArray(parent)) parent[key] = value
  else if (key === '-') parent.push(value)
  else parent.splice(indexOf(place, parent.length + 1), 0, value)
}

function replace(place: Place, value: Json): void {
  const { parent, key } = place
  if (Array.isArray(parent)) parent[indexOf(place, parent.length)] = value
  else parent[key] = value
}

function remove(place: Place): void {
  const { parent, key } = place
  if (read(place) === undefined) fail(place, 'does not exist')
  if (Array.isArray(parent)) parent.splice(indexOf(place, parent.length), 1)
  else delete parent[key]
}
