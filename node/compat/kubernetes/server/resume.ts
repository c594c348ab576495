/**
 * What a watch is told first when it comes with a version that this agent does not remember, as after the death of
 * another. A version is a time of the cluster. The watch gets every object that it selects again, and the deletion of
 * all that may have gone since. So it may hear of something twice, or of the end of something that it never knew.
 */
import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { Held } from '../kinds/resource.ts'
import { type KubeObject, keyOf, namedBy, timeOf } from '../objects/object.ts'
import { expired } from '../objects/refusals.ts'
import type { State } from '../store/state.ts'
import type { Call } from './call.ts'
import { type Objects, objectsOf, type Selection, shown, versionOf } from './read.ts'

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: KubeObject
}

/** The spec of a stopped job is kept for an hour, so half an hour is safe. */
const reachMs = 30 * 60_000

/** `present` are the objects that the watch selects now. Throws 410 if the records do not tell what has gone. */
export function eventsSince(
  call: Call,
  selection: Selection,
  state: State,
  version: Stamp,
  present: Objects,
): WatchEvent[] {
  const { resource, namespace: scope } = call
  const since = version - stampAt(state.backend.config.maxClockDriftMs)
  const gone = since < stampAt(state.now - reachMs) ? undefined : resource.gone?.(state, since)
  if (gone === undefined) throw expired(`too old resource version: ${version}; list again`)
  // An object that is still there has left the selection only if something has changed by which it was selected.
  const changedAt = call.query.get('fieldSelector')
    ? versionOf
    : ({ relabelled, written }: Held) => relabelled ?? written
  const changed = [...objectsOf(state, resource, scope).values()].filter(
    (held) => changedAt(held) >= since,
  )
  const candidates = [...gone, ...changed.map(({ object }) => namedBy(object))].filter(
    selection.mayHave,
  )
  const left = new Map(candidates.map((named) => [keyOf(named), named]))
  const deletions = [...left].flatMap(([key, { name, namespace }]): WatchEvent[] => {
    const metadata = { name, ...(namespace && { namespace }), resourceVersion: String(version) }
    const object = { apiVersion: resource.apiVersion, kind: resource.kind, metadata }
    return present.has(key) ? [] : [{ type: 'DELETED', object }]
  })
  // Deletions come first and the oldest objects next, so a client that is cut off again has a version that is safe.
  const objects = [...present.values()].sort((a, b) => versionOf(a) - versionOf(b))
  const isNew = ({ metadata }: KubeObject) => metadata.creationTimestamp >= timeOf(version)
  return [
    ...deletions,
    ...objects.map(
      (held): WatchEvent => ({
        type: isNew(held.object) ? 'ADDED' : 'MODIFIED',
        object: shown(held),
      }),
    ),
  ]
}
