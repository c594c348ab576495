/**
 * The times of a cron expression. This is the only file of `protocol/` that uses the library croner, and with it the
 * time zones of the runtime. All times are given, so the result depends only on its time zone data.
 *
 * Decision: of the ways in which croner can treat the changes of the hour, `no-wildcard` is the one of cron itself.
 */
import { Cron } from 'croner'
import type { Millis } from '../../base/id.ts'
import type { Timetable } from './timetable.ts'

/** Throws an `Error` that says what is wrong with the expression or the time zone. */
export function cronTimes(expression: string, timezone: string): Timetable {
  // The library would take fewer fields, with other meanings.
  const isShort = expression.trim().split(/\s+/).length < 5 && !expression.startsWith('@')
  if (isShort) throw new Error(fieldsNeeded)
  // The library would take a text with a colon for one date, and read some of those in the machine's own time zone.
  if (expression.includes(':')) throw new Error(`has a colon, but ${fieldsNeeded}`)
  // The two may never meet, and then the library searches through 400 years, day by day.
  if (/\+[^+]*[#l]/i.test(expression))
    throw new Error('has + before a day of the week with # or L, which names the day already')
  try {
    return timesOf(expression, timezone, '5-or-6-parts')
  } catch (error) {
    throw new Error(faultIn(expression.trim()) ?? (error as Error).message)
  }
}

const fieldsNeeded =
  'needs five fields: minute, hour, day of the month, month, day of the week. ' +
  'A sixth in front of them is the second'

/** Explains the usual mistakes better than the library does, which has refused the expression. */
function faultIn(expression: string): string | undefined {
  const [, interval] = /^@every\s+(\S+)$/.exec(expression) ?? []
  if (interval !== undefined) return `has no @every: write every: ${interval} instead`
  if (expression.startsWith('@')) return 'is none of @yearly, @monthly, @weekly, @daily and @hourly'
  if (expression.split(/\s+/).length > 6) return fieldsNeeded
  const [word] = /[a-z]{4,}/i.exec(expression) ?? []
  return word && `has ${word}: months and days have three letters, such as ${word.slice(0, 3)}`
}

/** The moment at which clocks in the time zone show this date and time. In the hour that is left out, it is its end. */
export function momentOf(local: Millis, timezone: string): Millis | undefined {
  if (timezone === 'UTC') return local
  const date = new Date(local)
  const time = [date.getUTCSeconds(), date.getUTCMinutes(), date.getUTCHours()]
  const day = [date.getUTCDate(), date.getUTCMonth() + 1, '*', date.getUTCFullYear()]
  return timesOf([...time, ...day].join(' '), timezone, '7-part').after(local - 2 * dayMs)
}

const dayMs = 86_400_000

function timesOf(expression: string, timezone: string, mode: '5-or-6-parts' | '7-part'): Timetable {
  const cron = new Cron(expression, {
    timezone,
    mode,
    paused: true,
    fixedTimeRule: 'no-wildcard',
  })
  return {
    after: (time) => cron.nextRun(new Date(time))?.getTime(),
    upTo: (time) => cron.previousRuns(1, new Date(time + 1))[0]?.getTime(),
  }
}
