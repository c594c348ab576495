/** One service: each address behind its name, whose it is, and how others find it. */

import { useMemo } from 'preact/hooks'
import { pathOf } from '../../client/requests.ts'
import { originNote } from '../../client/service-origin.ts'
import { counted } from '../../client/units.ts'
import { linkTo } from '../data/address.ts'
import { ask } from '../data/client.ts'
import { cluster, jobEvents } from '../data/cluster.ts'
import { live, useLive } from '../data/live.ts'
import { JobName } from '../parts/job-name.tsx'
import { Opening, Section } from '../parts/section.tsx'
import { StateCell, StateShape } from '../parts/state.tsx'
import { Rows } from '../parts/table.tsx'
import { RoutesSection } from '../routes/table.tsx'
import { healthyOf, type Service, stateOf } from './health.ts'

export function OneService({ name }: { name: string }) {
  const service = useMemo(
    () => live(() => ask<Service>(pathOf('services', name)), { on: jobEvents }),
    [name],
  )
  const known = useLive(service)
  const here = useLive(cluster)
  const refusal = service.error.value?.message
  if (known === undefined)
    return (
      <Opening more={refusal && <a href={linkTo('services')}>All services</a>}>
        {refusal === undefined
          ? 'Loading…'
          : service.error.value?.status === 404
            ? 'Service not found.'
            : refusal}
      </Opening>
    )
  const healthy = healthyOf(known).length
  const say = healthy === 0 ? 'No healthy instances.' : `${counted(healthy, 'healthy instance')}.`
  return (
    <>
      <Opening>
        <StateShape state={stateOf(known)} /> {say} {originNote(known)}
      </Opening>
      <div class="stack">
        {known.address && (
          <Section title="Virtual IP">
            <p>
              <b class="mono">{known.dnsName}</b> is <span class="mono">{known.address}</span>, port{' '}
              {known.ports?.join(' and ')}, on every node whose agent runs as root.
              {here?.servicePath === 'host-ports' &&
                ` It is unavailable on ${here.name}: ${here.servicePathReason}.`}
            </p>
          </Section>
        )}
        <RoutesSection matches={(route) => route.service === name} />
        <Section title="Instances">
          <Rows>
            {known.endpoints
              .toSorted((a, b) => Number(a.healthy) - Number(b.healthy))
              .map((endpoint) => (
                <Row key={`${endpoint.allocation} ${endpoint.port}`} endpoint={endpoint} />
              ))}
          </Rows>
        </Section>
        <Section title="Lookup">
          <pre class="cmd">starling services {name}</pre>
          <pre class="cmd">curl {`${location.origin}${pathOf('services', name)}`}</pre>
        </Section>
      </div>
    </>
  )
}

function Row({ endpoint }: { endpoint: Service['endpoints'][number] }) {
  const { allocation, job, node, host, port, healthy, standby, tags } = endpoint
  const isWell = healthy || standby
  const state = isWell ? 'healthy' : 'waiting'
  return (
    <tr>
      <StateCell state={state} />
      <td class="mono">
        {host}:{port}
      </td>
      <td class={isWell ? 'wide quiet' : 'wide waiting'}>
        {healthy ? 'healthy' : standby ? 'standby' : 'unhealthy'}
      </td>
      <td>
        <JobName id={job} />{' '}
        <a class="quiet small wide" href={linkTo('jobs', job, { instance: allocation })}>
          {allocation}
        </a>
      </td>
      <td>
        <a href={linkTo('nodes', node)}>{node}</a>
      </td>
      <td class="wide quiet">{tags.join(', ')}</td>
    </tr>
  )
}
