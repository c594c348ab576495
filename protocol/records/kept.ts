/**
 * How records end without a tombstone for each of them. A member runs thousands of short tasks a day. With a tombstone
 * for each, everybody would have to remember thousands of deletions. Instead, the member writes a list of what it still
 * keeps from time to time. Whatever it wrote before the list, and is not on it, is gone for everybody and for good.
 *
 * The list has the hashes of the keys. If two keys have the same hash, a record that should go stays until the other
 * one goes, too. That costs one record and does no harm.
 *
 * Sharded records are listed apart, with their stamps. So a holder can tell what it lacks, and the global version of a
 * record ends when the record moves into a shard. Their slots, flags and total resources let every node count them.
 */
import { hashText } from '../base/hash.ts'
import type { Stamp } from '../base/id.ts'
import { limits } from '../base/limits.ts'
import { lowerBound } from '../base/list.ts'
import { integer, list, natural, object, optional } from '../base/schema.ts'
import { type AllocationBody, isEnded } from './allocation.ts'
import { flagsOf } from './instance-flags.ts'
import { add, noResources, type Resources, takenSchema } from './job/resources.ts'

type Column = 'shards' | 'keys' | 'stamps' | 'slots' | 'flags'

/** The columns are sorted by shard. */
interface ShardedKeys extends Readonly<Record<Column, readonly number[]>> {
  /** What the allocations take that have not ended. */
  readonly taken: Resources
}

export interface KeptBody {
  /** The hashes of the keys, sorted and without repetitions. */
  readonly keys: readonly number[]
  readonly sharded?: ShardedKeys | undefined
}

export interface ShardedEntry {
  /** The hash of the key. */
  readonly key: number
  readonly stamp: Stamp
  readonly slot: number
  /** See instance-flags.ts. */
  readonly flags: number
}

type RecordOf = (
  key: string,
) => { stamp: Stamp; body: unknown; shard?: number | undefined } | undefined

const hashes = list(integer(0, 0xffffffff), limits.keptKeys)
const numbers = list(natural, limits.keptKeys)
const open = { keepUnknown: true }

export const keptSchema = object(
  {
    keys: hashes,
    sharded: optional(
      object(
        {
          shards: hashes,
          keys: hashes,
          stamps: numbers,
          slots: numbers,
          flags: numbers,
          taken: takenSchema,
        },
        open,
      ),
    ),
  },
  open,
)

export function keptBody(keys: Iterable<string>, recordOf?: RecordOf): KeptBody {
  const global = new Set<number>()
  const entries: (ShardedEntry & { readonly shard: number })[] = []
  let taken = noResources
  for (const key of keys) {
    const record = recordOf?.(key)
    if (record?.shard === undefined) global.add(hashOfKey(key))
    else {
      const { shard, stamp } = record
      const body = record.body as AllocationBody
      entries.push({ shard, key: hashOfKey(key), stamp, slot: body.slot, flags: flagsOf(body) })
      if (!isEnded(body.state)) taken = add(taken, body.resources)
    }
  }
  entries.sort((a, b) => a.shard - b.shard || a.key - b.key)
  const sharded = {
    shards: entries.map(({ shard }) => shard),
    keys: entries.map(({ key }) => key),
    stamps: entries.map(({ stamp }) => stamp),
    slots: entries.map(({ slot }) => slot),
    flags: entries.map(({ flags }) => flags),
    taken,
  }
  return { keys: [...global].sort((a, b) => a - b), ...(entries.length > 0 && { sharded }) }
}

/** A sharded record that has become global stays until its global version arrives. */
export function isKept(body: KeptBody, key: string, shard?: number): boolean {
  const hash = hashOfKey(key)
  if (body.keys[lowerBound(body.keys, (each) => each < hash)] === hash) return true
  return shard !== undefined && entriesOf(body, shard).some((entry) => entry.key === hash)
}

/** Whether it has a sharded allocation that has not ended. */
export function listsUnended(body: KeptBody | undefined): boolean {
  return body?.sharded?.flags.some((flags) => flags !== 0) ?? false
}

export function entriesOf({ sharded }: KeptBody, shard: number): ShardedEntry[] {
  if (sharded === undefined) return []
  const { shards, keys, stamps, slots, flags } = sharded
  const entries: ShardedEntry[] = []
  for (let i = lowerBound(shards, (each) => each < shard); shards[i] === shard; i++)
    entries.push({
      key: keys[i] ?? 0,
      stamp: stamps[i] ?? 0,
      slot: slots[i] ?? 0,
      flags: flags[i] ?? 0,
    })
  return entries
}

export function hashOfKey(key: string): number {
  return hashText(key) >>> 0
}
