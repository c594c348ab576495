/** `services`: which services there are, and where their instances are reached. */

import type { Command } from 'commander'
import type { Cluster } from '../api/cluster.ts'
import type { Service } from '../api/services.ts'
import type { Client } from '../client/client.ts'
import { originNote } from '../client/service-origin.ts'
import { type CommonOptions, print, printJson, reading } from './command.ts'
import { pathOf, readFolder } from './names.ts'
import { showServicePath } from './text/cluster.ts'
import { table } from './text/table.ts'

export function addServices(program: Command): void {
  reading(program, 'services [name]', 'List services, or the endpoints of one service').act(
    async (client, name: string | undefined, options: CommonOptions) => {
      if (name === undefined || name.endsWith('/')) {
        const folder = name && readFolder(name)
        const items = await client.list<Service>('/v1/services', { folder })
        if (options.json) return printJson({ items })
        const hasAddress = items.some(({ address }) => address !== undefined)
        return print(
          showServices(items, folder) + (hasAddress ? await lackOfAddresses(client) : ''),
        )
      }
      const service = await client.get<Service>(pathOf('services', name))
      if (options.json) return printJson(service)
      const lack = service.address === undefined ? '' : await lackOfAddresses(client)
      const note = originNote(service)
      return print(
        showAddress(service) + showEndpoints(service) + (note ? `\n${note}\n` : '') + lack,
      )
    },
  )
}

function showServices(services: readonly Service[], folder: string | undefined): string {
  if (services.length === 0) return folder ? `no services in ${folder}\n` : 'no services\n'
  const rows = services.map(({ name, address, ports = [], udpPorts = [], endpoints: offered }) => {
    // A job may offer one port at several ports of the service's address.
    const places = new Map(offered.map((each) => [`${each.allocation} ${each.port}`, each]))
    const endpoints = [...places.values()]
    const healthy = endpoints.filter((each) => each.healthy)
    const where = healthy.slice(0, 3).map(({ host, port }) => `${host}:${port}`)
    const more = healthy.length > where.length ? `, ${healthy.length - where.length} more` : ''
    const found = where.join(', ') + more || '-'
    const all = [...ports, ...udpPorts.map((port) => `${port}/udp`)].join(',') || '-'
    return [name, address ?? '-', all, showHealth(endpoints), found]
  })
  return table(['SERVICE', 'ADDRESS', 'PORT', 'HEALTHY', 'ENDPOINTS'], rows)
}

/** What stands by is as healthy, and the service is meant to lead to others. */
function showHealth(endpoints: Service['endpoints']): string {
  const healthy = endpoints.filter((each) => each.healthy).length
  const standby = endpoints.filter((each) => each.standby).length
  return `${healthy}/${endpoints.length - standby}${standby > 0 ? ` +${standby} standby` : ''}`
}

/** Says so if names and addresses of services lead nowhere on the node that was asked. */
export async function lackOfAddresses(client: Client): Promise<string> {
  const cluster = await client.get<Cluster>('/v1/cluster')
  return cluster.servicePath === 'host-ports' ? `\n${showServicePath(cluster)}\n` : ''
}

/** Where programs on any node of the cluster reach it, while its instances move. */
function showAddress({ address, dnsName, ports = [], udpPorts = [] }: Service): string {
  if (address === undefined) return ''
  const all = [...ports, ...udpPorts.map((port) => `${port} (UDP)`)]
  return `${dnsName} is ${address}, port ${all.join(' and ')}\n\n`
}

function showEndpoints({ endpoints }: Service): string {
  if (endpoints.length === 0) return 'no instances\n'
  const rows = endpoints.map(({ host, port, node, allocation, healthy, standby, tags }) => [
    `${host}:${port}`,
    healthy ? 'yes' : standby ? 'standby' : 'no',
    node,
    allocation,
    tags.join(',') || '-',
  ])
  return table(['ADDRESS', 'HEALTHY', 'NODE', 'ALLOCATION', 'TAGS'], rows)
}
