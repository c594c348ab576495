/** Turns the body of a request into values, whatever its media type. */
import { parseYaml, requireQuickYaml } from '../../../http/yaml.ts'
import type { Json } from '../../shared/json.ts'
import { asBuffer, decodeProtobuf } from './protobuf.ts'
import { badRequest, StatusError } from './status-error.ts'

/** The deepest field, in the affinity of a CronJob, is at level 18, and at level 22 in its `managedFields`. */
const depthLimit = 64
/**
 * An object of 64 KiB has about 5,000 values. A check adds up to 10 empty structs to each, so that 50,000 take some
 * 30 MiB for a moment.
 */
const valuesLimit = 50_000

/** The media type of a header, without parameters. `kubectl scale` sends JSON without a header. */
export function mediaTypeOf(contentType: string | undefined): string {
  return contentType?.split(';')[0]?.trim().toLowerCase() || 'application/json'
}

/** Reads JSON, YAML, protobuf and the four kinds of patches. Throws a 400, a 413 or a 415. */
export function decodeBody(bytes: Uint8Array, contentType: string | undefined): Json {
  const value = decode(asBuffer(bytes), mediaTypeOf(contentType))
  requireBounded(value)
  return value
}

function decode(body: Buffer, mediaType: string): Json {
  if (mediaType === 'application/vnd.kubernetes.protobuf') return decodeProtobuf(body)
  const [, syntax] = /^application\/(?:[a-z-]+-patch\+)?(json|yaml)$/.exec(mediaType) ?? []
  if (syntax === undefined) {
    const accepted = 'application/json, application/yaml or application/vnd.kubernetes.protobuf'
    throw new StatusError(415, 'UnsupportedMediaType', `send the body as ${accepted}`)
  }
  try {
    return syntax === 'json' ? JSON.parse(body.toString()) : readYaml(body.toString())
  } catch (error) {
    throw badRequest(`the body is not valid ${syntax.toUpperCase()}: ${(error as Error).message}`)
  }
}

/** What clients call YAML is nearly always JSON, which is faster to read and may be larger. */
function readYaml(text: string): Json {
  try {
    return JSON.parse(text)
  } catch {
    requireQuickYaml(text)
    return parseYaml(text) as Json
  }
}

/** All other code may then recurse into the value, and assign to its keys. */
export function requireBounded(root: Json): void {
  let count = 0
  const visit = (value: Json, depth: number) => {
    if (++count > valuesLimit) throw tooLarge(`has more than ${valuesLimit} values`)
    if (depth > depthLimit) throw tooLarge(`is nested more than ${depthLimit} levels deep`)
    if (typeof value !== 'object' || value === null) return
    if (Object.hasOwn(value, '__proto__')) throw badRequest('no key may be __proto__: rename it')
    for (const item of Object.values(value)) visit(item, depth + 1)
  }
  visit(root, 0)
}

export function tooLarge(fault: string): StatusError {
  return new StatusError(413, 'RequestEntityTooLarge', `the object ${fault}: make it smaller`)
}
