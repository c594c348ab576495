/** The custom kinds that the stored CustomResourceDefinitions define. Every agent computes the same from them. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { remembered } from '../../../../protocol/base/remembered.ts'
import { attempt } from '../../../base/attempt.ts'
import { forEachInSlices } from '../../../base/slices.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { heldIn } from '../kinds/resource.ts'
import { condition, type Fields, type KubeObject } from '../objects/object.ts'
import type { Documents, Stored } from '../store/documents.ts'
import type { State } from '../store/state.ts'
import { inOwnVersion, withConverter } from './conversion.ts'
import { customKind } from './kind.ts'
import { PackedSchema } from './schemas.ts'

export const definitionsPlural = 'customresourcedefinitions'

export interface Version {
  readonly resource: Resource
  readonly schema: PackedSchema
}

export interface Definition {
  /** The CustomResourceDefinition. Its schemas are unpacked when they are read. */
  readonly held: Held
  readonly definedAt: Stamp
  readonly served: readonly Version[]
  /** The version in which objects are stored, served or not. It reads and writes them without a webhook. */
  readonly storage: Resource
}

/** Returns undefined for a document that is no definition. Any member can write one. */
const definitionIn = remembered((stored: Stored) => attempt(() => readDefinition(stored)))

function readDefinition(stored: Stored): Definition {
  const { object, schemas = {}, definedAt = 0 } = stored.content()
  const all = (object.spec.versions as Fields[]).map((version) => {
    const schema = new PackedSchema(schemas[version.name]!)
    return { version, schema, resource: customKind(object, version, schema) }
  })
  const versions = all.map(({ version, schema }) => ({
    ...version,
    schema: {
      get openAPIV3Schema() {
        return schema.unpack()
      },
    },
  }))
  return {
    held: { ...heldIn(stored), object: { ...object, spec: { ...object.spec, versions } } },
    definedAt,
    ...kindsOf(object.spec.conversion, all),
  }
}

function kindsOf(
  { strategy, webhook }: Fields,
  plain: readonly (Version & { readonly version: Fields })[],
): Pick<Definition, 'served' | 'storage'> {
  const hasWebhook = strategy === 'Webhook'
  const resources = plain.map(({ resource }) => resource)
  const all = hasWebhook
    ? plain.map((each) => ({ ...each, resource: withConverter(each.resource, resources, webhook) }))
    : plain
  const storage = all.find(({ version }) => version.storage)!.resource
  const served = all.filter(({ version }) => version.served)
  if (!hasWebhook) return { served, storage }
  return {
    served: served.map((each) => ({
      ...each,
      resource: inOwnVersion(each.resource, storage, webhook),
    })),
    storage,
  }
}

/** Returns the names that a definition takes in its group, each with the reason of a conflict about it. */
export function claimedNames({ spec: { group, names } }: KubeObject): Map<string, string> {
  const { plural, singular, shortNames = [], kind, listKind } = names
  return new Map([
    ...shortNames.map((name: string) => [`${group} resource ${name}`, 'ShortNamesConflict']),
    [`${group} resource ${plural}`, 'PluralConflict'],
    [`${group} resource ${singular}`, 'SingularConflict'],
    [`${group} kind ${kind}`, 'KindConflict'],
    [`${group} kind ${listKind}`, 'ListKindConflict'],
  ])
}

export class Catalog {
  /** By name, with their status. */
  readonly definitions = new Map<string, Definition>()
  /** By `apiVersion`, and then by plural. */
  readonly served = new Map<string, Map<string, Version>>()
  /** The definition that has each of the `claimedNames`. */
  readonly holders = new Map<string, string>()

  /** Of two definitions that claim one name, the older one has it. */
  constructor(all: readonly Definition[]) {
    for (const definition of all.toSorted((a, b) => a.definedAt - b.definedAt)) {
      const { held } = definition
      const { name } = held.object.metadata
      const claimed = claimedNames(held.object)
      const conflict = [...claimed].find(([claim]) => this.holders.has(claim))
      const object = { ...held.object, status: statusOf(held.object, conflict) }
      this.definitions.set(name, { ...definition, held: { ...held, object } })
      if (conflict !== undefined) continue
      for (const claim of claimed.keys()) this.holders.set(claim, name)
      for (const version of definition.served) {
        const { apiVersion, plural } = version.resource
        this.served.set(apiVersion, (this.served.get(apiVersion) ?? new Map()).set(plural, version))
      }
    }
  }

  resources(): Resource[] {
    return [...this.served.values()].flatMap((all) => [...all.values()].map((it) => it.resource))
  }
}

function statusOf({ metadata, spec, status }: KubeObject, conflict?: [string, string]): Fields {
  const since = metadata.creationTimestamp
  const [claim, reason = 'NoConflicts'] = conflict ?? []
  const isAccepted = claim === undefined
  const message = isAccepted
    ? 'no conflicts found'
    : `"${claim.split(' ').at(-1)}" is already in use`
  const established = isAccepted
    ? { reason: 'InitialNamesAccepted', message: 'the initial names have been accepted' }
    : { reason: 'NotAccepted', message: 'not all names are accepted' }
  const terminating = {
    reason: 'InstanceDeletionInProgress',
    message: 'CustomResource deletion is in progress',
  }
  const { deletionTimestamp } = metadata
  return {
    acceptedNames: isAccepted ? spec.names : { kind: '', plural: '' },
    conditions: [
      condition('NamesAccepted', isAccepted, since, { reason, message }),
      condition('Established', isAccepted, since, established),
      ...(deletionTimestamp
        ? [condition('Terminating', true, deletionTimestamp, terminating)]
        : []),
    ],
    storedVersions: status?.storedVersions ?? [],
  }
}

const catalogs = new WeakMap<Documents, { readonly from: Stored[]; readonly catalog: Catalog }>()

/** Does in slices what the next `catalogOf` would do at once. That is much after a start or a chart's installation. */
export function readDefinitions(state: State): Promise<void> {
  return forEachInSlices(state.stored(definitionsPlural, undefined), definitionIn)
}

/** It is the same object until a definition changes. */
export function catalogOf(state: State): Catalog {
  return state.once('catalog', () => {
    const from = state.stored(definitionsPlural, undefined)
    const known = catalogs.get(state.documents)
    if (known?.from.length === from.length && from.every((each, i) => each === known.from[i]))
      return known.catalog
    const catalog = new Catalog(from.flatMap((stored) => definitionIn(stored) ?? []))
    catalogs.set(state.documents, { from, catalog })
    return catalog
  })
}
