/**
 * Server-side apply. A writer sends all the fields that it cares about, and then owns them. To change a field of
 * another owner is a conflict, and a field that its last owner leaves out is removed. The reference is
 * `k8s.io/apimachinery/pkg/util/managedfields`.
 */

import { isObject, type Json, type JsonObject, own } from '../../shared/json.ts'
import { lastApplied } from '../objects/object.ts'
import { checkApplied, checkFields } from '../schema/check.ts'
import { badRequest, StatusError } from '../schema/status-error.ts'
import { type KindName, shapeOf } from '../schema/types.ts'
import { claimsOf, compare, type FieldSet, type Path, showPath } from './fields.ts'
import { merge, prune } from './merge.ts'
import {
  isSameOwner,
  less,
  managedFieldsOf,
  type Owner,
  ownable,
  readOwners,
  type Writer,
  withOwners,
  writesStatus,
} from './owners.ts'
import { afterUpdate, emptyObject } from './update.ts'

export type { Writer }

/** A message with more would not be read. */
const conflictsTold = 100

/**
 * Returns the object after the apply, with its `metadata.managedFields`, and without defaults for what is new.
 *
 * @param live is undefined if the apply creates the object.
 * @throws a 400 for unknown or mistyped fields, and a 409 with the conflicts, unless the writer forces them.
 */
export function applyObject(
  kind: KindName,
  live: JsonObject | undefined,
  body: Json,
  { force, ...writer }: Writer & { readonly force: boolean },
): JsonObject {
  const [shape, applied] = [shapeOf(kind), readApplied(kind, body, writer)]
  const claims = claimsOf(applied, shape)
  const { apiVersion } = kind
  const self: Owner = {
    ...writer,
    operation: 'Apply',
    apiVersion,
    fields: ownable(claims, kind, writer),
  }
  const owners = ownersOf(kind, live, writer.time)
  const previous = owners.find((owner) => isSameOwner(owner, self))
  const others = owners.filter((owner) => owner !== previous)
  const before = withOwners(live ?? emptyObject(kind), [])
  const owned = new Set([...claims, ...others.flatMap(({ fields }) => [...fields])])
  const merged = prune(merge(before, applied, shape), shape, previous?.fields ?? new Set(), owned)
  const { written, removed } = compare(before, merged, shape)
  const isKubectl =
    writer.manager === 'kubectl' &&
    !writer.subresource &&
    Boolean(annotationsOf(before)[lastApplied])
  if (!force)
    refuseConflicts(others, isKubectl ? less(written, appliedByClient(kind, before)) : written)
  const after = checkFields(
    kind,
    isKubectl ? withLastApplied(merged, body) : merged,
    'Ignore',
  ).object
  return withOwners(after, [
    ...others.map((owner) => ({ ...owner, fields: less(owner.fields, written, removed) })),
    self,
  ])
}

function readApplied(kind: KindName, body: Json, writer: Writer): JsonObject {
  const { status, ...applied } = checkApplied(kind, body)
  if (applied.apiVersion !== kind.apiVersion || applied.kind !== kind.kind)
    throw badRequest(`the object must have apiVersion ${kind.apiVersion} and kind ${kind.kind}`)
  if (managedFieldsOf(applied)) throw badRequest('metadata.managedFields must be nil: leave it out')
  const rest = { ...applied, metadata: applied.metadata ?? {} }
  if (!writesStatus(kind, writer)) return rest
  const others = kind.status === 'inline' ? rest : { metadata: identityIn(rest.metadata) }
  return { ...others, ...(status !== undefined && { status }) }
}

function identityIn(metadata: Json): JsonObject {
  const isIdentity = ([name]: [string, Json]) => /^(name|namespace|uid|resourceVersion)$/.test(name)
  return Object.fromEntries(Object.entries(metadata as JsonObject).filter(isIdentity))
}

/** The fields of an object without owners, such as a native job, belong to whoever has made it. */
function ownersOf(kind: KindName, live: JsonObject | undefined, time: string): Owner[] {
  const owners = readOwners(live)
  if (live === undefined || owners.length > 0) return owners
  return afterUpdate(kind, undefined, live, [], { manager: 'before-first-apply', time })
}

function annotationsOf(object: Json): JsonObject {
  const annotations = own(own(object, 'metadata'), 'annotations')
  return isObject(annotations) ? annotations : {}
}

/** The fields that still are as `kubectl apply` has written them from the client's side. It may take them over. */
function appliedByClient(kind: KindName, live: JsonObject): FieldSet {
  try {
    const last = checkApplied(kind, JSON.parse(annotationsOf(live)[lastApplied] as string))
    const { written, removed } = compare(last, live, shapeOf(kind))
    return less(claimsOf(last, shapeOf(kind)), written, removed)
  } catch {
    // Anybody can write anything into an annotation.
    return new Set()
  }
}

/** Keeps the annotation true, so that people can go back to applying from the client's side. */
function withLastApplied(object: JsonObject, body: Json): JsonObject {
  const annotate = (of: JsonObject, annotations: JsonObject) => ({
    ...of,
    metadata: { ...(of.metadata as JsonObject), annotations },
  })
  const { [lastApplied]: given, ...others } = annotationsOf(body)
  const text = JSON.stringify(given === undefined ? body : annotate(body as JsonObject, others))
  return annotate(object, { ...annotationsOf(object), [lastApplied]: `${text}\n` })
}

function refuseConflicts(others: readonly Owner[], written: FieldSet): void {
  const all = others.flatMap((owner) => {
    const paths: Path[] = [...owner.fields].filter((path) => written.has(path))
    return paths.map((path) => ({ owner: showOwner(owner), field: showPath(path) }))
  })
  if (all.length === 0) return
  const told = all.slice(0, conflictsTold)
  const lists = [...Map.groupBy(told, ({ owner }) => owner)].map(
    ([owner, some]) =>
      `conflicts with ${owner}:${some.map(({ field }) => `\n- ${field}`).join('')}`,
  )
  const message =
    all.length === 1
      ? `1 conflict: conflict with ${told[0]!.owner}: ${told[0]!.field}`
      : `${all.length} conflicts: ${lists.join('\n')}`
  const causes = told.map(({ owner, field }) => ({
    reason: 'FieldManagerConflict',
    message: `conflict with ${owner}`,
    field,
  }))
  throw new StatusError(409, 'Conflict', `Apply failed with ${message}`, { causes })
}

function showOwner({ manager, subresource, operation, apiVersion }: Owner): string {
  const through = subresource ? ` with subresource "${subresource}"` : ''
  return `"${manager}"${through}${operation === 'Update' ? ` using ${apiVersion}` : ''}`
}
