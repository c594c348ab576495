/** A table of routes with their problems, and the section that shows it for a job or a service. */
import type { JSX } from 'preact'
import { counted } from '../../client/units.ts'
import type { ShownRoute } from '../../features/ingress/routes.ts'
import { linkTo } from '../data/address.ts'
import { useLive } from '../data/live.ts'
import { harmless } from '../data/outside-text.ts'
import { routes } from '../data/routes.ts'
import { JobName } from '../parts/job-name.tsx'
import { Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import { nameOf, stateOf, worstFirst } from './condition.ts'

export const rowsMax = 200

/** Shows nothing if no route matches. */
export function RoutesSection({
  matches,
}: {
  matches: (route: ShownRoute) => boolean
}): JSX.Element | null {
  const items = useLive(routes)?.filter(matches) ?? []
  if (items.length === 0) return null
  return (
    <Section title="Routes" more={<a href={linkTo('routes')}>All routes</a>}>
      <RouteTable items={items} />
    </Section>
  )
}

export function RouteTable({ items }: { items: readonly ShownRoute[] }): JSX.Element {
  return (
    <>
      <table>
        <Heads>
          <td class="shape" />
          <th>Route</th>
          <th>Service</th>
          <th class="wide route-origin">Defined by</th>
          <th class="wide r">Healthy</th>
          <th class="wide r">Traffic</th>
        </Heads>
        <tbody>
          {worstFirst(items)
            .slice(0, rowsMax)
            .map((item) => (
              <Row key={`${item.kind} ${item.name} ${item.field} ${nameOf(item)}`} item={item} />
            ))}
        </tbody>
      </table>
      <Omitted total={items.length} noun="route" />
    </>
  )
}

export function Omitted({ total, noun }: { total: number; noun: string }): JSX.Element | null {
  if (total <= rowsMax) return null
  return (
    <p class="quiet small">
      Search for a host to find the {counted(total - rowsMax, `other ${noun}`)}.
    </p>
  )
}

function Row({ item }: { item: ShownRoute }): JSX.Element {
  const { kind, name, route, place, service, healthy, share, problems } = item
  const title = <b>{harmless(nameOf(item), 520)}</b>
  const notes = [route?.tls && 'HTTPS', route?.exact && 'exact path'].filter(Boolean)
  return (
    <tr>
      <StateCell state={stateOf(item)} />
      <td class="wraps">
        {place === undefined ? title : <a href={linkTo('routes', place)}>{title}</a>}{' '}
        <small class="quiet">{notes.join(', ')}</small>
        {problems.map((problem) => (
          <div key={problem} class="failing small">
            {harmless(problem, 500)}
          </div>
        ))}
      </td>
      <td class="wraps">{service && <a href={linkTo('services', service)}>{service}</a>}</td>
      <td class="wide wraps route-origin">
        {kind === 'job' ? <JobName id={name} /> : `Ingress ${name}`}
      </td>
      <td class="wide r">{healthy}</td>
      <td class="wide r">{Math.round(100 * share)} %</td>
    </tr>
  )
}
