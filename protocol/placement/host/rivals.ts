/** What the records say about other members that have, or had, the same slot as an allocation of this member. */

import { type MemberId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { isPresent } from '../../base/member-state.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import { isLive } from '../../records/allocation.ts'
import { kinds } from '../../records/kinds.ts'
import { hasFullDisk } from '../../records/node-conditions.ts'
import { isTooSmallFor } from '../fit/feasibility.ts'
import { lastTry, triesOf } from '../job/batch.ts'
import type { Job } from '../job/job.ts'
import { scheduleOfRun } from '../job/scheduled-run.ts'
import { isTurnOf } from '../job/system-rollout.ts'
import { stopsFirst } from '../job/update-policy.ts'
import type { PlacementContext } from '../state/context.ts'
import { winnerOf } from '../state/duplicate.ts'
import { expectedMembers } from '../state/forgotten.ts'
import type { Inventory } from '../state/inventory.ts'
import type { Placed } from '../state/placed.ts'
import { ofSlot } from '../state/placed-list.ts'
import type { ReconnectedMembers } from '../state/reconnected-members.ts'
import type { AllocationRunner } from './allocation-runner.ts'

export interface RivalSources {
  readonly context: PlacementContext
  readonly inventory: Inventory
  readonly reconnected?: ReconnectedMembers
}

/**
 * Returns the allocation that keeps the slot, or undefined when there is only one. `ours` are this member's allocations
 * of the slot. `hasEnded` tells which others have ended although their records do not say so yet.
 */
export function winnerOfSlot(
  job: Job,
  body: AllocationBody,
  ours: readonly AllocationBody[],
  hasEnded: (placed: Placed) => boolean,
  sources: RivalSources,
): Placed | undefined {
  const { context, inventory } = sources
  const rivals = rivalsOf(body, sources).filter((placed) => !hasEnded(placed))
  const own = ours.filter((other) => other.id !== body.id && isLive(other.state))
  if (rivals.length === 0 && own.length === 0) return undefined
  const placed = [body, ...own].map((each) => ({
    member: context.self,
    stamp: each.createdStamp,
    body: each,
  }))
  return winnerOf(job, [...rivals, ...placed], inventory)
}

/** Returns the live allocations that other members have of the slot. */
export function rivalsOf(
  { job, slot }: Pick<AllocationBody, 'job' | 'slot'>,
  { context, inventory }: RivalSources,
): Placed[] {
  return ofSlot(inventory.allocationsOf(job), slot).filter(
    ({ member, body }) =>
      member !== context.self && isLive(body.state) && isPresent(context.stateOf(member)),
  )
}

/**
 * Returns an allocation that has begun the work of a batch's slot after ours was asked for, or after ours began it. It
 * may have ended already. What runs here goes on, but it is not begun again.
 */
export function begunElsewhere(
  job: Job,
  { id, slot, tasks, tries }: AllocationBody,
  { inventory }: RivalSources,
): Placed | undefined {
  const isRunning = tasks.some(({ state }) => state === 'running' || state === 'starting')
  if (job.spec.type !== 'batch' || tries === undefined || isRunning) return undefined
  const others = ofSlot(inventory.allocationsOf(job.id), slot).filter(({ body }) => body.id !== id)
  const last = lastTry(job, others)
  return last !== undefined && triesOf(last.body) > tries ? last : undefined
}

/** Undefined while an older agent would ignore it. Members that rank differently could stop both instances. */
export function revivalStamp({ context, inventory }: RivalSources, now: Millis): Stamp | undefined {
  const members = expectedMembers(context, inventory.nodeIds())
  return members.every((each) => inventory.node(each)?.ranksRevivals)
    ? context.stamp(now)
    : undefined
}

/** When this node has to be empty. Undefined where it is not draining, or where the drain has no deadline. */
export function drainEndsAt(context: PlacementContext): Millis | undefined {
  const written = context.read(kinds.drain.key(context.self))
  const drain = written && kinds.drain.read(written.body)
  if (!drain?.draining || drain.deadlineMs === undefined) return undefined
  return context.toNow(millisOf(written!.stamp)) + drain.deadlineMs
}

/** Whether another node could run the slot as well before this allocation ends. */
export function canBeTakenOver(
  job: Job | undefined,
  body: AllocationBody,
  { context, inventory }: RivalSources,
): boolean {
  if (job?.spec.type !== 'service' || stopsFirst(job) || !body.healthy) return false
  const isOpen = (member: MemberId) => member !== context.self && !inventory.isDraining(member)
  return context.present().some(isOpen)
}

/** Whether this node may change to the new version of a system job now. */
export function isSystemTurn(
  job: Job,
  { context, inventory }: RivalSources,
  parallel = job.spec.update.parallel,
): boolean {
  const isHere = (member: MemberId): boolean => isPresent(context.stateOf(member))
  const isReaddressed =
    inventory.mesh.setting && ((placed: Placed) => awaitsAddresses(job, placed, inventory))
  const allocations = inventory.allocationsOf(job.id)
  const canChange = (member: MemberId): boolean =>
    !hasFullDisk(inventory.node(member)) && !isTooSmallFor(job.spec, inventory.node(member))
  return isTurnOf(context.self, job, allocations, isHere, parallel, isReaddressed, canChange)
}

/** Whether an allocation of a system job has outdated addresses, and its node could start another one. */
export function awaitsAddresses(
  job: Job,
  placed: Pick<Placed, 'member' | 'body'>,
  { networking }: Inventory,
): boolean {
  if (!networking.isOutdated(job, placed)) return false
  return networking.needsOf(job.spec)?.refusalOf(placed.member) === undefined
}

/**
 * What is known of an allocation's job. A record that this version cannot read is no reason to stop anything. A missing
 * record is one, after a while in which others could have sent it.
 */
export type JobRecordStatus = 'known' | 'deleted' | 'unreadable' | 'missing'

export function statusOfJobRecord(
  job: string,
  { context, inventory }: RivalSources,
): JobRecordStatus {
  if (inventory.job(job) !== undefined) return 'known'
  const schedule = scheduleOfRun(job)
  if (schedule !== undefined) {
    const status = statusOfJobRecord(schedule, { context, inventory })
    return status === 'known' ? 'deleted' : status
  }
  const written = context.read(kinds.spec.key(job))
  if (written === undefined)
    return context.wasDropped?.(kinds.spec.key(job)) ? 'deleted' : 'missing'
  return written.body === null ? 'deleted' : 'unreadable'
}

/**
 * Whether the record has to be written again, unchanged, because another member took the slot over while this one was
 * gone or cut off. That member waits to hear whether the old record is still true.
 */
export function needsConfirming(
  { body, spec, isUnobserved, isStopping }: AllocationRunner,
  isOld: boolean,
  sources: RivalSources,
  now: Millis,
): boolean {
  // A system job has the same slot on each node.
  if (isUnobserved || isStopping || spec?.type === 'system') return false
  const { inventory, reconnected } = sources
  const stamp = inventory.allocation(body.id)?.stamp ?? 0
  const waits = (rival: Placed) => isOld || reconnected?.mayBeDoubtedBy(rival, stamp, now)
  return rivalsOf(body, sources).some(waits)
}
