/**
 * Decides what a new journal takes over from a damaged one. Only a signature proves that an entry is what was written,
 * so the notes that have none are made again from the records. The other members bring back what is missing.
 */
import { epochOf, type MemberId, type Millis } from '../../../protocol/base/id.ts'
import type { Seal } from '../../../protocol/base/seal.ts'
import type { StoreWrite } from '../../../protocol/contract/effect.ts'
import { epochWrite } from '../../../protocol/epoch.ts'
import { memberWrite } from '../../../protocol/member-journal.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { noteAfterLoss } from '../../../protocol/replication/disk-check.ts'
import { journaledRecords, recordWrite } from '../../../protocol/replication/journaled-records.ts'
import { isSignedByAuthor } from '../../../protocol/replication/store/signature.ts'

export interface Salvager {
  readonly self: MemberId
  readonly seal: Seal
  readonly now: Millis
}

export function salvaged(found: readonly StoreWrite[], salvager: Salvager): StoreWrite[] {
  const { self, seal } = salvager
  const records = [...journaledRecords(found)].filter((record) => isSignedByAuthor(record, seal))
  // The records of the last life may be lost, so one more is counted. If that is too few, the salt keeps dots apart.
  let starts = 1
  for (const { author, counter } of records)
    if (author === self) starts = Math.max(starts, epochOf(counter) + 1)
  // An agent that took itself for the only member would run everything. Any news of a member replaces this guess.
  const members = records
    .filter(({ key, author, body }) => kinds.node.isKindOf(key) && author !== self && body !== null)
    .map(({ author }) => memberWrite({ member: author, incarnation: 0, state: 'alive' }))
  return [
    epochWrite(starts),
    ...members,
    ...records.map(recordWrite),
    noteAfterLoss(found, salvager.now, members.length > 0),
  ]
}
