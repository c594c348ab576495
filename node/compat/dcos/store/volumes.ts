/** Marathon destroys the volumes of an app with it. Starling deletes no data unless it is told to, and says so. */
import type { JobSpec } from '../../../../protocol/records/job/job.ts'
import type { Note } from '../../shared/conversion.ts'
import type { Site } from './site.ts'

export function volumesStay(id: string): Note {
  const text = `The volumes of /${id} stay. \`starling volume delete\` removes them.`
  return { path: 'volumes', text }
}

/** `held` is what the job is now, and `next` what it is to be. */
export function notesOnVolumes(
  { view }: Site,
  id: string,
  held: JobSpec | undefined,
  next: Pick<JobSpec, 'volumes'>,
): Note[] {
  const [before, after] = [keptIn(held), keptIn(next)]
  if (held === undefined) {
    const isFound = after.length > 0 && view.volumes(id).some(({ name }) => after.includes(name))
    const text = `The tasks get the data of an earlier /${id}. \`starling volume delete\` removes that.`
    return isFound ? [{ path: 'volumes', text }] : []
  }
  const text = (name: string) =>
    `The tasks would lose the persistent volume ${name}. Keep its path, or delete /${id} first.`
  return before
    .filter((name) => !after.includes(name))
    .map((name) => ({ path: 'volumes', text: text(name), isRefusal: true }))
}

function keptIn(job: Pick<JobSpec, 'volumes'> | undefined): string[] {
  return (job?.volumes ?? []).flatMap(({ name, keep }) => (keep === 'none' ? [] : name))
}
