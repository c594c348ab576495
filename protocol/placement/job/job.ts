/** A job as placement sees it, put together from its records. */

import { hashText, hex32 } from '../../base/hash.ts'
import { type JobId, type MemberId, type Millis, millisOf, type Stamp } from '../../base/id.ts'
import { shared } from '../../base/sharing.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { Settings } from '../../records/deployment.ts'
import type { Images } from '../../records/job/images.ts'
import { hasOnlyRuns, type JobSpec } from '../../records/job/job.ts'
import { kinds } from '../../records/kinds.ts'
import type { RunRecord } from '../../records/runs.ts'
import { type Scaling, withScaling } from '../autoscale/finding.ts'
import type { PlacementContext, Written } from '../state/context.ts'
import type { Deployment } from './deployment.ts'
import { type ProvenVersion, provenFrom } from './proven-version.ts'
import type { ScheduleState } from './schedule-state.ts'
import { hashesWith, presentSettings } from './settings.ts'
import { hashesOf, isHashOf, type SpecHashes } from './spec-hash.ts'

/**
 * The version is the one that the job is to run. That is the newest one, unless that has failed (see deployment.ts).
 */
export interface Job extends SpecHashes {
  readonly id: JobId
  readonly version: string
  readonly generation: number
  /** How many slots it has: 0 for a job that has only runs. */
  readonly count: number
  /** Set if the count follows the load. */
  readonly scaling?: Scaling
  readonly spec: JobSpec
  /** The digests of its images, as far as they were resolved. */
  readonly images?: Images | undefined
  /** Left out if it has none, or if one of them is not set. */
  readonly settings?: Settings | undefined
  /** When the spec or a setting was last changed. */
  readonly stamp: Stamp
  /** When the job was first submitted, or submitted again after it had been deleted. */
  readonly born: Stamp
  /** When somebody has last asked for its instances to be started anew. */
  readonly restarted?: Stamp | undefined
  /** Its addresses that are not the hash of their name (discovery/service-addresses.ts). */
  readonly addresses?: { readonly [name: string]: string }
  /** The last version that has proved itself. It may be the current one. */
  readonly proven?: ProvenVersion | undefined
  /** Left out while nobody has said anything about the roll-out of the newest version. */
  readonly deployment?: Deployment
  /** Somebody has cancelled this version of a batch. */
  readonly isCancelled?: true
  /** Why a run that was dispatched had to make way for another one. Then it is cancelled, too. */
  readonly stopped?: string
  /** Why the job never began: it comes after others, and they have not ended in the way that it asks for. */
  readonly skipped?: string
  /** The runs of a scheduled job. */
  readonly schedule?: ScheduleState
  /** Set if the job is such a run itself (scheduled-run.ts). */
  readonly scheduled?: RunRecord
  /** It is the last run of its schedule that has ended, or the last that has failed. */
  readonly isLastRun?: true
  /** When the last of a batch had ended. Left out while something is to be done. */
  readonly endedAt?: Stamp
}

/**
 * Whether an allocation does what the job asks for now. An edit of anything but the type and the tasks leaves the
 * allocations in place, because their members read it from the job. An allocation of an earlier job with the
 * same name, which was deleted, does not count. The rejected alternative is a list of the versions that are alike. It
 * forgets the oldest, and then everything is started again.
 */
export function isCurrent(
  job: SpecHashes & Pick<Job, 'born' | 'restarted'>,
  { specHash, createdStamp }: Pick<AllocationBody, 'specHash' | 'createdStamp'>,
): boolean {
  return isHashOf(job, specHash) && createdStamp > Math.max(job.born, job.restarted ?? 0)
}

/** The count that people have set, or that the load asks for. */
export function countOf({ spec, count }: Pick<Job, 'spec' | 'count'>): number {
  return hasOnlyRuns(spec) ? spec.count : count
}

/** Names one write of a spec. Concurrent edits can have the same generation, but never the same version. */
export function jobVersion(generation: number, dotAuthor: MemberId, dotCounter: number): string {
  return `${generation}-${hex32(hashText(`${dotAuthor}:${dotCounter}`))}`
}

/**
 * Names one state of the whole job, by the write of its spec and the write of its count. That is 0 before the first.
 */
export function jobRevision(
  version: string,
  count: { readonly author: MemberId; readonly counter: number } | undefined,
): string {
  if (count === undefined) return `${version}+0`
  return `${version}+${hex32(hashText(`${count.author}:${count.counter}`))}`
}

type Records = Pick<PlacementContext, 'read' | 'versions'>

/**
 * Returns the newest version of a job. Returns undefined if there is no such job, or none that this version of the
 * agent understands.
 */
export function readJob(context: Records, id: JobId): Job | undefined {
  const written = context.read(kinds.spec.key(id))
  if (written === undefined) return undefined
  const counted = context.read(kinds.count.key(id))
  const proven = context.read(kinds.proven.key(id))
  const asWritten = jobFrom(written, id, counted, proven, bornWith(context, id))
  const job = asWritten && withScaling(asWritten, context)
  const found = job && presentSettings(job.spec, context)
  if (job === undefined || found === undefined) return job
  const { settings, stamp } = found
  return { ...job, ...hashesWith(job, settings), settings, stamp: Math.max(job.stamp, stamp) }
}

/**
 * When the job was first submitted. Two people may have submitted the same new job to two members at the same moment.
 * The earlier time counts for both, or the allocations of the earlier submission would be started again.
 */
function bornWith(context: Records, id: JobId): Stamp {
  let born = Number.POSITIVE_INFINITY
  for (const { body } of context.versions?.(kinds.spec.key(id)) ?? []) {
    if (body === null) break
    born = Math.min(born, kinds.spec.read(body)?.born ?? born)
  }
  return born
}

/** Builds the job from its records. */
const jobFrom = shared(
  (
    written: Written,
    id: JobId,
    counted: Written | undefined,
    proven: Written | undefined,
    bornWith: Stamp,
  ): Job | undefined => {
    const body = kinds.spec.read(written.body)
    if (body === undefined || body.spec.id !== id) return undefined
    const born = Math.min(body.born, bornWith)
    return {
      id,
      version: jobVersion(body.generation, written.author, written.counter),
      generation: body.generation,
      count: kinds.count.read(counted?.body ?? null)?.count ?? body.spec.count,
      spec: body.spec,
      ...(body.images && { images: body.images }),
      stamp: written.stamp,
      ...hashesOf(body),
      born,
      restarted: body.restarted,
      proven: proven && provenFrom(proven, id, born),
      ...(body.addresses && { addresses: body.addresses }),
    }
  },
)

/** When the job was first submitted. An edit does not make an old job new. */
export function bornAt(job: Pick<Job, 'born' | 'stamp'>): Millis {
  return millisOf(job.born > 0 ? job.born : job.stamp)
}
