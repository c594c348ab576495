/** Jobs that somebody has stopped lately, below the others, so that a wrong one is found and started again. */
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { whenIs } from '../data/amounts.ts'
import { stoppedJobs } from '../data/cluster.ts'
import { useLive } from '../data/live.ts'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'

const shownMax = 20

/** `text`: a part of the id. */
export function StoppedLately({ text }: { text: string }) {
  const wanted = text.trim().toLowerCase()
  const all = (useLive(stoppedJobs) ?? []).filter(({ id }) => id.toLowerCase().includes(wanted))
  if (all.length === 0) return null
  return (
    <Section title="Recently stopped" note="kept for about an hour">
      <Rows class="stopped-jobs">
        {all.slice(0, shownMax).map(({ id, stoppedAt, node }) => (
          <tr key={id}>
            <StateCell state="gone" label="stopped" />
            <td>
              <a href={linkTo('jobs', id)}>{id}</a>
            </td>
            <td class="r quiet">
              stopped {whenIs(stoppedAt)} via {node}
            </td>
          </tr>
        ))}
      </Rows>
      {all.length > shownMax && (
        <p class="quiet small">and {counted(all.length - shownMax, 'more job')}</p>
      )}
    </Section>
  )
}
