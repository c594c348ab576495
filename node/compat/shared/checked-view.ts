/**
 * With shards, a node has only some allocations. The compatibility APIs read through a view that never shows a part of
 * a job's allocations as all of them. It subscribes to the job and throws `NotLoaded`. The reader waits and retries.
 */
import { remembered } from '../../../protocol/base/remembered.ts'
import type { Scope } from '../../../protocol/contract/shards.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { byService } from '../../../protocol/views/service.ts'
import type { Backend } from '../../api/backend.ts'
import type { Interests } from '../../cluster/interests.ts'
import { RequestProblem } from '../../http/problem.ts'

/** If nobody catches it, the client gets 503. */
export class NotLoaded extends RequestProblem {
  /** Resolves when the allocations are here. Rejects with a problem of status 503 after a few seconds. */
  readonly load: () => Promise<void>

  constructor(load: () => Promise<void>) {
    super('not-ready', 'this node has not received some allocations yet: try again')
    this.load = load
  }
}

/** Each round loads at least one more job, and the client's next request finds them loaded. */
const loadRoundsMax = 64

/** Subscribes to all scopes at once. Throws `NotLoaded` while one is unknown. */
export function requireLoaded(interests: Interests, scopes: readonly Scope[]): void {
  if (!interests.knows(...scopes)) throw new NotLoaded(() => interests.require(...scopes))
}

/** Repeats `attempt` while it throws `NotLoaded`, so it must not have written anything by then. */
export async function whenLoaded<T>(attempt: () => T | Promise<T>): Promise<T> {
  for (let round = 1; ; round++) {
    try {
      return await attempt()
    } catch (error) {
      if (!(error instanceof NotLoaded) || round === loadRoundsMax) throw error
      await error.load()
    }
  }
}

/** Whether the error is `NotLoaded`, or the end of a wait for it. */
export function isNotReady(error: unknown): boolean {
  return error instanceof RequestProblem && error.code === 'not-ready'
}

/** `placedJobIds` and `hostIds` are not checked. They list only what this node has. */
export function checkedView(backend: Pick<Backend, 'view' | 'interests'>): ClusterView {
  return withChecks(backend.view(), backend.interests)
}

const withChecks = remembered(
  (view: ClusterView, interests: Interests): ClusterView => ({
    ...view,
    allocations(filter = {}) {
      requireLoaded(interests, [scopeOf(filter)])
      return view.allocations(filter)
    },
    allocation(allocation) {
      requireLoaded(interests, [{ allocation }])
      return view.allocation(allocation)
    },
    why(job, only) {
      requireLoaded(interests, [{ job }])
      return view.why(job, only)
    },
    service(name) {
      const jobs = view.index(byService).idsWith(name)
      requireLoaded(interests, scopesOfJobs(jobs))
      return view.service(name)
    },
  }),
)

function scopeOf({ job, member }: { readonly job?: string; readonly member?: string }): Scope {
  if (job !== undefined) return { job }
  return member === undefined ? { prefix: '' } : { member }
}

export function scopesOfJobs(jobs: readonly string[]): Scope[] {
  return jobs.map((job) => ({ job }))
}

/** It changes with every record. The digest alone leaves out the sharded ones. */
export function changeMarkOf(view: ClusterView): string {
  return `${view.digest()} ${view.revision()}`
}
