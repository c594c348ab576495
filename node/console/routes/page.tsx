/** The ingress routes and their certificates, for all hosts or for one. */
import type { JSX } from 'preact'
import { counted, verb } from '../../client/units.ts'
import type { ShownRoute } from '../../features/ingress/routes.ts'
import { linkTo } from '../data/address.ts'
import { cluster } from '../data/cluster.ts'
import { useLive } from '../data/live.ts'
import { routes } from '../data/routes.ts'
import { Reading } from '../parts/reading.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { Heads } from '../parts/table.tsx'
import { type Certificate, certificatesOf, stateOf } from './condition.ts'
import { Omitted, RouteTable, rowsMax } from './table.tsx'

export function RoutesPage({ id: host }: { id: string }): JSX.Element {
  const known = useLive(routes)
  if (known === undefined) return <Reading what="the routes" of={routes} />
  const items = known.filter(({ place }) => host === '' || place === host)
  const toAll = host !== '' && <a href={linkTo('routes')}>All routes</a>
  if (items.length === 0)
    return (
      <Opening
        more={toAll || 'Add “routes” to a service of a job to publish it through the ingress.'}
      >
        No routes.
      </Opening>
    )
  const certificates = certificatesOf(items, Date.now())
  return (
    <>
      <Opening more={<Ingress />}>{sentenceOn(items, certificates)}</Opening>
      <div class="stack">
        <Section title="Routes" more={toAll}>
          <RouteTable items={items} />
        </Section>
        {certificates.length > 0 && <Certificates items={certificates} />}
      </div>
    </>
  )
}

function sentenceOn(items: readonly ShownRoute[], [worst]: readonly Certificate[]): string {
  const all = counted(items.length, 'route')
  const failing = items.filter((each) => stateOf(each) === 'failing').length
  if (failing > 0) return `${failing} of ${all} ${verb(failing, 'has', 'have')} a problem.`
  if (worst?.state === 'waiting') return `Certificate of ${worst.host}: ${worst.text}.`
  return `${all}, no problems.`
}

/** An agent knows only the settings of its own ingress. */
function Ingress(): JSX.Element | null {
  const here = useLive(cluster)
  if (here === undefined) return null
  const text =
    here.ingress === undefined
      ? `${here.name} has no ingress. Only agents with --ingress serve routes.`
      : `The ingress of ${here.name} listens on ${here.ingress.join(' and ')}.`
  return <span>{text}</span>
}

function Certificates({ items }: { items: readonly Certificate[] }): JSX.Element {
  return (
    <Section title="Certificates">
      <table>
        <Heads>
          <td class="shape" />
          <th>Host</th>
          <th>Validity</th>
          <th class="wide">Source</th>
        </Heads>
        <tbody>
          {items.slice(0, rowsMax).map(({ host, source, state, text }) => (
            <tr key={host}>
              <StateCell state={state} label={text} />
              <td class="wraps">
                <a href={linkTo('routes', host)}>
                  <b>{host}</b>
                </a>
              </td>
              <td class={state === 'failing' || state === 'waiting' ? `wraps ${state}` : 'wraps'}>
                {text}
              </td>
              <td class="wide wraps">{source}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <Omitted total={items.length} noun="certificate" />
    </Section>
  )
}
