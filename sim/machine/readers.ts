/** How clients and reports read allocations that only some nodes hold. */
import type { JobId } from '../../protocol/base/id.ts'
import type { AllocationView, JobView, NodeView } from '../../protocol/contract/view.ts'
import { shardsKey } from '../../protocol/shards/setting.ts'
import type { Simulator } from '../simulator/simulator.ts'
import type { Machine } from './machine.ts'

/** Subscribes the node to the jobs that it does not know completely. Returns true if there are none. */
export function follow(machine: Machine, jobs: readonly JobId[]): boolean {
  const view = machine.core.view()
  const missing = jobs.filter((job) => view.knowledgeOf(job) !== 'complete')
  if (missing.length > 0) machine.receive({ type: 'jobs-wanted', jobs: missing })
  return missing.length === 0
}

/** The first running holder of the job that the witness knows. Without shards it is the witness. */
export function holderOf({ byId }: Simulator, witness: Machine, job: JobId): Machine {
  const holders = witness.core.view().holdersOf(job) ?? []
  return holders.map((member) => byId.get(member)).find((each) => each?.isUp) ?? witness
}

interface WholeCluster {
  readonly nodes: readonly NodeView[]
  readonly jobs: readonly JobView[]
  readonly allocations: readonly AllocationView[]
}

/** What the witness would see if it held all shards. It subscribes to nothing, so the run does not change. */
export function wholeCluster(simulator: Simulator, witness: Machine): WholeCluster {
  const view = witness.core.view()
  const [nodes, jobs] = [view.nodes(), view.jobs()]
  if (view.record(shardsKey) === undefined) return { nodes, jobs, allocations: view.allocations() }
  const withLoad = (node: NodeView): NodeView => {
    const host = simulator.byId.get(node.id)
    const { committed, instances } = (host?.isUp && host.core.view().node(node.id)) || node
    return { ...node, committed, instances }
  }
  const ids = new Set([...view.jobIds(), ...view.placedJobIds()])
  const views = new Map([...ids].map((id) => [id, holderOf(simulator, witness, id).core.view()]))
  return {
    nodes: nodes.map(withLoad),
    jobs: jobs.map((job) => views.get(job.id)!.job(job.id) ?? job),
    allocations: [...views].flatMap(([job, holder]) =>
      holder.allocations({ job }).filter(({ body }) => body.job === job),
    ),
  }
}
