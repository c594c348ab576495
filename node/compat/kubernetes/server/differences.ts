/** The events that lead from the objects that a client has to newer ones. */

import type { Stamp } from '../../../../protocol/base/id.ts'
import { isEqual } from '../../shared/json.ts'
import type { Held } from '../kinds/resource.ts'
import type { RecentWrite } from '../store/recent-writes.ts'
import type { Look } from './look.ts'
import { type Selection, shown, versionOf } from './read.ts'
import type { WatchEvent } from './resume.ts'

interface States {
  readonly before: ReadonlyMap<string, Held>
  readonly after: ReadonlyMap<string, Held>
}

export async function differences(
  { before, after }: States,
  { stamp, reading }: Look,
): Promise<WatchEvent[]> {
  const deleted = await reading.flatMap(before, ([key, held]) =>
    deletion(held, after.get(key), stamp),
  )
  const changed = await reading.flatMap(after, ([key, held]) => update(before.get(key), held))
  // A pod is told to end before its successor is told to begin, as in Kubernetes.
  const isAdded = ({ type }: WatchEvent): number => Number(type === 'ADDED')
  return [...deleted, ...changed.sort((a, b) => isAdded(a) - isAdded(b))]
}

/** Like `differences`, with the states that these writes have left in between. */
export async function differencesThrough(
  writes: readonly RecentWrite[],
  { before, after }: States,
  selection: Selection,
  look: Look,
): Promise<WatchEvent[]> {
  const known = new Map(before)
  const events: WatchEvent[] = []
  for (const { key, held, stamp } of writes) {
    const earlier = known.get(key)
    const selected = held && selection.has(held) ? held : undefined
    if (earlier) events.push(...deletion(earlier, selected, stamp))
    if (selected) {
      events.push(...update(earlier, selected))
      known.set(key, selected)
    } else known.delete(key)
  }
  return [...events, ...(await differences({ before: known, after }, look))]
}

function deletion(earlier: Held, held: Held | undefined, now: Stamp): WatchEvent[] {
  if (isSameObject(earlier, held)) return []
  // The deletion came before the creation of a successor with the same name.
  const deletedAt = held === undefined ? now : Math.min(now, versionOf(held) - 1)
  return [{ type: 'DELETED', object: shown(earlier, Math.max(deletedAt, versionOf(earlier) + 1)) }]
}

function update(earlier: Held | undefined, held: Held): WatchEvent[] {
  if (!earlier || !isSameObject(earlier, held)) return [{ type: 'ADDED', object: shown(held) }]
  if (versionOf(held) > versionOf(earlier)) return [{ type: 'MODIFIED', object: shown(held) }]
  if (isEqual(earlier.object, held.object)) return []
  // The agent has more objects than store/shown-versions.ts remembers.
  return [{ type: 'MODIFIED', object: shown(held, versionOf(earlier) + 1) }]
}

function isSameObject(a: Held, b: Held | undefined): boolean {
  return b !== undefined && a.object.metadata.uid === b.object.metadata.uid
}
