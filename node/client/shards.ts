/** The shard setting in words, for the CLI and the console. */
import { counted } from './units.ts'

interface Status {
  readonly holders: number | null
  readonly suspendedBy: string | null
  readonly jobs: number
  readonly shardedJobs: number
}

export function describeShards({ holders, suspendedBy, jobs, shardedJobs }: Status): string {
  if (holders === null) return 'Shards are off: all nodes hold all allocations.'
  if (suspendedBy === 'older-agent') return 'Shards are suspended while an older agent runs.'
  if (suspendedBy !== null)
    return 'Shards are suspended by preemption, quota shares or rebalancing.'
  return `Shards are on for ${shardedJobs} of ${counted(jobs, 'job')}, with ${holders} holders each.`
}
