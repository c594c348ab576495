/**
 * The answering side of a comparison. An answer follows from what this replica holds and from the question alone, which
 * brings all that there is to remember. It is bounded like any message: 512 lists of 32 hashes, and records of
 * `syncBytes`.
 */
import { limits } from '../../base/limits.ts'
import type { Nodes, SyncAnswer, SyncAsk } from '../message.ts'
import { unexpiredVersions } from '../store/entry.ts'
import { firstThatFit } from '../store/message-room.ts'
import type { ReplicaRecord } from '../store/record.ts'
import type { RecordMap } from '../store/record-map.ts'
import { describeDifferences, entriesNotAmong, lackingHere } from './comparison.ts'
import { fromNodes, type Handover, handOver, toNodes } from './selection.ts'

/** `learned`: see `PeerTable.learnedSinceEqual`. */
export function answerTo(
  map: RecordMap,
  ask: SyncAsk,
  root: Uint8Array,
  learned: readonly string[] | undefined,
): SyncAnswer {
  const { branches, buckets } = describeDifferences(map, ask.branches)
  const wanted = ask.recent && toNodes(lackingHere(map, ask.recent).slice(0, limits.deltasTold))
  const { records, next: resumeAt } = recordsFor(map, ask, learned)
  return {
    type: 'sync-answer',
    id: ask.id,
    root,
    ...(isSome(branches) && { branches }),
    ...(isSome(buckets) && { buckets }),
    ...(isSome(wanted) && { wanted }),
    ...(records.length > 0 && { records }),
    ...(resumeAt && { resumeAt }),
  }
}

/** An asker that tells its recent entries gets ours in return; any other gets what it wants by name. */
function recordsFor(
  map: RecordMap,
  ask: SyncAsk,
  learned: readonly string[] | undefined,
): Handover {
  if (ask.recent === undefined)
    return handOver(map, fromNodes(ask.wanted).slice(0, limits.syncWanted), ask.resumeAt)
  const records: ReplicaRecord[] = []
  for (const entry of entriesNotAmong(map, learned ?? [], ask.recent))
    records.push(...unexpiredVersions(entry))
  return { records: firstThatFit(records, limits.broadcastBytes), next: undefined }
}

function isSome(nodes: Nodes | undefined): nodes is Nodes {
  return nodes !== undefined && nodes.paths.length > 0
}

/** The answer with some records added, as far as they fit. */
export function withMore(answer: SyncAnswer, records: readonly ReplicaRecord[]): SyncAnswer {
  if (records.length === 0) return answer
  return {
    ...answer,
    records: [...(answer.records ?? []), ...firstThatFit(records, limits.handBackBytes)].slice(
      0,
      limits.recordsPerMessage,
    ),
  }
}
