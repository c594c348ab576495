/** CustomResourceDefinitions as objects. catalog.ts serves the kinds that they define. */
import { loadCel } from '../cel/load.ts'
import { type Held, type Resource, storedKind } from '../kinds/resource.ts'
import { type Fields, type KubeObject, namedBy, without } from '../objects/object.ts'
import { invalid, withCode } from '../objects/refusals.ts'
import { withDefaultPort } from '../outbound/destination.ts'
import { documentOf } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import type { Plan } from '../store/submit.ts'
import type { Remark } from '../translate/fields.ts'
import { catalogOf, claimedNames, definitionsPlural } from './catalog.ts'
import { packSchema } from './schemas.ts'

/** A deleted definition has this until its objects are gone. */
export const cleanupFinalizer = 'customresourcecleanup.apiextensions.k8s.io'
/** Discovery lists all of them in one answer. */
const definitionsMax = 2000

const stored = storedKind('apiextensions.k8s.io/v1', 'CustomResourceDefinition', definitionsPlural)

export const definitions: Resource = {
  ...stored,
  isGlobal: true,
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  status: 'subresource',
  columns: [['Created At', ({ metadata }) => metadata.creationTimestamp]],
  objectsAt: (state, { name }) => [catalogOf(state).definitions.get(name)?.held ?? []].flat(),
  withDefaults,
  async check(object, live) {
    await loadCel()
    return (await import('./check-definition.ts')).checkDefinition(object, live)
  },
  write,
  finalizerOf: (state, { object }) => (hasObjects(state, object) ? cleanupFinalizer : undefined),
}

function hasObjects(state: State, definition: KubeObject): boolean {
  return state.documents.keysOf(definition.metadata.name).length > 0
}

function withDefaults(object: KubeObject): KubeObject {
  const { names, conversion = {} } = object.spec
  const { kind = '' } = names
  const complete = { singular: kind.toLowerCase(), listKind: `${kind}List`, ...names }
  const spec = { ...object.spec, names: complete, conversion: completeConversion(conversion) }
  return { ...object, spec }
}

function completeConversion({ strategy = 'None', webhook }: Fields): Fields {
  if (webhook === undefined) return { strategy }
  return {
    strategy,
    webhook: { ...webhook, clientConfig: withDefaultPort(webhook.clientConfig ?? {}) },
  }
}

function storageOf({ spec }: KubeObject): string {
  return spec.versions.find(({ storage }: Fields) => storage).name
}

function write(state: State, object: KubeObject, held: Held | undefined): Plan {
  const { name } = object.metadata
  const known = catalogOf(state).definitions
  if (held === undefined && known.size >= definitionsMax)
    throw withCode(
      403,
      `a cluster has at most ${definitionsMax} CustomResourceDefinitions: delete some`,
    )
  const refusals = held === undefined ? [] : refusalsOfChange(state, object, held.object)
  if (refusals.length > 0) throw invalid(stored, name, refusals)
  const versions: Fields[] = object.spec.versions
  const storedVersions = [...new Set([...(object.status?.storedVersions ?? []), storageOf(object)])]
  const spec = { ...object.spec, versions: versions.map((each) => without(each, 'schema')) }
  const schemas = versions.map((each) => [each.name, packSchema(each.schema.openAPIV3Schema)])
  const content = {
    object: { ...object, spec, status: { storedVersions } },
    schemas: Object.fromEntries(schemas),
    definedAt: known.get(name)?.definedAt ?? state.stamp,
  }
  return { documents: state.put(documentOf(definitionsPlural, namedBy(object)), content) }
}

function refusalsOfChange(state: State, object: KubeObject, live: KubeObject): Remark[] {
  const { holders } = catalogOf(state)
  const before = claimedNames(live)
  const taken = [...claimedNames(object).keys()].filter(
    (claim) => !before.has(claim) && holders.has(claim),
  )
  return taken.map((claim) => ({
    path: 'spec.names',
    message: `Invalid value: "${claim.split(' ').at(-1)}": is already in use by ${holders.get(claim)}`,
  }))
}
