/** Finds a record that brings back a key whose tombstone is gone. The record stays, and a conflict reports it. */
import type { Stamp } from '../../base/id.ts'
import type { ConflictBody } from '../../records/conflict.ts'
import { isSameDot, type ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { writeOf } from './recent-write.ts'
import { parentOf, subjectOfConflict } from './subject.ts'

/** The outcome of one message. */
export interface Arrival {
  readonly map: RecordMap
  readonly joined: readonly ReplicaRecord[]
  /** The records that the causal context has proved to be obsolete. */
  readonly refused: readonly ReplicaRecord[]
  /** See `CausalContext.unprovenUpTo`. */
  readonly unprovenUpTo: Stamp
}

export function revivalOf(record: ReplicaRecord, arrival: Arrival): ConflictBody | undefined {
  const { map, joined, refused, unprovenUpTo } = arrival
  const { key, body, stamp } = record
  if (body === null || parentOf(key) !== undefined) return undefined
  const versions = map.get(key)?.versions ?? []
  const isKeyNew = versions.every((held) => joined.some((each) => isSameDot(each, held)))
  if (!isKeyNew || versions[0] === undefined || !isSameDot(versions[0], record)) return undefined
  const wasDeleted = refused.some((each) => each.key === key && each.body !== null)
  if (!wasDeleted && stamp > unprovenUpTo) return undefined
  const winner = writeOf(record)
  const revival = wasDeleted ? 'edited' : 'unproven'
  if (subjectOfConflict({ key, revival }) === undefined) return undefined
  return { key, winner, loser: { ...winner, isDeletion: true }, isConfirmed: true, revival }
}
