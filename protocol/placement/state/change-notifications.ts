/**
 * Lets this member report what others did, so that the events of one agent tell what happens in the whole cluster. What
 * this member did itself is reported where it is done. The reports come from the records, once these have arrived.
 * Records that were written before this member began are not reported.
 */

import { newsMs } from '../../base/config.ts'
import { type JobId, type MemberId, type Millis, millisOf } from '../../base/id.ts'
import type { Notification } from '../../contract/effect.ts'
import { isSameNews, toldReasonFields } from '../../records/allocation.ts'
import { flagsOf } from '../../records/instance-flags.ts'
import { isKept } from '../../records/kept.ts'
import { kinds } from '../../records/kinds.ts'
import { newestVersionOf } from '../job/deployment.ts'
import { type Job, jobVersion } from '../job/job.ts'
import type { PlacementContext, Written } from './context.ts'
import type { Inventory, InventoryChange } from './inventory.ts'
import { entriesFor } from './list-entry.ts'
import { keyOfPlaced, type Placed } from './placed.ts'

export interface NotificationSources {
  readonly context: Pick<PlacementContext, 'self' | 'read' | 'versions' | 'shards'>
  readonly inventory: Pick<Inventory, 'job' | 'allocation'>
  /** When this member began. */
  readonly since: Millis
  readonly time: Millis
}

export function notificationsOf(
  change: InventoryChange,
  sources: NotificationSources,
): Notification[] {
  const { jobs, allocations } = change.before
  return [
    ...change.jobs.flatMap((id) => notificationsOfJob(id, jobs.get(id), sources)),
    ...change.allocations.flatMap((id) =>
      notificationsOfAllocation(allocations.get(id), sources.inventory.allocation(id), sources),
    ),
  ]
}

function notificationsOfJob(
  id: JobId,
  before: Job | undefined,
  sources: NotificationSources,
): Notification[] {
  const now = sources.inventory.job(id)
  const isNewSpec = submittedVersion(before) !== submittedVersion(now)
  if (!isNewSpec && before?.count === now?.count) return []
  const finding = now?.scaling?.finding
  if (!isNewSpec && finding !== undefined) {
    const scaled = {
      job: id,
      change: 'scaled',
      count: now!.count,
      reason: finding.body.reason,
    } as const
    return isNews(finding, sources)
      ? [{ type: 'job-changed', member: finding.author, ...scaled }]
      : []
  }
  const record = sources.context.read((isNewSpec ? kinds.spec : kinds.count).key(id))
  if (record === undefined || !isNews(record, sources)) return []
  const loser = isNewSpec && before && now && lostVersion(before, sources.context)
  const member = record.author
  const change = changeOf(before, now)
  const told: Notification[] = [{ type: 'job-changed', job: id, member, change }]
  if (loser)
    told.push({ type: 'job-conflict', job: id, winner: newestVersionOf(now).version, loser })
  return told
}

/** The version that somebody has submitted last. A job that goes back by itself runs another one. */
function submittedVersion(job: Job | undefined): string | undefined {
  return job && newestVersionOf(job).version
}

function changeOf(before: Job | undefined, now: Job | undefined) {
  if (now === undefined) return 'deleted'
  if (before === undefined) return 'submitted'
  return submittedVersion(before) === submittedVersion(now) ? 'scaled' : 'updated'
}

/** Returns the earlier version, if the one that replaced it was written without knowledge of it. */
function lostVersion(
  before: Job,
  { versions }: NotificationSources['context'],
): string | undefined {
  const version = submittedVersion(before)
  const known = [...(versions?.(kinds.spec.key(before.id)) ?? [])]
  const held = known.find(
    ({ author, counter }) => jobVersion(before.generation, author, counter) === version,
  )
  const isComplete = known.every(({ replaces }) => !replaces || known.some(isAt(replaces)))
  if (held === undefined || !isComplete) return undefined
  const isReplaced = (written: Dot): boolean =>
    known.some((each) => each !== held && each.replaces && isAt(each.replaces)(written))
  // An agent's correction has the next stamp after its original. It is meant to lose against any other write.
  const original = held.replaces && known.find(isAt(held.replaces))
  const isCorrection = original && original.stamp + 1 === held.stamp
  return isReplaced(held) || (isCorrection && isReplaced(original)) ? undefined : version
}

type Dot = Pick<Written, 'author' | 'counter'>

function isAt(dot: Dot): (written: Dot) => boolean {
  return ({ author, counter }) => author === dot.author && counter === dot.counter
}

function notificationsOfAllocation(
  before: Placed | undefined,
  now: Placed | undefined,
  sources: NotificationSources,
): Notification[] {
  // An allocation whose record is gone had ended long before.
  if (now === undefined || !isNews({ author: now.member, stamp: now.stamp }, sources)) return []
  if (before === undefined && isLateCopy(now, sources)) return []
  const { id: allocation, job, state, healthy } = now.body
  if (before !== undefined && isSameNews(before.body, now.body)) return []
  const told = {
    allocation,
    job,
    member: now.member,
    state,
    healthy,
    ...toldReasonFields(now.body),
  }
  return [{ type: 'allocation-changed', ...told }]
}

/**
 * Whether the first record that this node gets of an allocation tells of an old change. New subscribers and holders get
 * such records. A move into or out of a shard gives one a new stamp, but the host's list has it from before.
 */
export function isLateCopy(placed: Placed, { context, time }: NotificationSources): boolean {
  const { member, body, stamp, isSharded } = placed
  if (member === context.self || !(isSharded || context.shards?.().isInUse)) return false
  if (isSharded && millisOf(stamp) < time - newsMs) return true
  if (millisOf(body.createdStamp) >= time - newsMs) return false
  const list = kinds.kept.read(context.read(kinds.kept.key(member))?.body ?? null)
  if (list === undefined) return false
  const [entry] = entriesFor(placed, list)
  return entry === undefined ? isKept(list, keyOfPlaced(placed)) : entry.flags === flagsOf(body)
}

function isNews(
  { author, stamp }: { readonly author: MemberId; readonly stamp: number },
  { context, since }: NotificationSources,
): boolean {
  return author !== context.self && millisOf(stamp) >= since
}
