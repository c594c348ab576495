/** How records stand in the journal: each under a key of its own, `record/<key>#<dot>`. */
import { internedIfShared } from '../base/interned.ts'
import { check } from '../base/schema.ts'
import { factOfRecord } from '../base/sharing.ts'
import type { Value } from '../base/value.ts'
import type { StoreWrite } from '../contract/effect.ts'
import { dotName, type ReplicaRecord } from './store/record.ts'
import { recordSchema } from './store/record-schema.ts'

const prefix = 'record/'

export const journalKeyOf = factOfRecord((record: ReplicaRecord) =>
  internedIfShared(`${prefix}${record.key}#${dotName(record)}`),
)

/** Puts the record into the journal. */
export const recordWrite = factOfRecord((record: ReplicaRecord): StoreWrite => {
  return { key: journalKeyOf(record), value: record as unknown as Value }
})

/** Returns the key of the record in a journal entry, or undefined if the entry is no record. */
export function recordKeyIn(journalKey: string): string | undefined {
  return journalKey.startsWith(prefix)
    ? journalKey.slice(prefix.length).replace(/#[^#]*$/, '')
    : undefined
}

/** The records among the entries of a journal. A broken one is left out, and the agent reports it. */
export function* journaledRecords(entries: Iterable<StoreWrite>): Iterable<ReplicaRecord> {
  for (const { key, value } of entries) {
    if (!key.startsWith(prefix)) continue
    const read = check(recordSchema, value)
    if (read.ok) yield read.value
  }
}
