/** The services: which names lead to an address that answers, and to which. */
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { list } from '../data/client.ts'
import { jobEvents } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { Reading } from '../parts/reading.tsx'
import { RowsInView } from '../parts/rows-in-view.tsx'
import { Opening } from '../parts/section.tsx'
import { StateCell } from '../parts/state.tsx'
import { compareStates } from '../parts/states.ts'
import { Heads } from '../parts/table.tsx'
import { healthyOf, type Service, stateOf, wordOn } from './health.ts'
import { OneService } from './one-service.tsx'
import { Policies } from './policies.tsx'

const services = live(() => list<Service>('/v1/services'), { on: jobEvents })

export function ServicesPage({ id }: { id: string }) {
  return id === '' ? <AllServices /> : <OneService name={id} />
}

/** So many addresses are shown of each. Its own page has all. */
const addressesMax = 3

function AllServices() {
  const known = useLive(services)
  if (known === undefined) return <Reading what="the services" of={services} />
  if (known.length === 0)
    return (
      <>
        <Opening more="Add “services” to a job to give its healthy instances a DNS name.">
          No services.
        </Opening>
        <Policies />
      </>
    )
  const all = known.toSorted((a, b) => compareStates(stateOf(a), stateOf(b)))
  return (
    <>
      <Opening more={`${counted(all.length, 'service')}.`}>{sentenceOn(all)}</Opening>
      <table>
        <Heads>
          <td class="shape" />
          <th>Service</th>
          <th>Healthy</th>
          <th class="wide">Address</th>
          <th class="wide">Endpoints</th>
        </Heads>
        <RowsInView items={all} row={(service) => <Row key={service.name} service={service} />} />
      </table>
      <Policies />
    </>
  )
}

function sentenceOn(all: readonly Service[]): string {
  const [first, ...others] = all.filter((service) => healthyOf(service).length === 0)
  if (first === undefined) return 'All services are available.'
  const more = others.length === 0 ? '' : ` and ${others.length} more`
  return `Unavailable: ${first.name}${more}.`
}

function Row({ service }: { service: Service }) {
  const { name, address, endpoints } = service
  const state = stateOf(service)
  const healthy = healthyOf(service)
  const rest = healthy.length - addressesMax
  return (
    <tr>
      <StateCell state={state} />
      <td>
        <a href={linkTo('services', name)}>
          <b>{name}</b>
        </a>
      </td>
      <td class={state === 'healthy' ? '' : state}>{wordOn(service)}</td>
      <td class="wide mono">{address}</td>
      <td class="cut wide mono">
        {healthy
          .slice(0, addressesMax)
          .map(({ host, port }) => `${host}:${port}`)
          .join('  ')}
        {rest > 0 && <span class="quiet"> and {rest} more</span>}
        {endpoints.length === 0 && <span class="quiet">none</span>}
      </td>
    </tr>
  )
}
