/** The cluster at a glance, as the agent that was asked sees it. */
import type { Cluster } from '../../api/cluster.ts'
import { sayQuorum } from '../../client/quorum-words.ts'

const paths = {
  nftables: 'at their addresses, by rules of the kernel (nftables) and a proxy',
  proxy: 'at their addresses, by a proxy',
  'host-ports': 'only at the host ports of their instances',
}

export function showCluster(cluster: Cluster): string {
  const { name, version, ready, members, jobs, troubles } = cluster
  const present = Object.entries(members).filter(([, count]) => count > 0)
  const lines = [
    `${name} is ${ready ? 'ready' : 'starting or leaving'}, version ${version}`,
    `nodes: ${present.map(([state, count]) => `${count} ${state}`).join(', ')}`,
    `jobs: ${jobs}`,
    ...(cluster.servicePath ? [showServicePath(cluster)] : []),
    ...(cluster.quorum ? [`quorum: ${sayQuorum(cluster.quorum)}`] : []),
    ...troubles.map((trouble) => `condition: ${trouble}`),
  ]
  return lines.map((line) => `${line}\n`).join('')
}

/** How programs on the node that was asked reach services. */
export function showServicePath({ name, servicePath, servicePathReason }: Cluster): string {
  const because = servicePathReason ? `, as ${servicePathReason}` : ''
  return `programs on ${name} reach services ${paths[servicePath ?? 'host-ports']}${because}`
}
