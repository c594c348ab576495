/** The shard setting in words, for the CLI and the console. */
import type { ShardStatus } from '../features/shards/routes.ts'
import { counted } from './units.ts'

export function describeShards({ holders, suspendedBy, jobs, shardedJobs }: ShardStatus): string {
  if (holders === null) return 'Shards are off: all nodes hold all allocations.'
  if (suspendedBy === 'older-agent') return 'Shards are suspended until all agents are upgraded.'
  if (suspendedBy !== null)
    return 'Shards are suspended by preemption, quota shares or rebalancing.'
  return `Shards are on for ${shardedJobs} of ${counted(jobs, 'job')}, with ${holders} holders each.`
}
