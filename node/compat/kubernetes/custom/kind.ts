/** One version of a custom kind. All versions are the same documents. conversion.ts adds a conversion webhook. */
import { attempt } from '../../../base/attempt.ts'
import type { Json } from '../../shared/json.ts'
import { loadCel } from '../cel/load.ts'
import { age, since } from '../kinds/columns.ts'
import { type Column, type Held, heldIn, type Resource, storedKind } from '../kinds/resource.ts'
import { type Fields, type KubeObject, namedBy } from '../objects/object.ts'
import { forbidden } from '../objects/refusals.ts'
import { tooLarge } from '../schema/body.ts'
import { checkFields } from '../schema/check.ts'
import { asResource, defaulted, type Schema } from '../schema/structural.ts'
import { type Content, documentOf, type Stored } from '../store/documents.ts'
import { parseJsonPath } from './json-path.ts'
import type { PackedSchema } from './schemas.ts'

/** Twice as many as a request may have values. */
const defaultingStepsMax = 100_000

export function customKind(
  definition: KubeObject,
  version: Fields,
  packed: PackedSchema,
): Resource {
  const { group, names, scope, conversion } = definition.spec
  const storedAs = definition.metadata.name
  const apiVersion = `${group}/${version.name}`
  const schema = (): Schema => asResource(packed.unpack())
  const stored = storedKind(apiVersion, names.kind, storedAs)
  const read = new WeakMap<Content, Held>()
  /** An object that was written under another schema gets the fields and the defaults of this one. */
  const heldOf = (document: Stored): Held => {
    const content = document.content()
    const known = read.get(content)
    if (known !== undefined) return known
    const asStored = { ...content.object, kind: names.kind }
    const needsWebhook = conversion.strategy === 'Webhook' && asStored.apiVersion !== apiVersion
    const named = needsWebhook ? asStored : { ...asStored, apiVersion }
    const object =
      needsWebhook || content.schema === packed.digest ? named : converted(resource, named)
    return read.set(content, { ...heldIn(document), object }).get(content)!
  }
  const resource: Resource = {
    ...stored,
    plural: names.plural,
    storedAs,
    singular: names.singular,
    listKind: names.listKind,
    shortNames: names.shortNames,
    categories: names.categories,
    isGlobal: scope === 'Cluster',
    source: 'documents',
    status: version.subresources?.status ? 'subresource' : 'inline',
    scale: version.subresources?.scale,
    warning: version.deprecated ? deprecationOf(apiVersion, names.kind, version) : undefined,
    fields: (version.selectableFields ?? []).map(({ jsonPath }: Fields) => jsonPath.slice(1)),
    columns: version.additionalPrinterColumns?.map(columnOf) ?? [age],
    schema,
    withDefaults: (object) => withDefaults(object, schema()),
    async check(object, live) {
      await loadCel()
      return (await import('./check-object.ts')).checkObject(resource, object, live)
    },
    objectsAt: (state, stem) =>
      [state.documents.get(documentOf(storedAs, stem)) ?? []].flat().map(heldOf),
    write(state, object, held) {
      if (held === undefined && definition.metadata.deletionTimestamp)
        throw forbidden(
          resource,
          object.metadata.name,
          'create not allowed while custom resource definition is terminating',
        )
      // With its group, the kind is not mistaken for a built-in one, also not by agents of earlier releases.
      const content = {
        object: { ...object, kind: `${names.kind}.${group}` },
        definition: definition.metadata.uid,
        ...(object.apiVersion === apiVersion && { schema: packed.digest }),
      }
      return { documents: state.put(documentOf(storedAs, namedBy(object)), content) }
    },
  }
  return resource
}

function withDefaults(object: KubeObject, schema: Schema): KubeObject {
  let steps = 0
  return defaulted(object, schema, (more) => {
    steps += more
    if (steps > defaultingStepsMax) throw tooLarge('has too many values with its defaults')
  }) as KubeObject
}

/** An object that does not fit the schema at all must still be listed, so that it can be fixed or deleted. */
function converted(resource: Resource, object: KubeObject): KubeObject {
  return (
    attempt(() =>
      resource.withDefaults!(checkFields(resource, object, 'Ignore').object as KubeObject),
    ) ?? object
  )
}

function deprecationOf(apiVersion: string, kind: string, { deprecationWarning }: Fields): string {
  return deprecationWarning ?? `${apiVersion} ${kind} is deprecated`
}

function columnOf({ name, type, format = '', description, priority, jsonPath }: Fields): Column {
  const find = parseJsonPath(jsonPath)
  return [
    name,
    (object, now) => cellOf(type, find?.(object)[0] ?? null, now),
    priority > 0 ? 'wide' : undefined,
    { type, format, description: description ?? name },
  ]
}

function cellOf(type: string, value: Json, now: number): Json {
  if (value === null) return null
  if (type === 'string') return typeof value === 'string' ? value : JSON.stringify(value)
  if (type === 'integer') return typeof value === 'number' ? Math.trunc(value) : null
  if (type !== 'date') return typeof value === type ? value : null
  if (typeof value !== 'string') return null
  return Number.isNaN(Date.parse(value)) ? '<invalid>' : since(value, now)
}
