/** Who owns which fields of an object: `metadata.managedFields`, read and written. */
import { attempt } from '../../../base/attempt.ts'
import { isEqual, isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import type { KindName } from '../schema/types.ts'
import { type FieldSet, type Path, pathTo, stepsOf } from './fields.ts'

/** Who makes a request. */
export interface Writer {
  readonly manager: string
  /** RFC 3339, in whole seconds. */
  readonly time: string
  readonly subresource?: string | undefined
}

export interface Owner {
  readonly manager: string
  readonly operation: 'Apply' | 'Update'
  readonly apiVersion: string
  readonly time: string | undefined
  readonly subresource?: string | undefined
  readonly fields: FieldSet
}

/** One manager is another owner when it applies than when it updates, and for each version that it updates. */
export function isSameOwner(a: Owner, b: Owner): boolean {
  if (a.manager !== b.manager || a.operation !== b.operation) return false
  if ((a.subresource || '') !== (b.subresource || '')) return false
  return a.operation === 'Apply' || a.apiVersion === b.apiVersion
}

export function managedFieldsOf(object: JsonObject | undefined): Json | undefined {
  return own(own(object, 'metadata'), 'managedFields')
}

/** Entries that make no sense are left out. */
export function readOwners(object: JsonObject | undefined): Owner[] {
  const entries = managedFieldsOf(object)
  return (Array.isArray(entries) ? entries : []).filter(isObject).flatMap((entry) => {
    const { manager = '', operation, apiVersion, time, subresource, fieldsV1 } = entry
    if ((operation !== 'Apply' && operation !== 'Update') || !apiVersion) return []
    const fields = new Set(pathsIn(fieldsV1, ''))
    return { manager, operation, apiVersion, time, subresource, fields } as Owner
  })
}

/** A node of the tree is in the set if it has no children, or the child `.`. */
function pathsIn(tree: Json | undefined, path: Path): Path[] {
  if (!isObject(tree)) return []
  const steps = Object.keys(tree).filter((step) => /^[fkv]:/.test(step))
  const inner = steps.flatMap((step) => pathsIn(tree[step], pathTo(path, respell(step))))
  return path !== '' && (steps.length === 0 || '.' in tree) ? [path, ...inner] : inner
}

/** Go escapes more characters in JSON than we do, and one field must have one path. */
function respell(step: string): string {
  if (step.startsWith('f:') || !step.includes('\\')) return step
  return attempt(() => step.slice(0, 2) + JSON.stringify(JSON.parse(step.slice(2)))) ?? step
}

function treeOf(fields: FieldSet): JsonObject {
  const root: JsonObject = {}
  const members = [...fields].sort().map((path) =>
    stepsOf(path).reduce((node, step) => {
      node[step] ??= {}
      return node[step] as JsonObject
    }, root),
  )
  for (const node of members) if (Object.keys(node).length > 0) node['.'] = {}
  return root
}

/** The server writes these, so nobody owns them. */
const unowned =
  /^\n"f:(apiVersion"|kind"|metadata"($|\n"f:(name|namespace|uid|generation|resourceVersion|creationTimestamp|selfLink|managedFields)"))/

/** Whether this write may change the status. It then changes nothing else, unless the status is inline. */
export function writesStatus({ status }: KindName, { subresource }: Writer): boolean {
  return status === 'inline' || (status === 'subresource' && subresource === 'status')
}

export function ownable(fields: FieldSet, kind: KindName, writer: Writer): Set<Path> {
  const isWritable = (path: Path): boolean =>
    kind.status === 'inline' || path.startsWith('\n"f:status"') === writesStatus(kind, writer)
  return new Set([...fields].filter((path) => !unowned.test(path) && isWritable(path)))
}

export function less(fields: FieldSet, ...others: FieldSet[]): Set<Path> {
  return new Set([...fields].filter((path) => !others.some((other) => other.has(path))))
}

/** Returns the object with these owners, in the order of Kubernetes. One that owns nothing is left out. */
export function withOwners(object: JsonObject, owners: readonly Owner[]): JsonObject {
  const { managedFields: _, ...metadata } = isObject(object.metadata) ? object.metadata : {}
  const rank = (of: Owner) =>
    [of.operation, of.time, of.manager, of.apiVersion, of.subresource].join('\0')
  const managedFields = owners
    .filter(({ fields }) => fields.size > 0)
    .sort((a, b) => Number(rank(a) > rank(b)) - Number(rank(a) < rank(b)))
    .map(({ manager, operation, apiVersion, time, subresource, fields }) => ({
      manager,
      operation,
      apiVersion,
      ...(time && { time }),
      fieldsType: 'FieldsV1',
      fieldsV1: treeOf(fields),
      ...(subresource && { subresource }),
    }))
  return {
    ...object,
    metadata: { ...metadata, ...(managedFields.length > 0 && { managedFields }) },
  }
}

/** An apply notes its time even if it changes nothing, and that alone must not make a new version. */
export function isSameButForTimes(a: JsonObject, b: JsonObject): boolean {
  const timeless = (object: JsonObject) =>
    withOwners(
      object,
      readOwners(object).map((owner) => ({ ...owner, time: undefined })),
    )
  return isEqual(withOwners(a, []), withOwners(b, [])) && isEqual(timeless(a), timeless(b))
}
