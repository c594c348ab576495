/** The HTTP interface of Mesos-DNS. It answers from the same zone as the agent's DNS, for the folders of the caller. */
import { rangeOf } from '../../../../protocol/discovery/address-range.ts'
import { viewFor } from '../../../api/auth/visible.ts'
import { movingTtl } from '../../../features/discovery/dns/records.ts'
import { Zone } from '../../../features/discovery/dns/zone.ts'
import { readTable } from '../../../features/discovery/read-table.ts'
import { mesosLabel, nodeName } from '../../../tasks/services/full-names.ts'
import type { Call, Routes } from '../http/call.ts'
import { ownHost } from './admin-router.ts'

export const dnsRoutes: Routes = [
  [
    /^\/v1\/version$/,
    { GET: ({ backend }) => ({ Service: 'Mesos-DNS', Version: `starling-${backend.version}` }) },
  ],
  [/^\/v1\/config$/, { GET: () => ({ Domain: 'mesos', TTL: movingTtl, HTTPOn: true }) }],
  [/^\/v1\/hosts\/([^/]+)$/, { GET: hosts }],
  [/^\/v1\/services\/([^/]+)$/, { GET: services }],
  [/^\/v1\/enumerate$/, { GET: enumerate }],
]

function tableOf({ backend, request }: Call) {
  const view = viewFor(backend, request)
  return readTable(view, backend.api(), rangeOf(view.node(view.self)?.body ?? {}))
}

function recordsOf(call: Call, table: ReturnType<typeof tableOf>, types: readonly string[]) {
  const labels = call.params[0]!.toLowerCase().split('.').filter(Boolean)
  const isOurs = ['mesos', 'starling'].includes(labels.at(-1) ?? '')
  const records = (isOurs && new Zone(table).find(labels.slice(0, -1))) || []
  return records.filter(({ type }) => types.includes(type)).map(({ data }) => data)
}

function nameIn({ params }: Call): string {
  return params[0]!.toLowerCase().replace(/\.?$/, '.')
}

/** Mesos-DNS answers a name that it does not know with one record that is empty. */
function hosts(call: Call) {
  const host = nameIn(call)
  const isMaster = /^(leader|master)\.mesos\.$/.test(host)
  const found = isMaster ? [ownHost(call)] : recordsOf(call, tableOf(call), ['A', 'AAAA'])
  return found.length > 0 ? found.map((ip) => ({ host, ip })) : [{ host: '', ip: '' }]
}

function services(call: Call) {
  const table = tableOf(call)
  const addresses = new Map(
    Object.values(table.nodes).map(({ name, host }) => [nodeName(name), host]),
  )
  const records = recordsOf(call, table, ['SRV']) as { target: string; port: number }[]
  const found = records.map(({ target, port }) => ({
    ...{ service: call.params[0], host: `${target}.` },
    ...{ ip: addresses.get(target) ?? '', port: String(port) },
  }))
  return found.length > 0 ? found : [{ service: '', host: '', ip: '', port: '' }]
}

function enumerate(call: Call) {
  const view = viewFor(call.backend, call.request)
  const { nodes } = tableOf(call)
  const tasks = view.allocations().flatMap(({ state, member, body }) => {
    const [node, name] = [nodes[member], mesosLabel(body.job)]
    if (state !== 'running' || node === undefined) return []
    const host = view.slotAddress(body.job, body.slot) ?? node.host
    const ofPorts = Object.entries(body.ports).flatMap(([port, number]) =>
      [`_${name}`, `_${port}._${name}`].map((first) => ({
        name: `${first}._tcp.marathon.mesos.`,
        ...{ host: `${nodeName(node.name)}.:${number}`, rtype: 'SRV' },
      })),
    )
    const address = {
      name: `${name}.marathon.mesos.`,
      host,
      rtype: host.includes(':') ? 'AAAA' : 'A',
    }
    return [{ name, id: body.id, records: [address, ...ofPorts] }]
  })
  return { frameworks: [{ name: 'marathon', tasks }] }
}
