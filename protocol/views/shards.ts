/** What a node can tell of sharded allocations. Without the records it counts by the hosts' lists. */
import type { AllocationId, JobId, MemberId, Millis } from '../base/id.ts'
import type { Scope, ShardViews } from '../contract/shards.ts'
import type { JobView, NodeView } from '../contract/view.ts'
import type { Job } from '../placement/job/job.ts'
import { isNotedAsProven } from '../placement/job/proven-version.ts'
import type { Placement } from '../placement/placement.ts'
import { keyOfPlaced } from '../placement/state/placed.ts'
import { keyOfJob } from '../placement/state/placement-ring.ts'
import { isEnded } from '../records/allocation.ts'
import { flagsOf, type InstanceFlag, instanceFlags } from '../records/instance-flags.ts'
import { add } from '../records/job/resources.ts'
import { hashOfKey, listsUnended } from '../records/kept.ts'
import { kinds } from '../records/kinds.ts'
import type { Replica } from '../replication/replica.ts'
import type { Shards } from '../shards/shards.ts'
import { stoppedJobIds } from './stopped-jobs.ts'

interface Sources {
  readonly replica: Replica
  readonly placement: Placement
  readonly shards: Shards
  readonly now: () => Millis
}

export function viewShards(sources: Sources): ShardViews {
  const { shards, now } = sources
  return {
    shards: () => shards.status,
    mayHaveShards: () => shards.isInUse,
    owesList: (host) => shards.owesList(host),
    mayRunSharded: (host) =>
      shards.isInUse && (shards.owesList(host) || listsUnended(shards.use().lists.of(host))),
    listedAllocation(id) {
      const job = jobOfAllocation(id)
      if (shards.knowledgeOf(job, now()) !== 'unknown') return undefined
      const { lists } = shards.use()
      const member = lists.hostsOf(job).find((host) => {
        const hash = hashOfKey(kinds.allocation.key(host, id))
        return lists.entries(job, host).some(({ key, flags }) => key === hash && flags !== 0)
      })
      return member === undefined ? undefined : { member, job }
    },
    holdersOf: (job) => (shards.hasShard(job) ? shards.holdersOf(job) : undefined),
    knowledgeOf: (job) => shards.knowledgeOf(job, now()),
    shardedJobs: (scope) =>
      shards.isInUse ? jobsIn(scope, sources).filter((job) => shards.hasShard(job)) : [],
  }
}

/** See `allocationIdOf`. Runs are never sharded. */
function jobOfAllocation(id: AllocationId): JobId {
  return id.split('.').slice(0, -2).join('.').replaceAll('_', '/')
}

function jobsIn(scope: Scope, sources: Sources): JobId[] {
  const { replica, placement, shards } = sources
  const { inventory, steward } = placement
  if ('job' in scope) return [scope.job]
  if ('prefix' in scope) {
    const stopped = stoppedJobIds(replica).filter((id) => id.startsWith(scope.prefix))
    return [...inventory.jobIds(scope.prefix), ...stopped]
  }
  if ('allocation' in scope) {
    if (inventory.allocation(scope.allocation)?.member === replica.self) return []
    return [jobOfAllocation(scope.allocation)]
  }
  if (scope.member === replica.self) return []
  const listed = new Set(shards.use().lists.of(scope.member).sharded?.shards)
  const jobs = [...listed].flatMap((shard) => steward.stewardship.jobsAt(shard))
  if (jobs.length >= listed.size) return jobs
  return [...jobs, ...stoppedJobIds(replica).filter((id) => listed.has(keyOfJob(id)))]
}

export type JobSummary = Pick<
  JobView,
  'live' | 'running' | 'healthy' | 'comingUp' | 'proven' | 'trouble' | 'troubled'
> & { readonly begun: number }

/** Undefined if the node has the job's allocations. */
export function summaryOf(job: Job, { shards, placement, now }: Sources): JobSummary | undefined {
  if (shards.knowledgeOf(job.id, now()) !== 'unknown') return undefined
  const { lists } = shards.use()
  const bySlot = new Map<number, number>()
  const note = (host: MemberId, slot: number, flags: number): void => {
    if (!shards.isLost(host)) bySlot.set(slot, (bySlot.get(slot) ?? 0) | flags)
  }
  for (const host of lists.hostsOf(job.id))
    for (const { slot, flags } of lists.entries(job.id, host)) note(host, slot, flags)
  for (const { member, body, isSharded } of placement.inventory.allocationsOf(job.id))
    if (!isSharded) note(member, body.slot, flagsOf(body))
  const slots = [...bySlot.values()]
  const troubled = countWith(slots, 'troubled')
  const { live, healthy, troubled: failing } = instanceFlags
  return {
    live: countWith(slots, 'live'),
    begun: countWith(slots, 'begun'),
    running: countWith(slots, 'running'),
    healthy: countWith(slots, 'healthy'),
    comingUp: slots.filter((flags) => (flags & (live | healthy | failing)) === live).length,
    // Lists have no versions.
    proven: isNotedAsProven(job) && !job.proven?.isPartial ? countWith(slots, 'proven') : 0,
    troubled,
    trouble: troubled === 0 ? undefined : 'an instance is unhealthy',
  }
}

/** The totals of a host. Undefined if the node has all records of its list. */
export function digestOf(
  host: MemberId,
  { shards, placement, replica }: Sources,
): Pick<NodeView, 'instances' | 'committed'> | undefined {
  const listed = shards.isInUse && host !== replica.self && shards.use().lists.of(host).sharded
  if (!listed) return undefined
  const held = new Map(
    placement.inventory.allocationsOn(host).map((each) => [hashOfKey(keyOfPlaced(each)), each]),
  )
  if (listed.keys.every((key, i) => (held.get(key)?.stamp ?? -1) >= listed.stamps[i]!))
    return undefined
  for (const key of listed.keys) held.delete(key)
  const others = [...held.values()].map(({ body }) => body).filter(({ state }) => !isEnded(state))
  const flags = [...listed.flags, ...others.map(flagsOf)]
  return {
    instances: shards.isLost(host) ? 0 : countWith(flags, 'live'),
    committed: others.map(({ resources }) => resources).reduce(add, listed.taken),
  }
}

function countWith(all: readonly number[], flag: InstanceFlag): number {
  return all.filter((flags) => (flags & instanceFlags[flag]) !== 0).length
}
