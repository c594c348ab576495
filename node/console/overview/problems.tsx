/** The problems that cause alerts, and who gets those. */
import type { Alerts } from '../../features/alerts/routes.ts'
import { linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { live, useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'

export const alerts = live(() => ask<Alerts>('/v1/alerts'), {
  on: ['member-changed', 'deployment-changed', 'allocation-changed'],
})
const shownMax = 20

export function ProblemList() {
  const { problems = [], receivers = [] } = useLive(alerts) ?? {}
  if (problems.length === 0) return null
  return (
    <Section title="Problems">
      <Rows>
        {problems.slice(0, shownMax).map(({ say, job, node }) => (
          <tr key={say}>
            <StateCell state="failing" />
            <td class="wraps">
              {(job ?? node) ? (
                <a href={linkTo(job ? 'jobs' : 'nodes', job ?? node!)}>{say}</a>
              ) : (
                say
              )}
            </td>
          </tr>
        ))}
      </Rows>
      <p class="quiet">
        {receivers.length > 0 ? (
          `Alerts go to ${receivers.map(({ name }) => name).join(', ')}.`
        ) : (
          <>
            Alerts are not configured. Run <code>starling alerts add</code>.
          </>
        )}
      </p>
    </Section>
  )
}
