/** The scheduled backups of the cluster. A token for some folders does not see them. */
import type { ShownBackups } from '../../features/backup/scheduled/routes.ts'
import { describeBackups } from '../../features/backup/words.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'

const backups = live(() => ask<ShownBackups>('/v1/backup-schedule'), { everyMs: 3000 })

async function backUp(): Promise<void> {
  await backups.write('POST', '/v1/backups')
}

async function cancel(): Promise<void> {
  await backups.write('POST', '/v1/backups/cancel')
}

export function Backups() {
  const shown = useLive(backups)
  if (shown === undefined) return null
  return (
    <Section title="Backups">
      {describeBackups(shown, Date.now()).map((line) => (
        <p key={line}>{line}</p>
      ))}
      {shown.schedule !== null && shown.last?.state !== 'running' && (
        <Action look="btn small" needs="operate everywhere" run={backUp}>
          Back up now
        </Action>
      )}
      {shown.last?.state === 'running' && (
        <Action look="btn small" needs="operate everywhere" run={cancel}>
          Cancel backup
        </Action>
      )}
    </Section>
  )
}
