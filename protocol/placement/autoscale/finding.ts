/**
 * The count of a job with `autoscale`. People write only its first value. After that it is a finding of the steward,
 * under a key of its own, and everybody keeps it within the bounds that people have set.
 *
 * Both sides of a partition have a steward, and each sees only its own load. When they meet, the greater count holds
 * until a steward has seen both. If the later one held, an idle side could stop the instances of the busy one.
 */
import type { JobId, Stamp } from '../../base/id.ts'
import { clamp } from '../../base/integer.ts'
import type { Value } from '../../base/value.ts'
import { type AutoscaleSpec, widestBounds } from '../../records/job/autoscale.ts'
import { kinds } from '../../records/kinds.ts'
import type { ScaleBody } from '../../records/scale.ts'
import type { Job } from '../job/job.ts'
import type { PlacementContext, Written } from '../state/context.ts'

type Records = Pick<PlacementContext, 'read' | 'versions'>

export interface Scaling {
  /** Like the count, it is that of the newest version, even while the job runs an earlier one. */
  readonly policy: AutoscaleSpec
  /** It is left out while the job has its first count. */
  readonly finding?: Finding | undefined
}

export interface Finding extends Pick<Written, 'author' | 'stamp'> {
  readonly body: ScaleBody
}

/** `job` has the count that people have written. */
export function withScaling(job: Job, records: Records): Job {
  const policy = job.spec.autoscale
  if (policy === undefined) return job
  const finding = findingOf(job, records)
  const { min, max } = widestBounds(policy)
  const count = clamp(finding?.body.count ?? job.count, min, max)
  return { ...job, count, scaling: { policy, finding } }
}

function findingOf({ id, born }: Job, records: Records): Finding | undefined {
  const from = nameOfCount(id, records)
  const all = versionsOf(id, records).flatMap((written) => {
    const body = kinds.scale.read(written.body)
    return body?.born === born && body.from === from ? [{ ...written, body }] : []
  })
  const isSeen = ({ author, counter }: Written) =>
    all.some(({ body }) => (body.seen[author] ?? -1) >= counter)
  const unseen = all.filter((each) => !isSeen(each as Written))
  return unseen.sort((a, b) => b.body.count - a.body.count)[0]
}

export function findingBody(job: Job, count: number, reason: string, records: Records): Value {
  const seen: { [author: string]: number } = {}
  for (const { author, counter } of versionsOf(job.id, records))
    seen[author] = Math.max(seen[author] ?? 0, counter)
  return { count, reason, born: job.born, from: nameOfCount(job.id, records), seen }
}

/** When the steward last changed the count, or 0. */
export function scaledAt({ scaling }: Job): Stamp {
  return scaling?.finding?.stamp ?? 0
}

function versionsOf(id: JobId, { read, versions }: Records): Written[] {
  const key = kinds.scale.key(id)
  return [...(versions?.(key) ?? [read(key) ?? []].flat())]
}

function nameOfCount(id: JobId, { read }: Records): string {
  const written = read(kinds.count.key(id))
  return written?.body ? `${written.author.slice(-8)}:${written.counter}` : ''
}
