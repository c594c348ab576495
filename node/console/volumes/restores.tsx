/** Unfinished restores, and the command that begins one. Only the CLI can, because the cluster lacks the backup key. */
import { useState } from 'preact/hooks'
import type { Volume } from '../../api/volumes.ts'
import type { Restore } from '../../features/backup/restore/routes.ts'
import { describeRestore } from '../../features/backup/words.ts'
import { list } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'

const restores = live(() => list<Restore>('/v1/restores'), { everyMs: 3000 })
const volumes = live(() => list<Volume>('/v1/volumes'), { everyMs: 30_000 })

export function Restores() {
  const all = useLive(restores) ?? []
  if (all.length === 0) return null
  return (
    <Section title="Restores in progress">
      <div class="backups">
        {all.map((restore) => (
          <p key={restore.job}>{describeRestore(restore)}</p>
        ))}
      </div>
    </Section>
  )
}

export function RestoreCommand({ backup }: { readonly backup: string | undefined }) {
  const owners = new Set(useLive(volumes)?.map(({ job }) => job))
  const jobs = [...owners].filter((owner) => !owner.includes('@'))
  const [job = jobs[0], setJob] = useState<string>()
  if (job === undefined) return null
  const choice = backup ? ` --backup ${backup}` : ''
  return (
    <Section title="Restore a job">
      <div class="backups">
        <p>
          Run this where you have the backup key and the credentials of the bucket. The job
          restarts, and its current data is set aside.
        </p>
        <p>
          <select
            aria-label="Job"
            value={job}
            onChange={(event) => setJob(event.currentTarget.value)}
          >
            {jobs.map((id) => (
              <option key={id}>{id}</option>
            ))}
          </select>
        </p>
      </div>
      <pre class="cmd wrapped">{`starling backups restore ${job} --key backup.key${choice}`}</pre>
    </Section>
  )
}
