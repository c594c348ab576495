/**
 * The strategic merge patch, which `kubectl apply`, `edit` and `set` send. It is a merge patch whose lists merge by a
 * key where the type says so, with the directives `$patch`, `$retainKeys`, `$setElementOrder/…` and
 * `$deleteFromPrimitiveList/…`. The reference is `k8s.io/apimachinery/pkg/util/strategicpatch`.
 */
import { isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { badRequest } from '../schema/status-error.ts'
import { childOf, elementOf, type Shape } from '../schema/types.ts'

const orderPrefix = '$setElementOrder/'
const deletePrefix = '$deleteFromPrimitiveList/'

/** Returns undefined where the patch takes the value away. */
export function strategicMerge(
  live: Json | undefined,
  patch: Json,
  shape: Shape,
): Json | undefined {
  if (isObject(patch)) {
    if (patch.$patch === 'delete') return isObject(live) ? {} : undefined
    return mergeObject(isObject(live) ? live : {}, patch, shape)
  }
  if (!Array.isArray(patch)) return patch ?? undefined
  if (Array.isArray(live) && shape.patchStrategy?.includes('merge'))
    return mergeList(live, patch, shape)
  return newElements(patch, shape)
}

function mergeObject(live: JsonObject, patch: JsonObject, shape: Shape): JsonObject {
  const { $patch, $retainKeys, ...changes } = patch
  if ($patch !== undefined && $patch !== 'replace') throw unknownDirective()
  const merged = new Map($patch === 'replace' ? [] : Object.entries(live))
  if ($retainKeys !== undefined) retain(merged, listAt('$retainKeys', $retainKeys), changes)
  for (const [key, value] of Object.entries(changes)) {
    if (isListDirective(key)) continue
    const result = strategicMerge(merged.get(key), value, childOf(shape, key))
    if (result === undefined) merged.delete(key)
    else merged.set(key, result)
  }
  for (const directive of Object.keys(changes).filter(isListDirective)) {
    const key = directive.slice(directive.indexOf('/') + 1)
    const [list, given] = [merged.get(key), listAt(directive, changes[directive])]
    if (!Array.isArray(list)) continue
    const before = own(live, key)
    const result = directive.startsWith(deletePrefix)
      ? without(list, new Set(given), {})
      : arrange(list, given, Array.isArray(before) ? before : [], childOf(shape, key))
    merged.set(key, result)
  }
  return Object.fromEntries(merged)
}

function isListDirective(key: string): boolean {
  return key.startsWith(orderPrefix) || key.startsWith(deletePrefix)
}

function listAt(directive: string, value: Json | undefined): Json[] {
  if (Array.isArray(value)) return value
  throw badRequest(`${directive.slice(0, 256)} must be a list`)
}

function unknownDirective() {
  return badRequest('$patch must be "replace" or "delete"')
}

function retain(merged: Map<string, Json>, keys: readonly Json[], changes: JsonObject): void {
  const retained = new Set(keys)
  for (const [key, value] of Object.entries(changes))
    if (value !== null && !isListDirective(key) && !retained.has(key))
      throw badRequest(`$retainKeys must name ${key.slice(0, 256)}, because the patch sets it`)
  for (const key of merged.keys()) if (!retained.has(key)) merged.delete(key)
}

const directiveOf = (element: Json) => own(element, '$patch')

/** The elements of a list that has nothing to merge with, without the directives in them. */
function newElements(patch: readonly Json[], shape: Shape): Json[] {
  const plain = patch.filter((element) => directiveOf(element) === undefined)
  return plain.map((element) => strategicMerge(undefined, element, elementOf(shape)) ?? null)
}

/** What tells an element from the others. */
function identityOf(element: Json, { mergeKey }: Pick<Shape, 'mergeKey'>): Json {
  const identity = mergeKey === undefined ? element : own(element, mergeKey)
  if (identity !== undefined) return identity
  const shown = JSON.stringify(element).slice(0, 256)
  throw badRequest(`${shown} does not contain declared merge key: ${mergeKey}`)
}

function without(list: Json[], gone: ReadonlySet<Json>, shape: Pick<Shape, 'mergeKey'>): Json[] {
  return list.filter((element) => !gone.has(identityOf(element, shape)))
}

/** The index of the first element with each identity. Two ports may have one number, for TCP and for UDP. */
function positionsIn(list: readonly Json[], shape: Shape): Map<Json, number> {
  return new Map(list.map((element, i) => [identityOf(element, shape), i] as const).reverse())
}

function mergeList(live: Json[], patch: Json[], shape: Shape): Json[] {
  if (shape.mergeKey === undefined)
    return arrange([...new Set([...live, ...patch])], patch, live, shape)
  const { none = [], replace, delete: deleted = [], ...others } = Object.groupBy(patch, kindOf)
  if (Object.keys(others).length > 0) throw unknownDirective()
  if (replace !== undefined) return newElements(patch, shape)
  const merged = without(live, new Set(deleted.map((each) => identityOf(each, shape))), shape)
  const positions = positionsIn(merged, shape)
  const changed = new Set<number>()
  for (const element of none) {
    const index = positions.get(identityOf(element, shape)) ?? merged.length
    positions.set(identityOf(element, shape), index)
    // Each merge costs as much as the element is large, so one element must not be merged thousands of times.
    if (changed.has(index) && none.length > repeatingListLimit)
      throw badRequest(`a long list of the patch repeats a ${shape.mergeKey}: give each once`)
    changed.add(index)
    merged[index] = strategicMerge(merged[index], element, elementOf(shape))!
  }
  return arrange(merged, none, live, shape)
}

/** 100 merges into an element with 50,000 values take about a second. */
const repeatingListLimit = 100

function kindOf(element: Json): 'none' | 'replace' | 'delete' | 'other' {
  const directive = directiveOf(element) ?? 'none'
  return directive === 'none' || directive === 'replace' || directive === 'delete'
    ? directive
    : 'other'
}

/**
 * The elements that `order` names come in that order, and the others stay in theirs. Where the two rows meet, the
 * order of the live list decides, and a new element goes first.
 */
function arrange(list: Json[], order: Json[], live: Json[], shape: Shape): Json[] {
  const [wanted, was] = [positionsIn(order, shape), positionsIn(live, shape)]
  const by = (positions: Map<Json, number>, element: Json) =>
    positions.get(identityOf(element, shape)) ?? Number.NaN
  const named = list.filter((element) => by(wanted, element) >= 0)
  const others = list.filter((element) => !(by(wanted, element) >= 0))
  named.sort((a, b) => by(wanted, a) - by(wanted, b))
  others.sort((a, b) => by(was, a) - by(was, b))
  const arranged: Json[] = []
  let next = 0
  for (const element of named) {
    while (next < others.length && by(was, others[next]!) < by(was, element))
      arranged.push(others[next++]!)
    arranged.push(element)
  }
  return arranged.concat(others.slice(next))
}
