/** What controllers have deleted or wait to delete, with buttons to restore it. */
import { pathOf } from '../../client/requests.ts'
import type { Deletions } from '../../features/deletions/routes.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from '../parts/action.tsx'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'

const deletions = live(() => ask<Deletions>('/v1/deletions'))
const shownMax = 20

async function restore(id: string): Promise<void> {
  await deletions.write('POST', pathOf('deletions', id, 'restore'))
}

export function DeletionList() {
  const { items = [], waiting = [] } = useLive(deletions) ?? {}
  if (items.length + waiting.length === 0) return null
  return (
    <Section title="Automatic deletions">
      {waiting[0] && (
        <p>
          {waiting.length} waiting: {waiting[0].waitsFor}.
        </p>
      )}
      <Rows>
        {items.slice(0, shownMax).map(({ id, kind, name, reason, restorable }) => (
          <tr key={id}>
            <td class="wraps">
              {kind} <b>{name}</b> <span class="quiet">{reason}</span>
            </td>
            <td class="r">
              {restorable && (
                <Action look="btn small" needs="admin everywhere" run={() => restore(id)}>
                  Restore
                </Action>
              )}
            </td>
          </tr>
        ))}
      </Rows>
      {items.length > shownMax && (
        <p class="quiet">
          <code>starling deletions</code> lists all {items.length}.
        </p>
      )}
    </Section>
  )
}
