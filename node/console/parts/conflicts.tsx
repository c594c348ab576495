/** The changes that lost to concurrent ones, with buttons to restore or dismiss them. */
import { describeLoss } from '../../client/conflict-words.ts'
import { pathOf } from '../../client/requests.ts'
import type { Conflict, Conflicts } from '../../features/conflicts/routes.ts'
import type { Right } from '../data/caller.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Action } from './action.tsx'
import { Section } from './section.tsx'
import { Rows } from './table.tsx'

const conflicts = live(() => ask<Conflicts>('/v1/conflicts'), { on: ['write-lost'] })

function rightFor({ kind }: Conflict): Right {
  if (kind === 'quota' || kind === 'token') return 'admin everywhere'
  return kind === 'drain' || kind === 'labels' ? 'operate everywhere' : 'submit'
}

async function resolve(path: string, method: 'POST' | 'DELETE'): Promise<void> {
  await conflicts.write(method, path)
}

/** `starling conflicts show` prints a longer value, and a job's spec. */
const valueLengthMax = 80

function LostValue({ conflict: { kind, value } }: { conflict: Conflict }) {
  if (value === undefined || kind === 'job') return null
  const text = JSON.stringify(value)
  return (
    <span class="quiet">
      Lost value:{' '}
      <span class="mono">
        {text.length > valueLengthMax ? `${text.slice(0, valueLengthMax)}…` : text}
      </span>
    </span>
  )
}

/** Shows those of one job, or all. */
export function ConflictList({ job }: { job?: string }) {
  const items = useLive(conflicts)?.items.filter((each) => (job ?? each.job) === each.job)
  if (!items?.length) return null
  return (
    <Section title="Write conflicts">
      <Rows>
        {items.map((each) => (
          <tr key={each.id}>
            <td class="wraps">
              <b>{each.name}</b> {describeLoss(each)}. <LostValue conflict={each} />
              {each.obstacle && <div class="quiet">Cannot restore: {each.obstacle.message}.</div>}
            </td>
            <td class="r">
              {each.restorable && (
                <Action
                  look="btn small"
                  needs={rightFor(each)}
                  warning={
                    each.revival ? `Delete this ${each.kind}?` : 'Overwrite the current value?'
                  }
                  run={() => resolve(pathOf('conflicts', each.id, 'restore'), 'POST')}
                >
                  {each.revival ? 'Delete' : 'Restore'}
                </Action>
              )}{' '}
              <Action
                look="btn small"
                needs={rightFor(each)}
                run={() => resolve(pathOf('conflicts', each.id), 'DELETE')}
              >
                Dismiss
              </Action>
            </td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}
