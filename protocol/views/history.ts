/** What was written of a job: its specs and its counts, who wrote them, and what became of each. */
import { compareText, type JobId, millisOf } from '../base/id.ts'
import type { HistoryEntry } from '../contract/past-jobs.ts'
import { jobVersion } from '../placement/job/job.ts'
import type { JobBody } from '../records/job/job.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import { type Dot, isSameDot, type ReplicaRecord } from '../replication/store/record.ts'

export function viewHistory(id: JobId, replica: Replica): HistoryEntry[] {
  const entries = [
    ...keyHistory('spec', replica.versions(kinds.spec.key(id))),
    ...keyHistory('count', replica.versions(kinds.count.key(id))).filter(isChange),
  ]
  return entries.sort((a, b) => b.stamp - a.stamp || compareText(a.author, b.author))
}

/** A job that is submitted after its deletion deletes the count again, also if there was none. */
function isChange({ value }: HistoryEntry, i: number, all: readonly HistoryEntry[]): boolean {
  const replaced = all.slice(i + 1).find(({ outcome }) => outcome !== 'lost')
  return value !== null || (replaced?.value ?? null) !== null
}

/** Returns the versions from which the newest one does not descend. They lost to a concurrent write. */
export function lostVersions(versions: readonly ReplicaRecord[]): Set<ReplicaRecord> {
  const lost = new Set<ReplicaRecord>()
  let next: Dot | null | undefined = versions[0]
  for (const record of versions)
    if (next && isSameDot(next, record)) next = record.replaces
    else lost.add(record)
  return lost
}

function keyHistory(
  field: HistoryEntry['field'],
  versions: readonly ReplicaRecord[],
): HistoryEntry[] {
  const lost = lostVersions(versions)
  return versions.map((record, i) => ({
    field,
    version: recordVersion(field, record),
    author: record.author,
    stamp: record.stamp,
    at: millisOf(record.stamp),
    outcome: i === 0 ? 'current' : lost.has(record) ? 'lost' : 'replaced',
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
