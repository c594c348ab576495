/**
 * What a watch is told first when it comes with a version that this agent does not remember, as after the death of
 * another. A version is a time of the cluster. The watch gets every object that it selects again, and the deletion of
 * all that went shortly before that time, which the other agent may not have heard of. So it may hear of something
 * twice, or of the end of something that it never knew.
 */

import { type Stamp, stampAt } from '../../../../protocol/base/id.ts'
import type { Reading } from '../../shared/reading.ts'
import type { Held } from '../kinds/resource.ts'
import { type KubeObject, keyOf, type Named, namedBy, timeOf } from '../objects/object.ts'
import { expired } from '../objects/refusals.ts'
import { Recent } from '../store/recent.ts'
import type { State } from '../store/state.ts'
import type { Call } from './call.ts'
import { type Objects, type Selection, shown, versionOf } from './read.ts'

export interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED'
  readonly object: KubeObject
}

export interface Seen {
  readonly all: Objects
  /** Those that the watch selects. */
  readonly present: Objects
}

/** The spec of a stopped job is kept for an hour, so half an hour is safe. */
const reachMs = 30 * 60_000

/** Throws 410 if an object was deleted after that version, or if the records do not tell. */
export async function eventsSince(
  call: Call,
  selection: Selection,
  reading: Reading<State>,
  version: Stamp,
  { all, present }: Seen,
): Promise<WatchEvent[]> {
  const { resource, backend } = call
  const since = version - stampAt(backend.config.maxClockDriftMs)
  const goneSince = async (stamp: Stamp): Promise<Named[] | undefined> => {
    const isInReach = stamp >= stampAt(call.store.state().now - reachMs)
    const gone = isInReach
      ? await resource.gone?.(new Recent(call.store, reading, stamp))
      : undefined
    return (
      gone && reading.filter(gone, (each) => selection.mayHave(each) && !present.has(keyOf(each)))
    )
  }
  const { onlyName: name } = selection
  // The present state of one object tells all that its watch needs.
  const alone =
    name === undefined
      ? undefined
      : [{ namespace: call.namespace ?? '', name }].filter(() => present.size === 0)
  const gone = (await goneSince(since)) ?? alone
  // A controller finds an owner through the deleted object, and only the client still has that.
  if (gone === undefined || (!alone && gone.length > 0 && (await goneSince(version))?.length !== 0))
    throw expired(`too old resource version: ${version}; list again`)
  // An object that is still there has left the selection only if something has changed by which it was selected.
  const changedAt = call.query.get('fieldSelector')
    ? versionOf
    : ({ relabelled, written }: Held) => relabelled ?? written
  const changed = await reading.filter(
    [...all.values()]
      .filter((held) => changedAt(held) >= since)
      .map(({ object }) => namedBy(object)),
    (each) => selection.mayHave(each) && !present.has(keyOf(each)),
  )
  const left = new Map([...gone, ...changed].map((named) => [keyOf(named), named]))
  const deletions = await reading.map(left, ([key, { name, namespace }]): WatchEvent => {
    const held = all.get(key)
    if (held !== undefined) return { type: 'DELETED', object: shown(held, version) }
    const metadata = { name, ...(namespace && { namespace }), resourceVersion: String(version) }
    return {
      type: 'DELETED',
      object: { apiVersion: resource.apiVersion, kind: resource.kind, metadata },
    }
  })
  // Deletions come first and the oldest objects next, so a client that is cut off again has a version that is safe.
  const objects = [...present.values()].sort((a, b) => versionOf(a) - versionOf(b))
  const listedAt = timeOf(version)
  const isNew = ({ metadata }: KubeObject) => metadata.creationTimestamp >= listedAt
  return [
    ...deletions,
    ...(await reading.map(
      objects,
      (held): WatchEvent => ({
        type: isNew(held.object) ? 'ADDED' : 'MODIFIED',
        object: shown(held),
      }),
    )),
  ]
}
