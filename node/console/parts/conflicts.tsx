/** The changes that lost to concurrent ones, with buttons to restore or dismiss them. */
import { describeLoss } from '../../client/conflict-words.ts'
import { pathOf } from '../../client/requests.ts'
import type { Conflicts } from '../../features/conflicts/routes.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from './action.tsx'
import { Section } from './section.tsx'

const conflicts = live(() => ask<Conflicts>('/v1/conflicts'), { on: ['write-lost'] })

async function resolve(path: string, method: 'POST' | 'DELETE'): Promise<void> {
  await ask(path, { method })
  conflicts.refresh()
}

/** Shows those of one job, or all. */
export function ConflictList({ job }: { job?: string }) {
  const items = useLive(conflicts)?.items.filter((each) => (job ?? each.job) === each.job)
  if (!items?.length) return null
  return (
    <Section title="Lost changes">
      {items.map((each) => (
        <p key={each.id}>
          <b>{each.name}</b> {describeLoss(each)}.{' '}
          {each.restorable && (
            <Action
              look="btn small"
              warning="Overwrite the change that won?"
              run={() => resolve(pathOf('conflicts', each.id, 'restore'), 'POST')}
            >
              Restore
            </Action>
          )}{' '}
          <Action look="btn small" run={() => resolve(pathOf('conflicts', each.id), 'DELETE')}>
            Dismiss
          </Action>
        </p>
      ))}
    </Section>
  )
}
