/** What the doctor reads of the mesh from the state of the cluster. */
import { millisOf } from '../../../protocol/base/id.ts'
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import { isPublished } from '../../../protocol/records/job/task.ts'
import type { Facts } from './rules/facts.ts'

export function meshFacts(
  view: ClusterView,
  allocations: readonly AllocationView[],
): Pick<Facts, 'mesh' | 'unpublished'> {
  const setting = view.meshSetting()
  const ageMs = view.time() - millisOf(setting?.since ?? 0)
  const mesh = setting && { ...setting, ageMs, awaited: view.meshAwaits() }
  const unpublished = new Map<string, string[]>()
  for (const { member, state, body } of allocations) {
    if (state !== 'running' || Object.keys(body.ports).length === 0) continue
    const ports = view.specs(body.job)?.activeSpec.tasks.flatMap((task) => task.ports) ?? []
    if (
      !ports.some(
        (port) => !isPublished(port) && !port.bind && Object.hasOwn(body.ports, port.name),
      )
    )
      continue
    if (!unpublished.has(member)) unpublished.set(member, [])
    unpublished.get(member)!.push(body.job)
  }
  return { mesh, unpublished }
}
