/** What an apply does to the values of an object: it merges what is applied, and prunes what no longer is. */
import type { JsonObject } from '../../shared/json.ts'
import { badRequest } from '../schema/status-error.ts'
import type { Shape } from '../schema/types.ts'
import {
  assemble,
  type FieldSet,
  type Part,
  type Path,
  partsOf,
  pathTo,
  showPath,
} from './fields.ts'

/** Throws a 400 if a list of `applied` has a key twice. */
export function merge(live: JsonObject, applied: JsonObject, shape: Shape): JsonObject {
  return mergePart('', { value: live, shape }, { value: applied, shape }).value as JsonObject
}

function mergePart(path: Path, live: Part | undefined, applied: Part): Part {
  if (applied.isRepeated) throw badRequest(`${showPath(path)} has duplicate entries: give it once`)
  const [old, next] = [live && partsOf(live), partsOf(applied)]
  // A null in the place of a struct, a map or a list with keys says nothing about what is in it.
  if (next === undefined) return applied.value === null && old ? live! : applied
  const parts = interleave([...(old?.keys() ?? [])], [...next.keys()]).map((step) => {
    const [was, given] = [old?.get(step), next.get(step)]
    return [step, given ? mergePart(pathTo(path, step), was, given) : was!] as const
  })
  return { ...applied, value: assemble(applied.value, parts) }
}

/** The applied steps keep their order, and each of the others stays behind the step that it followed. */
function interleave(live: readonly string[], applied: readonly string[]): string[] {
  const [isLive, isApplied] = [new Set(live), new Set(applied)]
  const shared = applied.filter((step) => isLive.has(step)).reverse()
  const steps = new Set<string>()
  let next = 0
  for (const step of live) {
    if (!isApplied.has(step)) steps.add(step)
    else if (step === shared.at(-1)) {
      while (!steps.has(step)) steps.add(applied[next++]!)
      shared.pop()
    }
  }
  return [...steps, ...applied.slice(next)]
}

/**
 * Takes away what the writer had applied before and nobody owns now. A struct goes as a whole, with the defaults in it,
 * once nobody owns a part of it. An element of a list goes even if somebody has changed a part of it.
 */
export function prune(object: JsonObject, shape: Shape, before: FieldSet, owned: FieldSet) {
  const [was, is] = [withNamedParents(before), withNamedParents(owned)]
  const visit = (path: Path, part: Part): Part[] => {
    if (was.has(path) && !is.has(path)) return []
    const parts = partsOf(part)
    if (parts === undefined) return [part]
    const kept = [...parts].flatMap(([step, inner]) =>
      visit(pathTo(path, step), inner).map((each) => [step, each] as const),
    )
    return [{ ...part, value: assemble(part.value, kept) }]
  }
  return visit('', { value: object, shape })[0]!.value as JsonObject
}

function withNamedParents(fields: FieldSet): Set<Path> {
  const all = new Set(fields)
  for (const path of fields)
    for (const { index, 0: step } of path.matchAll(/\n"f:[^\n]*/g))
      all.add(path.slice(0, index + step.length))
  return all
}
