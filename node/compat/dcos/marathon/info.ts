/** What Marathon says of itself. There is no leader, so each agent names itself. */

import { Refusal } from '../../shared/refusal.ts'
import { type Call, plainText, type Routes } from '../http/call.ts'
import { readDeployments, readServices } from './progress.ts'
import { servicePortRange } from './service-ports.ts'

/** The last release, whose API this is. */
const release = '1.11.30'

const frameworkId = 'marathon'

export const infoRoutes: Routes = [
  [/^\/ping$/, { GET: (call) => plainText(call, 'pong') }],
  [/^\/metrics$/, { GET: metrics }],
  [/^\/v2\/info$/, { GET: info }],
  [/^\/v2\/leader$/, { GET: (call) => ({ leader: leaderOf(call) }), DELETE: abdicate }],
  [/^\/v2\/plugins$/, { GET: () => ({ plugins: [] }) }],
]

function leaderOf({ request, backend }: Call): string {
  return request.headers.host ?? new URL(backend.api()).host
}

function info(call: Call) {
  const { first, count } = servicePortRange
  const { version } = call.backend
  return {
    ...{ name: 'marathon', version: release, buildref: `starling-${version}`, frameworkId },
    ...{ elected: true, leader: leaderOf(call) },
    marathon_config: {
      ...{ framework_name: 'marathon', ha: true, mesos_role: '*' },
      ...{ local_port_min: first, local_port_max: first + count - 1 },
    },
    zookeeper_config: {},
    http_config: { http_port: Number(new URL(call.backend.api()).port) },
  }
}

function abdicate(): never {
  throw new Refusal(501, 'Starling has no leader that could abdicate. Every agent answers.')
}

async function metrics(call: Call) {
  const all = await readServices(call, (_, { dialect, job }) => [
    { kind: dialect.kind, running: job.running },
  ])
  const pods = all.filter(({ kind }) => kind === 'pod').length
  const figures = {
    ...{ 'apps.active': all.length - pods, 'pods.active': pods },
    'deployments.active': (await readDeployments(call)).size,
    'instances.running': all.reduce((sum, { running }) => sum + running, 0),
  }
  const gauges = Object.entries(figures).map(([name, value]) => [
    `marathon.${name}.gauge`,
    { value },
  ])
  const others = { counters: {}, histograms: {}, meters: {}, timers: {} }
  return { version: '4.0.0', gauges: Object.fromEntries(gauges), ...others }
}
