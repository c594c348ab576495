/** A query parameter that names a time, in any form in which we print times and durations. */

import { parseDurationUs } from '../../protocol/base/quantity.ts'
import type { Parameter } from './parameter.ts'

const timePattern = /^[0-9]{4}-[0-9]{2}-[0-9]{2}(T[0-9:.]+(Z|[+-][0-9]{2}:?[0-9]{2})?)?$/
/** The ids of runs have times of this form. */
const compactPattern = /^([0-9]{4})([0-9]{2})([0-9]{2})T([0-9]{2})([0-9]{2})([0-9]{2}Z)$/

/** A time, or how long ago it was. The value tells the time in milliseconds when it is given the present one. */
export function time(description: string): Parameter<(now: number) => number> {
  return {
    description: `${description} A time such as 2026-12-22T14:00:00Z, or how long ago: 10m.`,
    json: { type: 'string', minLength: 2, maxLength: 64 },
    hint: 'must be a time such as 2026-12-22T14:00:00Z, or how long ago it was, such as 10m or 1d',
    read(text) {
      const agoMs = readDuration(text)
      if (agoMs !== undefined) return (now) => now - agoMs
      const time = isoTime(text) ?? ''
      const at = Date.parse(/T[^TZ+-]*$/.test(time) ? `${time}Z` : time)
      return Number.isNaN(at) ? undefined : () => at
    },
  }
}

/** The milliseconds of `10m`, `1d` or `3d4h`. Undefined for any other text. */
export function readDuration(text: string): number | undefined {
  const us = parseDurationUs(text)
  return us === undefined ? undefined : Math.ceil(us / 1000)
}

/** Returns a time such as `2026-12-22 14:00:00` or `20261222T140000Z` as ISO 8601, with a zone if the text has one. */
export function isoTime(text: string): string | undefined {
  const time = text.replace(compactPattern, '$1-$2-$3T$4:$5:$6').replace(' ', 'T')
  return timePattern.test(time) ? time : undefined
}

/** Returns the query string that passes a time on to another agent. */
export function timeQuery(name: string, at: number | undefined): string {
  return at === undefined ? '' : `?${name}=${new Date(Math.max(0, at)).toISOString()}`
}
