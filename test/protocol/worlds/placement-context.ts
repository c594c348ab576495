/** What placement sees of the rest of the core, made of maps: the records, and who is in which state. */

import { type MemberId, type Millis, stampsPerMs } from '../../../protocol/base/id.ts'
import type { MemberState } from '../../../protocol/base/member-state.ts'
import type { PlacementContext, Written } from '../../../protocol/placement/state/context.ts'

export const startMs = 1_700_000_000_000

type ContextInit = Pick<PlacementContext, 'self' | 'write'> &
  Partial<PlacementContext> & {
    readonly records: ReadonlyMap<string, Written>
    readonly states: ReadonlyMap<MemberId, MemberState>
  }

/** What `init` says of the context itself comes before what follows from the maps. */
export function contextOf({ records, states, ...init }: ContextInit): PlacementContext {
  let lastEffectId = 0
  const present = () => [...states].filter(([, state]) => state === 'alive').map(([id]) => id)
  return {
    present,
    presentCount: () => present().length,
    takeMoves: () => ({ came: [], gone: [] }),
    stateOf: (member) => states.get(member),
    incarnationOf: () => undefined,
    known: () => states.keys(),
    probe: () => {},
    read: (key) => records.get(key),
    expire: () => {},
    nextEffectId: () => ++lastEffectId,
    stamp: (now: Millis) => now * stampsPerMs,
    medianTime: (now) => now,
    scheduleLag: () => 0,
    hasSurelyPassed: () => true,
    steadyTime: (now) => now,
    toNow: (time) => time,
    canPersist: () => true,
    ...init,
  }
}
