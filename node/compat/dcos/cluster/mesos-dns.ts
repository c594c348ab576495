/** The HTTP interface of Mesos-DNS. It answers from the same zone as the agent's DNS, for the folders of the caller. */
import { callerOf } from '../../../api/auth/caller.ts'
import { viewFor } from '../../../api/auth/visible.ts'
import { visiblePart } from '../../../api/read-scopes.ts'
import { allAllocations } from '../../../api/whole-cluster.ts'
import { flatMapInSlices } from '../../../base/slices.ts'
import { movingTtl } from '../../../features/discovery/dns/records.ts'
import { readNodes } from '../../../features/discovery/read-table.ts'
import { meshName, mesosLabel, nodeName } from '../../../tasks/services/full-names.ts'
import type { Call, Routes } from '../http/call.ts'
import { ownHost } from './admin-router.ts'
import { type KnownZone, zoneFor } from './zones.ts'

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

async function zoneOf(call: Call): Promise<KnownZone> {
  await call.backend.interests.require(visiblePart({ prefix: '' }, call.request))
  return zoneFor(call.backend, callerOf(call.request))
}

function recordsOf(call: Call, { zone }: KnownZone, types: readonly string[]) {
  const labels = call.params[0]!.toLowerCase().split('.').filter(Boolean)
  const isOurs = ['mesos', 'starling'].includes(labels.at(-1) ?? '')
  const records = (isOurs && zone.find(labels.slice(0, -1))) || []
  return records.filter(({ type }) => types.includes(type)).map(({ data }) => data)
}

function nameIn({ params }: Call): string {
  return params[0]!.toLowerCase().replace(/\.?$/, '.')
}

/** Mesos-DNS answers a name that it does not know with one record that is empty. */
async function hosts(call: Call) {
  const host = nameIn(call)
  const isMaster = /^(leader|master)\.mesos\.$/.test(host)
  const found = isMaster ? [ownHost(call)] : recordsOf(call, await zoneOf(call), ['A', 'AAAA'])
  return found.length > 0 ? found.map((ip) => ({ host, ip })) : [{ host: '', ip: '' }]
}

async function services(call: Call) {
  const known = await zoneOf(call)
  const addresses = new Map(
    Object.values(known.nodes).map(({ name, host }) => [nodeName(name), host]),
  )
  const records = recordsOf(call, known, ['SRV']) as { target: string; port: number }[]
  const found = records.map(({ target, port }) => ({
    ...{ service: call.params[0], host: `${target}.` },
    ...{ ip: addresses.get(target) ?? '', port: String(port) },
  }))
  return found.length > 0 ? found : [{ service: '', host: '', ip: '', port: '' }]
}

async function enumerate(call: Call) {
  const view = viewFor(call.backend, call.request)
  const nodes = readNodes(view)
  const tasks = await flatMapInSlices(await allAllocations(view), ({ state, member, body }) => {
    const [node, name] = [nodes[member], mesosLabel(body.job)]
    const reached = view.hostOf({ member, body })
    if (state !== 'running' || node === undefined || reached === undefined) return []
    const host = view.slotAddress(body.job, body.slot) ?? reached
    const target = body.host === undefined ? nodeName(node.name) : meshName(node.name)
    const ofPorts = Object.entries(body.ports).flatMap(([port, number]) =>
      [`_${name}`, `_${port}._${name}`].map((first) => ({
        name: `${first}._tcp.marathon.mesos.`,
        host: `${target}.:${number}`,
        rtype: 'SRV',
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
