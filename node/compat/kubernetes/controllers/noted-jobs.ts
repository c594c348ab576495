/** Finds the sharded jobs that notes on pods may be about, so that a controller subscribes only to those. */
import type { JobId } from '../../../../protocol/base/id.ts'
import { keyOf } from '../objects/object.ts'
import { parseDocumentName, type Stored } from '../store/documents.ts'
import { possibleStems, stemOfJob } from '../store/stems.ts'

function stemsOfNote({ name }: Stored): string[] {
  return possibleStems(parseDocumentName(name)!).map(keyOf)
}

export function notedAmong(jobs: readonly JobId[], notes: readonly Stored[]): JobId[] {
  if (jobs.length === 0) return []
  const stems = new Set(notes.flatMap(stemsOfNote))
  return jobs.filter((job) => stems.has(keyOf(stemOfJob(job))))
}
