/** What the steward of a job with `autoscale` has heard of its load, and the count that follows from it. */
import type { MemberId, Millis } from '../../base/id.ts'
import { clamp } from '../../base/integer.ts'
import type { AutoscaleSpec, Bounds } from '../../records/job/autoscale.ts'
import { durationMs } from '../../records/job/duration.ts'
import type { JobLoad } from '../state/message.ts'
import { boundsAt, type PresentBounds } from './bounds.ts'
import { describeReading, isCalled, type Need, needsOf, type Scaled } from './needs.ts'
import { RecentCounts } from './recent.ts'

/** Members that see load report it this often. */
export const reportMs = 2000
/** So one report may be lost or late. */
const reportLifeMs = 5000
/** A member says when its load ends. One that falls silent may be too busy, so nothing is stopped for this long. */
const silenceMs = 15_000
const lookMs = 1000
/** A steward that has not looked for so long knows nothing of the time between. */
const gapMs = 3000
/** The clock may be set while a job waits for its schedule. */
const restMaxMs = 60_000

export interface Verdict {
  readonly count: number
  /** Why the job is to have another count, if it is. */
  readonly reason: string
  readonly needs: readonly Need[]
  /** What the load asks for at this moment, whatever the bounds are. */
  readonly wanted: number
  /** Nothing changes before a report comes, or a schedule begins or ends. */
  readonly isAtRest: boolean
  readonly nextAt: Millis | undefined
}

export class ScaledJob {
  /** It is undefined until the first look. */
  last: Verdict | undefined
  readonly #reports = new Map<MemberId, { readonly load: JobLoad; readonly at: Millis }>()
  #least = new RecentCounts()
  #most = new RecentCounts()
  #lookedAt = Number.NEGATIVE_INFINITY
  #bounds: (PresentBounds & { readonly policy: AutoscaleSpec; readonly since: Millis }) | undefined

  take(from: MemberId, load: JobLoad, now: Millis): void {
    if (Object.keys(load).length === 1) this.#reports.delete(from)
    else this.#reports.set(from, { load, at: now })
  }

  /** `time` is that by which schedules go. */
  look(job: Scaled & { healthySlots(): readonly number[] }, now: Millis, time: Millis): Verdict {
    const { policy, count } = job
    for (const [member, { at }] of this.#reports)
      if (at < now - silenceMs) this.#reports.delete(member)
    if (now - this.#lookedAt > gapMs || count !== this.last?.count) this.#beginAt(count, now)
    this.#lookedAt = now
    const loads = [...this.#reports.values()].flatMap(({ load, at }) =>
      at < now - reportLifeMs ? [] : load,
    )
    const unsure = loads.length < this.#reports.size ? count : 0
    const needs = needsOf(job, loads)
    const bounds = this.#boundsAt(policy, time)
    // The cooldown begins when an instance has come up, or one that starts slowly would never get there.
    const isStarting = bounds.min === 0 && count > 0 && job.healthySlots().length === 0
    const awake = isStarting || isCalled(loads) ? 1 : 0
    const least = Math.max(awake, ...needs.map((need) => need.least))
    const most = Math.max(awake, unsure, ...needs.map((need) => need.most))
    const steady = this.#steadied({ min: least, max: most }, policy, count, now)
    // Whoever has woken a job waits for it.
    const asked = count === 0 && least > 0 ? Math.max(1, steady) : steady
    const bounded = clamp(asked, bounds.min, bounds.max)
    const next =
      bounded < count ? Math.min(bounds.max, countWith(bounded, job.healthySlots())) : bounded
    const isAtRest = this.#reports.size === 0 && next === bounds.min
    const restMs = bounds.until && Math.min(restMaxMs, bounds.until - time)
    this.last = {
      ...{ count: next, needs, isAtRest, wanted: clamp(count, least, most) },
      reason: reasonFor({ count, asked, next: bounded }, needs, bounds),
      nextAt: isAtRest ? restMs && now + restMs : now + lookMs,
    }
    return this.last
  }

  /** What was wanted before this member looked, or under another steward, is not known. It may have been the count. */
  #beginAt(count: number, now: Millis): void {
    this.#least = new RecentCounts()
    this.#most = new RecentCounts()
    for (const recent of [this.#least, this.#most]) recent.note(count, now, 0)
  }

  /** A count changes only as far as the load has asked for it all the time. */
  #steadied(wanted: Bounds, policy: AutoscaleSpec, count: number, now: Millis): number {
    const { upAfter = '3s', cooldown = '1m' } = policy
    const bounded = (each: number) => Math.min(each, this.#bounds!.max + 1)
    const up = Math.min(...this.#least.note(bounded(wanted.min), now, durationMs(upAfter)))
    const down = Math.max(...this.#most.note(bounded(wanted.max), now, durationMs(cooldown)))
    return up > count ? up : Math.min(count, down)
  }

  /** To find a time of a schedule takes up to a millisecond, so the bounds are kept for as long as they hold. */
  #boundsAt(policy: AutoscaleSpec, time: Millis): PresentBounds {
    const held = this.#bounds
    const holds = held?.policy === policy && time >= held.since && time < (held.until ?? time + 1)
    this.#bounds = holds ? held : { ...boundsAt(policy, time), policy, since: time }
    return this.#bounds
  }
}

/**
 * The highest slots stop, whichever are healthy. This returns the least count that keeps so many healthy instances, or
 * all that there are. The slots are sorted.
 */
function countWith(instances: number, healthySlots: readonly number[]): number {
  const last = healthySlots.slice(0, instances).at(-1) ?? -1
  return Math.max(instances, last + 1)
}

function reasonFor(
  { count, asked, next }: { count: number; asked: number; next: number },
  needs: readonly Need[],
  { min, max, isScheduled }: PresentBounds,
): string {
  const whose = isScheduled ? 'a schedule' : 'the job'
  if (next > Math.max(count, asked)) return `${whose} requires at least ${min}`
  if (next < Math.min(count, asked)) return `${whose} allows at most ${max}`
  if (next === 0) return 'the job is idle'
  const known = needs.filter(({ value }) => value !== undefined)
  const [leading] = known.sort((a, b) => b.least - a.least)
  if (count === 0 && !(leading?.least && ['queue', 'query'].includes(leading.metric)))
    return 'woken by a request'
  return leading === undefined ? `${whose} requires ${next}` : describeReading(leading)
}
