/** The scheduled backups of the cluster. A token for some folders does not see them. */
import { fromNow } from '../data/amounts.ts'
import './volumes.css'
import type { ShownBackups } from '../../features/backup/scheduled/routes.ts'
import { describeBackups } from '../../features/backup/words.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Reading } from '../parts/reading.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { RestoreCommand, Restores } from './restores.tsx'

const backups = live(() => ask<ShownBackups>('/v1/backup-schedule'), { everyMs: 3000 })

async function backUp(): Promise<void> {
  await backups.write('POST', '/v1/backups')
}

async function cancel(): Promise<void> {
  await backups.write('POST', '/v1/backups/cancel')
}

export function BackupsPage() {
  const shown = useLive(backups)
  if (shown === undefined) return <Reading what="the backups" of={backups} />
  if (shown.schedule === null)
    return (
      <>
        <Opening more="A backup copies the cluster state and the volumes to an S3 bucket.">
          No backups are scheduled.
        </Opening>
        <Restores />
        <pre class="cmd wrapped">starling backups set s3://BUCKET --key backup.key</pre>
      </>
    )
  const isRunning = shown.last?.state === 'running'
  const action = (
    <Action needs="operate everywhere" run={isRunning ? cancel : backUp}>
      {isRunning ? 'Cancel backup' : 'Back up now'}
    </Action>
  )
  return (
    <>
      <Opening actions={action}>
        {shown.completeAt
          ? `Last complete backup: ${fromNow(shown.completeAt)}.`
          : 'No complete backup yet.'}
      </Opening>
      <Restores />
      <Section title="Details">
        <div class="backups">
          {describeBackups(shown, Date.now()).map((line) => (
            <p key={line}>{line}</p>
          ))}
        </div>
      </Section>
      {shown.completeAt && <RestoreCommand backup={shown.restorable?.backup} />}
    </>
  )
}
