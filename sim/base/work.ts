/** Counts the work of all agents by its cause. Unlike CPU times, these counts are exact for a seed. */
import type { Effect, StoreWrite } from '../../protocol/contract/effect.ts'
import type { Broadcast, Message } from '../../protocol/contract/message.ts'
import { kindOf, kinds } from '../../protocol/records/kinds.ts'
import type { ReplicaRecord } from '../../protocol/replication/store/record.ts'

type Counts = { [kind: string]: number }

export interface Work {
  /**
   * Messages by type, and each hop of an envelope as `forward`. Probes and acks are left out, because quiet members
   * send them without their cores.
   */
  readonly messages: Counts
  /** By the state of the first member that they announce, or else `records`. */
  readonly broadcasts: Counts
  /** Records by kind. Each counts whenever a member writes it to its journal. */
  readonly records: Counts
}

const kindNames = new Map<unknown, string>(
  Object.entries(kinds).map(([name, kind]) => [kind, name]),
)

/** `message` is the member's own message in the effect. */
export function countWork(work: Work, effect: Effect, message: Message | undefined): void {
  if (effect.type === 'publish') count(work.broadcasts, subjectOf(effect.broadcast))
  if (effect.type === 'persist')
    for (const write of effect.writes) count(work.records, recordKindOf(write))
  if (effect.type === 'send' && effect.message.type === 'forward') count(work.messages, 'forward')
  if (message?.type !== 'probe' && message?.type !== 'ack') count(work.messages, message?.type)
}

function subjectOf({ updates }: Broadcast): string {
  return updates[0]?.state ?? 'records'
}

function recordKindOf({ value }: StoreWrite): string | undefined {
  const record = value as Partial<ReplicaRecord> | null
  return record?.signature && kindNames.get(kindOf(record.key!))
}

function count(counts: Counts, kind: string | undefined): void {
  if (kind !== undefined) counts[kind] = (counts[kind] ?? 0) + 1
}
