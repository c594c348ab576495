/** When a schedule is due. This depends on nothing but the schedule and the time that is asked about. */
import { fingerprint } from '../../base/hash.ts'
import type { Millis } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import type { Issue } from '../../base/schema.ts'
import type { ScheduleSpec } from '../../records/job/schedule.ts'
import { cronTimes } from './cron.ts'
import { intervalTimes } from './interval.ts'

export interface Timetable {
  /** The first time after this moment, if there is one. */
  after(moment: Millis): Millis | undefined
  /** The last time up to this moment, if there is one. */
  upTo(moment: Millis): Millis | undefined
}

/**
 * The runtime of an old agent may not know a new time zone, and a record may have a time that no `Date` can hold. Then
 * nothing is due. The library of cron finds out both only when it is asked for a time.
 */
export const timetableOf = remembered((schedule: ScheduleSpec): Timetable => {
  const timetable = unlessRefused(() => made(schedule)) ?? never
  return {
    after: (moment) => unlessRefused(() => timetable.after(moment)),
    upTo: (moment) => unlessRefused(() => timetable.upTo(moment)),
  }
})

function unlessRefused<T>(ask: () => T): T | undefined {
  try {
    return ask()
  } catch {
    return undefined
  }
}

const never: Timetable = { after: () => undefined, upTo: () => undefined }

/** A schedule that follows other jobs has no times of its own (following.ts). */
function made({ cron, every, after, timezone = 'UTC' }: ScheduleSpec): Timetable {
  if (after !== undefined) return never
  return cron === undefined ? intervalTimes(every ?? '', timezone) : cronTimes(cron, timezone)
}

/** Another name means other times. */
export function timetableName(schedule: ScheduleSpec): string {
  const { cron, every, after, when = '', timezone = 'UTC' } = schedule
  if (after !== undefined) return fingerprint(`${when}|${after.join('|')}`)
  return fingerprint(`${cron ?? ''}|${every ?? ''}|${timezone}`)
}

/** Returns the next `count` times. */
export function nextTimes(schedule: ScheduleSpec, moment: Millis, count: number): Millis[] {
  const timetable = timetableOf(schedule)
  const times: Millis[] = []
  for (let last = moment; times.length < count;) {
    const next = timetable.after(last)
    if (next === undefined) return times
    times.push(next)
    last = next
  }
  return times
}

/**
 * Says what is wrong with a schedule that was submitted at this moment. An interval may be used up if the job can also
 * be dispatched.
 */
export function scheduleIssues(
  schedule: ScheduleSpec,
  moment: Millis,
  isOnDemand = false,
): Issue[] {
  const { cron, after, timezone } = schedule
  if (after !== undefined) return []
  if (timezone !== undefined && !isTimezone(timezone))
    return [{ path: 'timezone', message: 'is not a known time zone, such as Europe/Berlin' }]
  const path = cron === undefined ? 'every' : 'cron'
  try {
    if (made(schedule).after(moment) !== undefined || (isOnDemand && cron === undefined)) return []
    return [{ path, message: 'has no future run times' }]
  } catch (error) {
    return [{ path, message: (error as Error).message.replace(/^Cron\w*: /, '') }]
  }
}

function isTimezone(timezone: string): boolean {
  try {
    return cronTimes('0 0 * * *', timezone).after(0) !== undefined
  } catch {
    return false
  }
}
