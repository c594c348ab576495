/**
 * Decides which of several live allocations of one slot stays. There can be several after a partition, and while an
 * update or a drain moves a slot. All members compute the same winner from the same records, in whatever order those
 * arrived. The first difference decides:
 *
 * 1. One whose volumes were given up loses.
 * 2. One that waits for its first lease loses. In a strict slot, that is each one that has not begun. So does one
 *    whose tasks wait for a lease to start again, if a healthy one has it.
 * 3. An allocation of the job's current version wins, and then one of the last version that was good.
 * 4. For a batch, one that has begun its work wins.
 * 5. One whose volumes have been used wins.
 * 6. One that no client has deleted wins, and then one that does not have to leave its node. See `hasToLeave`.
 * 7. One whose mesh addresses are not outdated wins.
 * 8. One whose tasks have not been lost wins. One that was revived still loses to those that existed by then.
 * 9. One that a rebalance has begun wins against the one that it succeeds.
 * 10. The job's `onHeal` decides.
 * 11. The one that comes first on the placement ring wins.
 */
import { compareText, type MemberId, type Stamp } from '../../base/id.ts'
import { mulDiv } from '../../base/integer.ts'
import { type AllocationBody, isProven, troubleOf } from '../../records/allocation.ts'
import { readReason } from '../../records/cause.ts'
import type { Resources } from '../../records/job/resources.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Reason } from '../../records/reasons.ts'
import { isMisplaced } from '../fit/feasibility.ts'
import { balancedFit } from '../fit/score.ts'
import { hasCanaries } from '../job/deployment.ts'
import { isCurrent, type Job } from '../job/job.ts'
import { isHashOf } from '../job/spec-hash.ts'
import { reasonOf } from '../job/stop-reasons.ts'
import { isStrict } from '../job/strict.ts'
import type { MeshRecords } from './mesh.ts'
import type { Networking } from './networking.ts'
import type { Placed } from './placed.ts'
import { clockwiseDistance, keyOfSlot, pointsOf } from './placement-ring.ts'
import { givenUpRank, type Volumes } from './volumes.ts'
import type { WrittenServices } from './written-services.ts'

/** What the records say about members. An `Inventory` has it. */
export interface MemberRecords {
  node(member: MemberId): NodeBody | undefined
  isDraining(member: MemberId, createdStamp?: Stamp): boolean
  committed(member: MemberId): Resources
  readonly volumes: Pick<Volumes, 'rankOf' | 'wishFor' | 'areMoving'>
  readonly mesh: Pick<MeshRecords, 'hasLostBlock'>
  readonly networking: Pick<Networking, 'isOutdated' | 'needsOf'>
  readonly written: Pick<WrittenServices, 'instance'>
}

/** Whether all allocations of the job have to move to other nodes: the node is draining, or is none for this job. */
export function hasToLeave(
  { spec }: Pick<Job, 'spec'>,
  member: MemberId,
  records: Pick<MemberRecords, 'isDraining' | 'node'>,
  createdStamp?: Stamp,
): boolean {
  return records.isDraining(member, createdStamp) || isMisplaced(spec, member, records.node(member))
}

/**
 * Whether the winner of a slot has to prove itself before this allocation ends: if it is of a new version, or if the
 * allocation has to leave its node or its addresses. An agent that is about to end has no time for that.
 */
export function needsProof(
  job: Job,
  { member, body }: Pick<Placed, 'member' | 'body'>,
  records: Pick<MemberRecords, 'isDraining' | 'node' | 'networking'>,
): boolean {
  if (records.node(member)?.isLeaving) return false
  if (records.networking.isOutdated(job, { member, body })) return true
  return !isCurrent(job, body) || hasToLeave(job, member, records)
}

/**
 * Whether an allocation that has lost its slot may end now. A healthy one goes on until the winner has taken over. That
 * has to be healthy, or even to have proved itself (`needsProof`). Next to a canary it goes on in any case, until the
 * canary is promoted. An allocation that serves nobody may end at once, unless it was started later because the winner,
 * a new version, serves nobody either.
 */
export function givesWay(
  job: Job,
  { body }: Placed,
  { body: winner }: Placed,
  mustBeProven: boolean,
): boolean {
  if (beginsOnce(job) && !hasBegun(body)) return true
  // It gets no lease next to the winner, and would keep the winner from getting one.
  if (awaitsLease(job, body) || (body.isStrict && winner.isStrict && !hasBegun(body))) return true
  if (hasCanaries(job) && isCurrent(job, winner) && !isCurrent(job, body)) return false
  if (winner.state !== 'running') return false
  if (!body.healthy)
    return (
      winner.healthy || body.specHash === winner.specHash || body.createdStamp < winner.createdStamp
    )
  return mustBeProven || isSucceededBy(body, winner) ? isProven(winner) : winner.healthy
}

/** Returns why an allocation gives way to the winner of its slot, if a rebalance has begun one of the two. */
export function endOfMove(body: AllocationBody, winner: AllocationBody): Reason | undefined {
  if (isSucceededBy(body, winner)) return reasonOf('rebalance')
  const trouble = isSucceededBy(winner, body) ? troubleOf(body) : undefined
  if (trouble === undefined) return undefined
  return { code: 'rebalance-failed', message: `the move failed (${trouble.slice(0, 200)})` }
}

function isSucceededBy({ id }: AllocationBody, { succeeds }: AllocationBody): boolean {
  return succeeds?.allocation === id
}

/** One that has not begun gives way to the other: two of a batch's slot would do its work twice. */
function beginsOnce({ spec }: Pick<Job, 'spec'>): boolean {
  return spec.type === 'batch' || isStrict(spec)
}

/** An allocation that was admitted while its job was strict still needs a lease after a revert. */
function awaitsLease(job: Job, body: AllocationBody): boolean {
  if (hasBegun(body)) return false
  return isStrict(job.spec) || (body.isStrict === true && isCurrent(job, body))
}

/** A healthy holder of the lease would wait for this one to become healthy, and this one waits for the lease. */
function hasLostLeaseTo(live: readonly Placed[], body: AllocationBody): boolean {
  if (body.state !== 'running' || body.reason === null) return false
  if (!live.some((other) => other.body.healthy && other.body.isStrict)) return false
  return readReason('stop', body)?.code === 'lease-unavailable'
}

/** The two would deny each other the lease, and the one that has begun gives way only to one that runs. */
function isFencedBy(live: readonly Placed[], body: AllocationBody): boolean {
  if (!body.isStrict || hasBegun(body)) return false
  return live.some(
    ({ body: other }) => other.isStrict && other.specHash === body.specHash && hasLostTasks(other),
  )
}

function hasBegun({ state }: AllocationBody): boolean {
  return state !== 'pending'
}

export function winnerOf(
  job: Job,
  live: readonly Placed[],
  records: MemberRecords,
): Placed | undefined {
  if (live.length < 2) return live[0]
  let best: { placed: Placed; rank: readonly number[] } | undefined
  for (const placed of live) {
    const rank = rankOf(job, placed, live, records)
    if (best === undefined || isBetter({ placed, rank }, best)) best = { placed, rank }
  }
  return best?.placed
}

/** The lower number wins. The first one that differs decides. */
function rankOf(
  job: Job,
  placed: Placed,
  live: readonly Placed[],
  records: MemberRecords,
): readonly number[] {
  const { member, body } = placed
  const points = pointsOf(records.node(member)?.capacity)
  const volumeRank = records.volumes.rankOf(placed)
  return [
    volumeRank === givenUpRank ? 1 : 0,
    awaitsLease(job, body) || hasLostLeaseTo(live, body) || isFencedBy(live, body) ? 1 : 0,
    rankOfVersion(job, body),
    job.spec.type === 'batch' && !hasBegun(body) ? 1 : 0,
    volumeRank,
    records.written.instance(body.id)?.isDeleted ? 1 : 0,
    hasToLeave(job, member, records, body.createdStamp) ? 1 : 0,
    records.networking.isOutdated(job, placed) ? 1 : 0,
    hasLostTasks(body) ? 1 : 0,
    revivalRank(body, live),
    live.some((other) => isSucceededBy(body, other.body)) ? 1 : 0,
    policyRank(job.spec.onHeal, member, body, records),
    clockwiseDistance(keyOfSlot(job.id, body.slot), member, points),
    body.createdStamp,
  ]
}

/** The last good version comes before one that somebody has gone back from. A restart of the job replaces it, too. */
function rankOfVersion(job: Job, body: AllocationBody): number {
  if (isCurrent(job, body)) return 0
  const isLastGood = job.proven !== undefined && isHashOf(job.proven, body.specHash)
  if (!isLastGood) return 3
  return body.createdStamp > (job.restarted ?? 0) ? 1 : 2
}

/** True if the allocation has run and none of its tasks runs any more, so nothing is lost with it. */
function hasLostTasks({ runningSince, tasks }: AllocationBody): boolean {
  const isUp = tasks.some(({ state }) => state === 'running' || state === 'starting')
  return runningSince !== null && tasks.length > 0 && !isUp
}

/** Two revived allocations keep their order, also beside a third that is older than both and loses anyway. */
function revivalRank({ revivedStamp }: AllocationBody, live: readonly Placed[]): number {
  if (revivedStamp === undefined) return 0
  const isLater = live.some(({ body }) => (body.revivedStamp ?? body.createdStamp) < revivedStamp)
  return isLater ? revivedStamp : 0
}

function policyRank(
  policy: Job['spec']['onHeal'],
  member: MemberId,
  body: AllocationBody,
  records: MemberRecords,
): number {
  switch (policy) {
    case 'keep-original':
      return body.createdStamp
    case 'keep-replacement':
      return -body.createdStamp
    case 'longest-running':
      return body.runningSince ?? Number.MAX_SAFE_INTEGER
    case 'best-score':
      return fitByRecords(member, records)
  }
}

/** How well the allocations fill the node, as in the score of a candidate. */
function fitByRecords(member: MemberId, records: MemberRecords): number {
  const node = records.node(member)
  if (node === undefined) return Number.MAX_SAFE_INTEGER
  const committed = records.committed(member)
  const left = (name: 'cpu' | 'memory'): number => {
    const capacity = node.capacity[name]
    return capacity === 0 ? 0 : mulDiv(Math.max(0, capacity - committed[name]), 2 ** 16, capacity)
  }
  return balancedFit(left('cpu'), left('memory'))
}

function isBetter(
  a: { placed: Placed; rank: readonly number[] },
  b: { placed: Placed; rank: readonly number[] },
): boolean {
  const differing = a.rank.findIndex((value, i) => value !== b.rank[i])
  if (differing >= 0) return a.rank[differing]! < b.rank[differing]!
  return compareText(a.placed.body.id, b.placed.body.id) < 0
}
