/** Finds objects, and gives them their `resourceVersion`: the stamp of the newest record that they are made of. */

import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import { callerOf } from '../../../api/auth/caller.ts'
import { whenConverted } from '../custom/conversion.ts'
import type { Held, Resource } from '../kinds/resource.ts'
import { builtInKind } from '../objects/groups.ts'
import { type KubeObject, keyOf, type Named, namedBy, withMetadata } from '../objects/object.ts'
import { notFound } from '../objects/refusals.ts'
import { parseFieldSelector, parseLabelSelector } from '../objects/selectors.ts'
import { asShown } from '../objects/shown-only.ts'
import { seesNamespace } from '../rbac/decide.ts'
import { shownVersionsOf } from '../store/shown-versions.ts'
import type { State } from '../store/state.ts'
import { possibleStems } from '../store/stems.ts'
import type { Call } from './call.ts'

/** Lists and watches keep thousands of these, so it lacks what the object was computed from. */
export interface Found extends Held {
  /** The key of the stem at which it was found. */
  readonly stem: string
}

export function foundAt(stem: string, { object, written, changed = 0, relabelled }: Held): Found {
  return { object, written, changed, relabelled, stem }
}

/** `keyOf` makes the keys. The map of a scan is sorted by them. */
export type Objects = ReadonlyMap<string, Found>

type Wanted = Pick<Call, 'resource' | 'namespace' | 'name'>

export function find(
  state: State,
  { resource, namespace = '', name = '' }: Wanted,
): Held | undefined {
  for (const stem of possibleStems({ namespace, name })) {
    const held = resource.objectsAt(state, stem).find(({ object }) => object.metadata.name === name)
    if (held !== undefined) return versioned(state, resource, held)
  }
  return undefined
}

export function versionedAt(state: State, resource: Resource, stem: Named): Held[] {
  return resource.objectsAt(state, stem).map((held) => versioned(state, resource, held))
}

function versioned({ backend, now }: State, { source }: Resource, held: Held): Held {
  if (source === 'documents') return held
  const latest = stampAt(now + backend.config.maxClockDriftMs)
  const changed = shownVersionsOf(backend.view()).of(held, versionOf(held), latest)
  return { ...held, changed }
}

/** Call this between reading objects and sending them. */
export async function persistVersions({ store, resource }: Call): Promise<void> {
  if (resource.source !== 'documents') await store.versions.beforeSend()
}

/**
 * After its write a request must not be repeated, so this waits for a conversion webhook by itself. It does not wait
 * for allocations. The request has loaded those of an existing object, and a new object needs no status yet.
 */
export function findWritten(call: Call): Promise<Held | undefined> {
  const { store, resource, namespace = '', name = '' } = call
  const key = keyOf({ namespace, name })
  return whenConverted(call, () => {
    const state = store.state().partial
    const held = find(state, call)
    store.writes.add({ resource, key, held: held && foundAt(key, held), stamp: state.stamp })
    return held
  })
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
  return withMetadata(asShown(held.object), { resourceVersion: String(version) })
}

export interface Selection {
  /** Set if the request can select only the object with this name. */
  readonly onlyName: string | undefined
  /** Whether the caller may see what has this name or stem. */
  isVisible(named: Named): boolean
  /** Selections with the same audience have the same `isVisible`. */
  readonly audience?: string | undefined
  /** Whether an object with this name may be selected. */
  mayHave(named: Named): boolean
  has(held: Held): boolean
}

/** Throws 400 for a selector that cannot be read. */
export function selectionOf({ resource, namespace, name, query, request }: Call): Selection {
  const caller = callerOf(request)
  const isVisible = (each: Named) =>
    builtInKind(resource) === 'Namespace'
      ? seesNamespace(caller, each.name)
      : resource.isGlobal || seesNamespace(caller, each.namespace)
  const byLabels = parseLabelSelector(query.get('labelSelector') ?? '')
  const byFields = parseFieldSelector(query.get('fieldSelector') ?? '', resource.fields ?? [])
  const mayHave = (metadata: Named) =>
    isVisible(metadata) &&
    (name ?? metadata.name) === metadata.name &&
    (namespace ?? metadata.namespace) === metadata.namespace &&
    byFields({ metadata }, 'metadata.')
  const [, selected] = /^metadata\.name==?([^,=\\]+)$/.exec(query.get('fieldSelector') ?? '') ?? []
  return {
    onlyName: resource.isGlobal || namespace !== undefined ? (name ?? selected) : undefined,
    isVisible,
    audience: caller.folders?.join(),
    mayHave,
    has: ({ object }) =>
      mayHave(namedBy(object)) &&
      byLabels(object) &&
      (!query.get('fieldSelector') || byFields(asShown(object))),
  }
}
