/**
 * The times of a repeating interval: a duration such as `10m`, or one of ISO 8601, such as
 * `R5/2026-12-18T03:00:00/P1D`. Each time is counted from the beginning, so a short month does not move the ones
 * after it.
 */
import type { Millis } from '../../base/id.ts'
import { durationMs } from '../../records/job/duration.ts'
import { momentOf } from './cron.ts'
import type { Timetable } from './timetable.ts'

interface Period {
  readonly months: number
  readonly days: number
  readonly ms: Millis
}

interface Interval {
  readonly period: Period
  /** What clocks in the time zone show at the beginning, read as if it were UTC. */
  readonly begin: Millis
  /** How many times there are in all. */
  readonly times: number
}

const dayMs = 86_400_000
const monthMs = 30.436875 * dayMs
const leastMs = 1000
/** The id of a run has four digits for its year. */
const endOfTimes = Date.UTC(10_000, 0)

const plain = /^[0-9]{1,9}(ms|s|m|h)$/
const repeating = /^(?:R([0-9]{0,9})\/(?:([^/]*)\/)?)?(P[^/]+)$/
const date =
  /^[0-9]{4}-[0-9]{2}-[0-9]{2}(?:T[0-9]{2}:[0-9]{2}(?::[0-9]{2})?(Z|[+-][0-9]{2}:[0-9]{2})?)?$/
const amount = (unit: string) => `(?:([0-9]{1,6})${unit})?`
const periodPattern = new RegExp(
  `^P${['Y', 'M', 'W', 'D'].map(amount).join('')}(?:T${['H', 'M', 'S'].map(amount).join('')})?$`,
)

/** Throws an `Error` that says what is wrong with the text. */
export function intervalTimes(text: string, timezone: string): Timetable {
  const interval = parse(text, timezone)
  const stepMs = lengthOf(interval.period)
  if (stepMs < leastMs) throw new Error('must be at least 1s')
  const start = interval.times > 0 ? momentAt(interval.begin, timezone) : undefined
  // A time zone is slow to ask, and a period without months and days counts all its times from the beginning.
  const inZone = (local: Millis) => (local === interval.begin ? start : momentAt(local, timezone))
  const time = (n: number): Millis | undefined =>
    n < 0 || n >= interval.times ? undefined : timeOf(interval, n, inZone)
  // The beginning is a local time. A guess from that would be wrong by as many steps as fit into the zone's offset.
  const first = start ?? interval.begin
  /** The number of the first time after the moment. */
  const numberAfter = (moment: Millis): number => {
    let n = Math.max(0, Math.floor((moment - first) / stepMs) - 3)
    for (let at = time(n); at !== undefined && at <= moment; at = time(n)) n += 1
    return Math.min(n, interval.times)
  }
  return {
    after: (moment) => time(numberAfter(moment)),
    upTo: (moment) => time(numberAfter(moment) - 1),
  }
}

function parse(text: string, timezone: string): Interval {
  if (plain.test(text))
    return { period: { ...none, ms: durationMs(text) }, begin: 0, times: Infinity }
  const [, times = '', begin = '', length = ''] = repeating.exec(text) ?? []
  const period = periodOf(length)
  if (period === undefined)
    throw new Error(
      'must be a duration such as 10m, or one of ISO 8601 such as R/2026-12-18T03:00:00/P1D',
    )
  if (times !== '' && begin === '') throw new Error(`must say when the ${times} times begin`)
  return { period, begin: beginOf(begin, timezone), times: times === '' ? Infinity : Number(times) }
}

const none: Period = { months: 0, days: 0, ms: 0 }

function periodOf(text: string): Period | undefined {
  const found = periodPattern.exec(text)
  if (found === null || /[PT]$/.test(text)) return undefined
  const [years, months, weeks, days, hours, minutes, seconds] = found
    .slice(1)
    .map((each) => Number(each ?? 0)) as [number, number, number, number, number, number, number]
  return {
    months: 12 * years + months,
    days: 7 * weeks + days,
    ms: ((hours * 60 + minutes) * 60 + seconds) * 1000,
  }
}

function beginOf(text: string, timezone: string): Millis {
  if (text === '') return 0
  const found = date.exec(text)
  const begin = found === null ? Number.NaN : Date.parse(withOffset(text, found[1]))
  if (Number.isNaN(begin))
    throw new Error(`must begin at a date such as 2026-12-18T03:00:00, not ${text}`)
  if (found![1] !== undefined && timezone !== 'UTC')
    throw new Error(`must begin at a time of ${timezone}, so write no ${found![1]} after it`)
  return begin
}

function withOffset(text: string, offset: string | undefined): string {
  return offset === undefined && text.includes('T') ? `${text}Z` : text
}

function lengthOf({ months, days, ms }: Period): Millis {
  return months * monthMs + days * dayMs + ms
}

function timeOf(
  { begin, period }: Interval,
  n: number,
  inZone: (local: Millis) => Millis | undefined,
): Millis | undefined {
  const { months, days, ms } = period
  const local = plusMonths(begin, n * months) + n * days * dayMs
  // A time that no `Date` can hold is NaN, and fails this comparison, too.
  if (!(local + n * ms < endOfTimes)) return undefined
  const moment = inZone(local)
  return moment === undefined ? undefined : moment + n * ms
}

/** The library misreads early years. Such a beginning only tells the time of day. */
function momentAt(local: Millis, timezone: string): Millis | undefined {
  return local < 0 ? local : momentOf(local, timezone)
}

/** A month that has no such day gives its last one. */
function plusMonths(time: Millis, months: number): Millis {
  if (months === 0) return time
  const date = new Date(time)
  const day = date.getUTCDate()
  date.setUTCMonth(date.getUTCMonth() + months + 1, 0)
  return date.setUTCDate(Math.min(day, date.getUTCDate()))
}
