/** The last entries of the audit logs of all nodes, the newest first. */
import type { Audit } from '../../features/access/audit.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { Rows } from '../parts/table.tsx'

/** Each reading asks all nodes, so it is rare. */
const audit = live(() => ask<Audit>('/v1/audit?tail=100'), { everyMs: 30_000 })

export function AuditLog() {
  const { items = [], missing = [] } = useLive(audit) ?? {}
  const silent = missing.map(({ node }) => node).join(', ')
  return (
    <Section title="Audit log" note="These are the last 100 entries. starling audit finds others.">
      {silent !== '' && <p class="failing">The entries of {silent} are missing.</p>}
      <Rows>
        {items.toReversed().map(({ at, who, node, status, method, path, names }, i) => (
          <tr key={`${at} ${i}`}>
            <td class="quiet">{new Date(at).toLocaleString()}</td>
            <td>{who}</td>
            <td class={status >= 400 ? 'failing' : undefined}>{outcomeOf(status)}</td>
            <td class="wide">
              <span class="mono">
                {method} {path}
              </span>{' '}
              {names.join(', ')}
            </td>
            <td class="quiet">{node}</td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}

/** The status is 0 where the client has left before the answer. */
function outcomeOf(status: number): string {
  if (status === 0) return 'left'
  return status < 400 ? 'done' : `${status < 500 ? 'refused' : 'failed'} (${status})`
}
