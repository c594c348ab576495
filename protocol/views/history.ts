/** What was written of a job: its specs and its counts, who wrote them, and what became of each. */
import { compareText, type JobId, millisOf } from '../base/id.ts'
import type { HistoryEntry } from '../contract/past-jobs.ts'
import { jobVersion } from '../placement/job/job.ts'
import type { JobBody } from '../records/job/job.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import { dotName, type ReplicaRecord } from '../replication/store/record.ts'

export function viewHistory(id: JobId, replica: Replica): HistoryEntry[] {
  const entries = [
    ...keyHistory('spec', replica.versions(kinds.spec.key(id))),
    ...keyHistory('count', replica.versions(kinds.count.key(id))),
  ]
  return entries.sort((a, b) => b.stamp - a.stamp || compareText(a.author, b.author))
}

/** A write that a later one saw was replaced; one that nobody saw lost to a concurrent write. */
function keyHistory(
  field: HistoryEntry['field'],
  versions: readonly ReplicaRecord[],
): HistoryEntry[] {
  const seen = new Set(
    versions.flatMap(({ replaces }) => (replaces === null ? [] : [dotName(replaces)])),
  )
  return versions.map((record, i) => ({
    field,
    version: recordVersion(field, record),
    author: record.author,
    stamp: record.stamp,
    at: millisOf(record.stamp),
    outcome: i === 0 ? 'current' : seen.has(dotName(record)) ? 'replaced' : 'lost',
    value: bodyOf(field, record),
  }))
}

function recordVersion(field: HistoryEntry['field'], record: ReplicaRecord): string {
  const body = record.body as JobBody | null
  const generation = field === 'spec' ? (body?.generation ?? 0) : 0
  return jobVersion(generation, record.author, record.counter)
}

function bodyOf(field: HistoryEntry['field'], record: ReplicaRecord): unknown {
  if (record.body === null) return null
  const body = record.body as unknown as { spec?: unknown; count?: unknown }
  return field === 'spec' ? body.spec : body.count
}
