/** The fewest and the most instances that a job may have at a time, by its schedules. */
import { earliest } from '../../base/deadline.ts'
import type { Millis } from '../../base/id.ts'
import type { Issue } from '../../base/schema.ts'
import type { AutoscaleSpec, Bounds } from '../../records/job/autoscale.ts'
import { durationMs } from '../../records/job/duration.ts'
import { scheduleIssues, timetableOf } from '../timetable/timetable.ts'

export interface PresentBounds extends Bounds {
  /** Whether a schedule has set them. */
  readonly isScheduled: boolean
  /** When a schedule next begins or ends. */
  readonly until: Millis | undefined
}

export function boundsAt(policy: AutoscaleSpec, time: Millis): PresentBounds {
  const periods = (policy.schedules ?? []).flatMap((period) => {
    const lastsMs = durationMs(period.for)
    const begin = timetableOf(period).after(time - lastsMs)
    if (begin === undefined) return []
    const isOn = begin <= time
    return [{ period, isOn, until: isOn ? begin + lastsMs : begin }]
  })
  const on = periods.flatMap(({ period, isOn }) => (isOn ? [period] : []))
  const greatest = (bound: keyof Bounds) => {
    const given = on.flatMap((period) => period[bound] ?? [])
    return given.length === 0 ? policy[bound] : Math.max(...given)
  }
  const min = greatest('min')
  const until = earliest(...periods.map((each) => each.until))
  return { min, max: Math.max(min, greatest('max')), isScheduled: on.length > 0, until }
}

/** Says what is wrong with the schedules of a job that is submitted at this time. */
export function periodIssues(policy: AutoscaleSpec | undefined, time: Millis): Issue[] {
  return (policy?.schedules ?? []).flatMap((period, i) =>
    scheduleIssues(period, time).map(({ path, message }) => ({
      path: `autoscale.schedules[${i}].${path}`,
      message,
    })),
  )
}
