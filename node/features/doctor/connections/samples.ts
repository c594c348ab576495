/** Chooses local instances with a network of their own. One stands for all that are attached in the same way. */
import type { AllocationView, ClusterView } from '../../../../protocol/contract/view.ts'
import { instanceOf } from '../../../../protocol/network-policy/read-workload.ts'
import { restrictionsOf } from '../../../../protocol/network-policy/restrictions.ts'
import { isOfContainer } from '../../../tasks/runtime/docker/first-process.ts'
import { Names } from '../../network-policy/names.ts'
import { namespaceFile } from '../../network-policy/namespaces.ts'
import type { Target } from '../rules/facts.ts'

export interface Sample {
  readonly allocation: string
  /** The file of its network namespace. */
  readonly network: string
  readonly target: Target | undefined
}

/** An instance with a network policy in this direction is left out, because a denial is no fault. */
export function samplesOf(view: ClusterView, direction: 'ingress' | 'egress'): Sample[] {
  const samples = new Map<string, Sample>()
  for (const placed of view.allocations({ member: view.self })) {
    const spec = view.specs(placed.body.job)?.activeSpec
    if (spec === undefined || placed.state !== 'running' || !placed.isCurrent) continue
    const { isProcess, address, ports } = instanceOf(view, placed, spec)
    const attachment = `${isProcess} ${address === undefined}`
    if (samples.has(attachment) || restrictionsOf(spec, view)[direction].length > 0) continue
    const port = ports.find(({ protocol }) => protocol === 'tcp')?.inside
    const target: Target | undefined =
      address && port ? { kind: 'instance', host: address, port } : undefined
    if (direction === 'ingress' && !(target && placed.body.healthy)) continue
    const isBridged = spec.tasks.every(({ docker }) =>
      ['bridge', 'group'].includes(docker?.network ?? ''),
    )
    const ofProcess = isProcess && address && namespaceFile(new Names(view.self), address)
    const network = isBridged ? containerNetwork(placed) : ofProcess
    if (network) samples.set(attachment, { allocation: placed.body.id, network, target })
  }
  return [...samples.values()]
}

function containerNetwork({ body }: AllocationView): string | undefined {
  const task = body.tasks.find(
    ({ pid, containerId }) => pid && containerId && isOfContainer(pid, containerId),
  )
  return task && `/proc/${task.pid}/ns/net`
}
