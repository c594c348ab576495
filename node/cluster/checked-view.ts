/**
 * With shards, a node has only some allocations. The APIs read through a view that never shows a part of
 * a job's allocations as all of them. It subscribes to the job and throws `NotLoaded`. The reader waits and retries.
 */
import { remembered } from '../../protocol/base/remembered.ts'
import type { Scope } from '../../protocol/contract/shards.ts'
import type { ClusterView } from '../../protocol/contract/view.ts'
import { byService } from '../../protocol/views/service.ts'
import { RequestProblem } from '../http/problem.ts'
import type { Folders, Interest, Interests } from './interests.ts'

export interface ViewSource {
  view(): ClusterView
  readonly interests: Interests
}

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
export function requireLoaded(interests: Interests, scopes: readonly Interest[]): void {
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
export function checkedView(backend: ViewSource): ClusterView {
  return sharedView(backend.view(), backend.interests)
}

/** For one caller. It neither checks nor loads jobs outside the folders, so the reader must leave those out. */
export function checkedViewOf(backend: ViewSource, folders: Folders): ClusterView {
  const view = backend.view()
  if (!view.mayHaveShards()) return view
  const check: Check = (scopes) =>
    requireLoaded(
      backend.interests,
      scopes.map((scope) => ({ ...scope, folders })),
    )
  return {
    ...withChecks(view, check),
    placedJobIds(prefix = '') {
      check([{ prefix }])
      return view.placedJobIds(prefix)
    },
  }
}

type Check = (scopes: readonly Scope[]) => void

const sharedView = remembered((view: ClusterView, interests: Interests) =>
  withChecks(view, (scopes) => requireLoaded(interests, scopes)),
)

function withChecks(view: ClusterView, check: Check): ClusterView {
  return {
    ...view,
    allocations(filter = {}) {
      if (filter.member !== view.self) check([scopeOf(filter)])
      return view.allocations(filter)
    },
    allocation(allocation) {
      check([{ allocation }])
      return view.allocation(allocation)
    },
    why(job, only) {
      check([{ job }])
      return view.why(job, only)
    },
    service(name) {
      check(scopesOfJobs(view.index(byService).idsWith(name)))
      return view.service(name)
    },
  }
}

function scopeOf({ job, member }: { readonly job?: string; readonly member?: string }): Scope {
  if (job !== undefined) return { job }
  return member === undefined ? { prefix: '' } : { member }
}

export function scopesOfJobs(jobs: readonly string[], folders?: Folders): Interest[] {
  return jobs.map((job) => ({ job, folders }))
}

/** It changes with every record. The digest alone leaves out the sharded ones. */
export function changeMarkOf(view: ClusterView): string {
  return `${view.digest()} ${view.revision()}`
}
