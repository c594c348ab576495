/**
 * Finds a source that somebody has changed without its checksum. Nodes know a file by the checksum alone, so they would
 * go on with the old one, and an update would only seem to have happened.
 */
import type { ArtifactSpec } from '../../../protocol/records/job/artifact.ts'
import type { JobSpec } from '../../../protocol/records/job/job.ts'
import { filesNeededBy } from './needed-files.ts'

type Tasks = Pick<JobSpec, 'tasks'>

/** Returns a sentence about the first such source. Another server with a file of the same name is only a mirror. */
export function staleChecksum(before: Tasks, after: Tasks): string | undefined {
  const known = Map.groupBy(withSources(before), ({ sha256 }) => sha256)
  for (const file of withSources(after)) {
    const same = known.get(file.sha256)
    if (same === undefined || same.some((each) => nameOf(each) === nameOf(file))) continue
    return (
      `${nameOf(file)} has the checksum of ${nameOf(same[0]!)}, so tasks would get that file again: ` +
      '`starling lock FILE --update` writes the right one'
    )
  }
  return undefined
}

function withSources(job: Tasks): ArtifactSpec[] {
  return filesNeededBy(job).filter(({ source }) => source !== undefined)
}

/** The rest of a URL may have a password in it. */
function nameOf({ source = '' }: ArtifactSpec): string {
  return /^https?:/.test(source) ? source.split(/[?#]/)[0]!.split(/[/@]/).at(-1)! : source
}
