/** What most pages show: the cluster as a whole, its nodes, its jobs and its allocations. */
import type { Allocation } from '../../api/allocations.ts'
import type { Cluster } from '../../api/cluster.ts'
import type { BriefJob } from '../../api/jobs.ts'
import type { Node } from '../../api/nodes.ts'
import type { StoppedJob } from '../../api/past-jobs.ts'
import { ask, list } from './client.ts'
import { live } from './live.ts'

/** What says that something about a job has changed. */
export const jobEvents = ['job-changed', 'deployment-changed', 'allocation-changed', 'slot-waiting']

export const cluster = live(() => ask<Cluster>('/v1/cluster'), { on: ['member-changed'] })

/** Nodes that have left for good are not part of the cluster any more. */
export const nodes = live(
  async () => (await list<Node>('/v1/nodes')).filter(({ state }) => state !== 'left'),
  { on: ['member-changed', 'allocation-changed', 'clock-changed'], everyMs: 5000 },
)

export const jobs = live(() => list<BriefJob>('/v1/jobs?brief=true'), { on: jobEvents })

/** Jobs that somebody has stopped lately, the last one first. */
export const stoppedJobs = live(
  async () =>
    (await list<StoppedJob>('/v1/stopped-jobs')).sort((a, b) => b.stoppedAt - a.stoppedAt),
  { on: ['job-changed'] },
)

export const allocations = live(() => list<Allocation>('/v1/allocations'), { on: jobEvents })
