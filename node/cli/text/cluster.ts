/** The cluster at a glance, as the agent that was asked sees it. */
import type { Cluster } from '../../api/cluster.ts'
import { printable } from '../../base/printable.ts'
import { sayQuorum } from '../../client/quorum-words.ts'

const paths = {
  nftables: 'nftables',
  proxy: 'userspace',
  'host-ports': 'off, host ports only',
}

export function showCluster(cluster: Cluster): string {
  const { name, version, ready, members, jobs, troubles } = cluster
  const present = Object.entries(members).filter(([, count]) => count > 0)
  const lines = [
    `${name} is ${ready ? 'ready' : 'starting or leaving'}, version ${version}`,
    `nodes: ${present.map(([state, count]) => `${count} ${state}`).join(', ')}`,
    `jobs: ${jobs}`,
    ...(cluster.servicePath ? [showServicePath(cluster)] : []),
    ...(cluster.quorum ? [`quorum: ${printable(sayQuorum(cluster.quorum))}`] : []),
    ...troubles.map((trouble) => `condition: ${trouble}`),
  ]
  return lines.map((line) => `${line}\n`).join('')
}

/** How programs on the node that was asked reach services. */
export function showServicePath({ name, servicePath, servicePathReason }: Cluster): string {
  const because = servicePathReason ? `, because ${servicePathReason}` : ''
  return `service proxy on ${name}: ${paths[servicePath ?? 'host-ports']}${because}`
}
