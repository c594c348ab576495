/** The last entries of the audit logs of all nodes, the newest first. */

import type { Audit } from '../../features/access/audit.ts'
import { dateTime } from '../data/amounts.ts'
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
    <Section title="Audit log" note="last 100 entries">
      {silent !== '' && <p class="failing">No data from {silent}.</p>}
      <Rows>
        {items.toReversed().map(({ at, who, node, status, method, path, names }, i) => (
          <tr key={`${at} ${i}`}>
            <td class="wide quiet">{new Date(at).toLocaleString()}</td>
            <td>
              {who}
              <small class="narrow quiet">{dateTime(at)}</small>
            </td>
            <td class={status >= 400 ? 'failing' : undefined}>{outcomeOf(status)}</td>
            <td class="wraps">
              <span class="mono">
                {method} {path}
              </span>{' '}
              {names.join(', ')}
            </td>
            <td class="wide quiet">{node}</td>
          </tr>
        ))}
      </Rows>
    </Section>
  )
}

/** The status is 0 where the client has left before the answer. */
function outcomeOf(status: number): string {
  if (status === 0) return 'disconnected'
  return status < 400 ? 'succeeded' : `${status < 500 ? 'rejected' : 'failed'} (${status})`
}
