/** The three patches that know nothing of owners. `apply.ts` has the fourth. */

import { isObject, type Json, type JsonObject } from '../../shared/json.ts'
import { mediaTypeOf, requireBounded } from '../schema/body.ts'
import { patchTypes, patchTypesOf } from '../schema/openapi.ts'
import { badRequest, StatusError } from '../schema/status-error.ts'
import { type KindName, shapeOf } from '../schema/types.ts'
import { jsonPatch } from './json-patch.ts'
import { strategicMerge } from './strategic.ts'

/**
 * Returns the patched object, which is not checked yet and may share parts with the arguments.
 *
 * @throws a 400 for a malformed patch, a 415 for an unknown type, and a 422 for a JSON patch that does not fit.
 */
export function patchObject(
  kind: KindName,
  live: JsonObject,
  patch: Json,
  contentType: string,
): JsonObject {
  const patched = patchBy(mediaTypeOf(contentType), kind, live, patch)
  if (!isObject(patched)) throw badRequest('the result of the patch must be an object')
  requireBounded(patched)
  return patched
}

function patchBy(type: string, kind: KindName, live: JsonObject, patch: Json): Json | undefined {
  if (type === patchTypes.json) return jsonPatch(live, patch)
  if (type === patchTypes.merge) return mergePatch(live, patch)
  if (type === patchTypes.strategic && kind.schema === undefined)
    return strategicMerge(live, patch, shapeOf(kind))
  const accepted = patchTypesOf(kind).join(', ')
  throw new StatusError(415, 'UnsupportedMediaType', `send a patch as one of ${accepted}`)
}

/** RFC 7386. */
function mergePatch(live: Json | undefined, patch: Json): Json {
  if (!isObject(patch)) return patch
  const merged = new Map(isObject(live) ? Object.entries(live) : [])
  for (const [key, value] of Object.entries(patch))
    if (value === null) merged.delete(key)
    else merged.set(key, mergePatch(merged.get(key), value))
  return Object.fromEntries(merged)
}
