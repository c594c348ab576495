/** The cluster at one moment, as one caller may see it. Do not use it after an `await`, because the view changes. */
import type { AllocationView, ClusterView } from '../../../protocol/contract/view.ts'
import type { Grant } from '../../../protocol/records/access-token.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import { covers } from '../../api/auth/caller.ts'

export class CallerView {
  /** It has all folders. Whoever takes a job or an allocation from it has to ask `sees`. */
  readonly view: ClusterView
  readonly caller: Grant
  readonly now: number
  readonly #nodes = new Map<string, NodeBody | undefined>()

  constructor(view: ClusterView, caller: Grant) {
    this.view = view
    this.caller = caller
    this.now = Math.floor(view.time())
  }

  sees(id: string): boolean {
    return covers(this.caller, id)
  }

  allocation(id: string): AllocationView | undefined {
    // The read would subscribe to the job.
    if (this.view.shardedJobs({ allocation: id }).some((job) => !this.sees(job))) return undefined
    const found = this.view.allocation(id)
    return found && this.sees(found.body.job) ? found : undefined
  }

  node(member: string): NodeBody | undefined {
    if (!this.#nodes.has(member)) this.#nodes.set(member, this.view.node(member)?.body)
    return this.#nodes.get(member)
  }
}
