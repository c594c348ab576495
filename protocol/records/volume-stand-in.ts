/**
 * When the cluster's time steps back, the records that are then in the future are dropped. Only its owner can write a
 * volume's record again, and the owner may be down. Its slot would then start with an empty volume. So a node that
 * drops such a record writes a copy under a shared key: a stand-in. It counts until the owner's new record is known.
 */
import type { MemberId } from '../base/id.ts'
import type { Value } from '../base/value.ts'
import { kindOf, kinds } from './kinds.ts'
import { includes, mayHaveData } from './volume.ts'

/** Returns the key for a stand-in of the record, or undefined if it needs none. */
export function standInKeyOf(key: string, body: Value): string | undefined {
  const kind: unknown = kindOf(key)
  const volume = kind === kinds.volume ? kinds.volume.read(body) : undefined
  if (volume === undefined || !mayHaveData(volume)) return undefined
  return kinds.volumeStandIn.key(...kinds.volume.idsOf(key))
}

/** Returns the record of a volume, which may be a tombstone, or its stand-in if that has later changes. */
export function recordOrStandIn<Written extends { readonly body: Value }>(
  read: (key: string) => Written | undefined,
  member: MemberId,
  id: string,
): Written | undefined {
  const record = read(kinds.volume.key(member, id))
  const standIn = read(kinds.volumeStandIn.key(member, id))
  if (record === undefined || standIn === undefined) return record ?? standIn
  const [held, copy] = [kinds.volume.read(record.body), kinds.volumeStandIn.read(standIn.body)]
  return held && copy && includes(copy, held) && !includes(held, copy) ? standIn : record
}
