/** Finds the sharded jobs whose instances appear in the filter of this node (filter.ts). */
import type { JobId } from '../base/id.ts'
import type { ClusterView } from '../contract/view.ts'
import type { Peer, Rule } from '../records/job/network.ts'
import { parseRange } from '../records/mesh-range.ts'
import { selectsFolder, selectsLabels, selectsPartOf, selectsPort } from './matching.ts'
import { portNamed } from './read-workload.ts'
import type { Folder, Workload } from './workload.ts'

interface LocalRule extends Rule {
  /** The folder of the job that has the rule. */
  readonly own: string
  readonly isEgress: boolean
}

/** Returns a function that tells whether the rules of this node depend on the instances of a job. */
export function selectorOf(
  view: ClusterView,
  folders: readonly Folder[],
): (folder: Folder, workload: Workload) => boolean {
  const rules = localRules(folders)
  const mesh = parseRange(view.meshSetting()?.cidr ?? '')
  const isOnMesh = (peer: Peer): boolean =>
    peer.cidr !== undefined && mesh !== undefined && selectsPartOf(peer, mesh)
  return (folder, workload) =>
    rules.some(({ own, isEgress, peers, ports }) => {
      const names = (peer: Peer): boolean =>
        peer.cidr === undefined && selectsFolder(peer, own, folder) && selectsLabels(peer, workload)
      if (peers?.some(names)) return true
      // An egress rule about addresses or ports also opens the host ports that lead to them.
      const opensPorts = isEgress && (peers?.some(isOnMesh) ?? ports !== undefined)
      return opensPorts && hasPortIn(view, workload.id, ports)
    })
}

/** Each node checks the callers of a node port. */
function localRules(folders: readonly Folder[]): LocalRule[] {
  const all = folders.flatMap(({ name: own, workloads }) =>
    workloads.flatMap(({ instances, entrances, restrictions: { ingress, egress } }) => {
      const isLocal = instances.some((each) => each.isLocal)
      if (!isLocal && entrances.every(({ address }) => address !== undefined)) return []
      return [
        ...ingress.flat().map((rule) => ({ ...rule, own, isEgress: false })),
        ...(isLocal ? egress.flat() : []).map((rule) => ({ ...rule, own, isEgress: true })),
      ]
    }),
  )
  return [...new Map(all.map((rule) => [JSON.stringify(rule), rule])).values()]
}

/** A port without a number of its own is the same on the host, which the rule allows without a record. */
function hasPortIn(view: ClusterView, job: JobId, ranges: Rule['ports']): boolean {
  const tasks = view.specs(job)?.activeSpec.tasks ?? []
  return tasks.some(({ ports }) =>
    ports.some(({ name }) => selectsPort(ranges, portNamed(tasks, name)!)),
  )
}
