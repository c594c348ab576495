/** Finds objects, and gives them their `resourceVersion`: the stamp of the newest record that they are made of. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { type KubeObject, keyOf, type Named, namedBy, withMetadata } from '../objects/object.ts'
import { notFound } from '../objects/refusals.ts'
import { parseFieldSelector, parseLabelSelector } from '../objects/selectors.ts'
import { seesNamespace } from '../rbac/decide.ts'
import type { Scope, State } from '../store/state.ts'
import type { Call } from './call.ts'

/** The map is sorted by its keys, which `keyOf` makes. */
export type Objects = ReadonlyMap<string, Held>

export function objectsOf(state: State, resource: Resource, scope: Scope): Objects {
  return state.once(`objects ${resource.apiVersion} ${resource.plural} ${scope}`, () => {
    const keyed = resource
      .list(state, scope)
      .map((held) => [keyOf(namedBy(held.object)), held] as const)
    keyed.sort(([a], [b]) => (a < b ? -1 : Number(a > b)))
    return new Map(keyed.filter(([key], i) => key !== keyed[i - 1]?.[0]))
  })
}

type Wanted = Pick<Call, 'resource' | 'namespace' | 'name'>

export function find(state: State, { resource, namespace, name = '' }: Wanted): Held | undefined {
  return objectsOf(state, resource, namespace).get(keyOf({ namespace: namespace ?? '', name }))
}

/** Throws 404 if it is not there. */
export function findOrRefuse(state: State, wanted: Wanted): Held {
  const held = find(state, wanted)
  if (held === undefined) throw notFound(wanted.resource, wanted.name ?? '')
  return held
}

export function versionOf({ written, changed = 0 }: Held): Stamp {
  return Math.max(written, changed)
}

export function shown(held: Held, version: Stamp = versionOf(held)): KubeObject {
  return withMetadata(held.object, { resourceVersion: String(version) })
}

export interface Selection {
  /** The objects that the request asks for. */
  of(state: State): Objects
  /** Whether an object with this name may be one of them. */
  mayHave(named: Named): boolean
}

/** Throws 400 for a selector that cannot be read. */
export function selectionOf({ resource, namespace, name, query, request }: Call): Selection {
  const caller = callerOf(request)
  const isVisible = (each: Named) =>
    resource.kind === 'Namespace'
      ? seesNamespace(caller, each.name)
      : resource.isGlobal || seesNamespace(caller, each.namespace)
  const byLabels = parseLabelSelector(query.get('labelSelector') ?? '')
  const byFields = parseFieldSelector(query.get('fieldSelector') ?? '', resource.fields ?? [])
  const mayHave = (metadata: Named) =>
    isVisible(metadata) &&
    (name ?? metadata.name) === metadata.name &&
    (namespace ?? metadata.namespace) === metadata.namespace &&
    byFields({ metadata }, 'metadata.')
  const isWanted = ({ object }: Held) =>
    mayHave(namedBy(object)) && byLabels(object) && byFields(object)
  return {
    mayHave,
    of: (state) =>
      new Map([...objectsOf(state, resource, namespace)].filter(([, held]) => isWanted(held))),
  }
}
