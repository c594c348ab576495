/** Decides whether a folder, a job, an address or a port is one that a rule names. */

import { remembered } from '../base/remembered.ts'
import { meets, requirementsOf } from '../records/job/label-match.ts'
import { anyFolder, type Peer, type PortRange } from '../records/job/network.ts'
import { contains, type Ipv4Range, overlaps, parseAddress } from '../records/mesh-range.ts'
import type { Folder, TaskPort, Workload } from './workload.ts'

/** `own` is the folder of the job that has the rule. */
export function selectsFolder(peer: Peer, own: string, { name, labels }: Folder): boolean {
  const { folder, folderMatch } = peer
  if (folder === undefined && folderMatch === undefined) return name === own
  const isWithin =
    folder === undefined ||
    folder === anyFolder ||
    name === folder ||
    (name[folder.length] === '/' && name.startsWith(folder))
  return isWithin && meets(labels, folderMatch ?? [])
}

export function selectsLabels({ labels = {}, match = [] }: Peer, workload: Workload): boolean {
  return meets(workload.labels, match) && meets(workload.labels, requirementsOf(labels))
}

export function selectsAddress(peer: Peer, address: string): boolean {
  const first = parseAddress(address)
  if (peer.cidr === undefined || first === undefined) return false
  const [whole, ...excepted] = rangesOf(peer)
  const isIn = (range: Ipv4Range): boolean => contains(range, { first, size: 1 })
  return isIn(whole!) && !excepted.some(isIn)
}

/** Whether a peer with a `cidr` may select an address of the range. */
export function selectsPartOf(peer: Peer, range: Ipv4Range): boolean {
  const [whole, ...excepted] = rangesOf(peer)
  return overlaps(whole!, range) && !excepted.some((each) => contains(each, range))
}

/** The address of a range may have bits set behind its prefix. They are ignored. */
const rangesOf = remembered(({ cidr, except = [] }: Peer): Ipv4Range[] =>
  [cidr!, ...except].map((text) => {
    const [address = '', bits = ''] = text.split('/')
    const size = 2 ** (32 - Number(bits))
    return { first: Math.floor(parseAddress(address)! / size) * size, size }
  }),
)

export function selectsPort(ranges: readonly PortRange[] | undefined, port: TaskPort): boolean {
  if (ranges === undefined) return true
  return ranges.some(({ name, port: first, endPort = first, protocol = 'tcp' }) => {
    if (protocol !== port.protocol) return false
    if (name !== undefined) return name === port.name
    if (first === undefined) return true
    return port.inside !== undefined && first <= port.inside && port.inside <= endPort!
  })
}
