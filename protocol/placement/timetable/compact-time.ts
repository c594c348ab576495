/** Times as they stand in the ids of runs: the short form of ISO 8601, in UTC, such as `20261217T030000Z`. */
import type { Millis } from '../../base/id.ts'

const pattern = /^([0-9]{4})([0-9]{2})([0-9]{2})T([0-9]{2})([0-9]{2})([0-9]{2})Z$/

const dayMs = 86_400_000
/** A `Date` holds no later one, and the record of a faulty member may have any time. */
const lastDay = 100_000_000
/** The day that was asked for last, since it is nearly always the same. */
let last = { day: 0, long: '1970-01-01', short: '19700101' }

/** The ids of a schedule's runs are made anew for each of its events, so this does without a `Date` for each. */
export function compactTime(time: Millis): string {
  const [hour, minute, second] = clockAt(time)
  return `${dateAt(time).short}T${hour}${minute}${second}Z`
}

/** The same in its long form, such as `2026-12-17T03:00:00Z`. */
export function plainTime(time: Millis): string {
  return `${dateAt(time).long}T${clockAt(time).join(':')}Z`
}

function dateAt(time: Millis): { readonly long: string; readonly short: string } {
  const day = Math.min(Math.floor(time / dayMs), lastDay)
  if (day === last.day) return last
  const long = new Date(day * dayMs).toISOString().split('T')[0]!
  last = { day, long, short: long.replaceAll('-', '') }
  return last
}

function clockAt(time: Millis): [hour: string, minute: string, second: string] {
  const seconds = Math.floor(time / 1000) - Math.floor(time / dayMs) * (dayMs / 1000)
  const minutes = Math.floor(seconds / 60)
  return [twoDigits(Math.floor(minutes / 60)), twoDigits(minutes % 60), twoDigits(seconds % 60)]
}

function twoDigits(value: number): string {
  return value < 10 ? `0${value}` : `${value}`
}

export function timeIn(text: string): Millis | undefined {
  const [, year, month, day, hour, minute, second] = pattern.exec(text) ?? []
  if (year === undefined) return undefined
  return Date.UTC(+year, +month! - 1, +day!, +hour!, +minute!, +second!)
}
