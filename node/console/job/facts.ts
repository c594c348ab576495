/** All that the page of a job is made of, read together so that its parts agree with each other. */

import type { Allocation } from '../../api/allocations.ts'
import type { Deployment } from '../../api/deployments.ts'
import type { Job, Why } from '../../api/jobs.ts'
import type { Use } from '../../api/usage.ts'
import { pathOf } from '../../client/requests.ts'
import { ask, list } from '../data/client.ts'
import { jobEvents } from '../data/cluster.ts'
import { type Live, live } from '../data/live.ts'

export interface Facts {
  readonly job: Job
  readonly allocations: readonly Allocation[]
  readonly why: Why
  /** The newest first. Only services have some. */
  readonly deployments: readonly Deployment[]
}

export interface FollowedFacts extends Live<Facts> {
  /** Only one slot has its candidates, since a thousand nodes may be candidates of each. */
  explain(slot: number): void
}

export function followFacts(id: string): FollowedFacts {
  let explained = 0
  const read = async (): Promise<Facts> => {
    const [job, allocations, why, deployments] = await Promise.all([
      ask<Job>(pathOf('jobs', id)),
      list<Allocation>(pathOf('jobs', id, 'allocations')),
      ask<Why>(`${pathOf('jobs', id, 'why')}?slot=${explained}`),
      ask<{ items: Deployment[] }>(pathOf('jobs', id, 'deployments')),
    ])
    return { job, allocations, why, deployments: deployments.items }
  }
  const followed = live(read, { on: jobEvents, job: id, everyMs: 5000 })
  return {
    ...followed,
    explain(slot) {
      if (slot === explained) return
      explained = slot
      followed.refresh()
    },
  }
}

/** What each allocation uses now. The agent asks the other nodes for it, so it comes later than the rest. */
export function followUse(id: string): Live<ReadonlyMap<string, Use>> {
  const read = async () => {
    const { items } = await ask<{ items: Use[] }>(`/v1/usage?job=${encodeURIComponent(id)}`)
    return new Map(items.map((use) => [use.allocation, use]))
  }
  return live(read, { everyMs: 5000 })
}
