/** Decides from the records that are here whether a write has lost. Its author and its witnesses both use this. */
import type { Value } from '../../base/value.ts'
import type { ConflictBody } from '../../records/conflict.ts'
import { isKeptInConflict } from '../../records/document.ts'
import { kinds } from '../../records/kinds.ts'
import type { ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { type Fate, fateOf, type RecentWrite, writeOf } from './recent-write.ts'
import { isSameChange, parentOf } from './subject.ts'

export interface JudgedWrite {
  readonly state: RecentWrite
  /** Undefined if the body is no longer known. */
  readonly body: Value | undefined
}

export interface Verdict {
  readonly fate: Fate
  /** Left out if there is nothing to report. */
  readonly conflict?: ConflictBody
}

export function verdictOf(key: string, { state, body }: JudgedWrite, map: RecordMap): Verdict {
  const versions = map.get(key)?.versions ?? []
  const withinKey = fateOf(state, versions)
  // A deletion of the job that had seen this write would have replaced it.
  const winner = withinKey === 'current' ? deletionOfParent(key, map) : versions[0]
  if (winner === undefined || withinKey === 'replaced') return { fate: withinKey }
  const fate = withinKey === 'unknown' ? 'unknown' : 'lost'
  if (body !== undefined && isSameChange(key, body, winner.body)) return { fate }
  const mayBeKept = !kinds.document.isKindOf(key) || isKeptInConflict(kinds.document.idsOf(key)[0])
  const isKept = body !== undefined && body !== null && mayBeKept
  const conflict = {
    key,
    loser: state.write,
    winner: writeOf(winner),
    isConfirmed: fate === 'lost',
    ...(isKept && { body }),
  }
  return { fate, conflict }
}

export function deletionOfParent(key: string, map: RecordMap): ReplicaRecord | undefined {
  const parent = parentOf(key)
  const newest = parent === undefined ? undefined : map.get(parent)?.versions[0]
  return newest?.body === null ? newest : undefined
}
