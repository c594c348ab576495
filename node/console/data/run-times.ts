/** Tells when a schedule runs, in the time zone in which it is written. A time without a zone would be misread. */

export interface Timetable {
  readonly cron?: string | readonly string[] | undefined
  readonly every?: string | undefined
  readonly timezone?: string | undefined
}

/** Writes the time with its preposition, for a sentence: `at 03:00 CET`, or `on 23 Dec at 03:00 CET`. */
export function runTime(at: number, timetable: Timetable, now = Date.now()): string {
  const zone = zoneOf(timetable)
  return `${timeIn(zone, at, hasSeconds([at], timetable), now)} ${nameOf(zone, at)}`
}

/** For a list: `03:00 CET`, or `23 Dec, 03:00 CET`. */
export function runMoment(at: number, timetable: Timetable, now = Date.now()): string {
  return runTime(at, timetable, now)
    .replace(/^(at|on) /, '')
    .replace(' at ', ', ')
}

/** Several times. The first has the name of the zone, and says what the reader's clock shows then if that differs. */
export function runTimes(
  times: readonly number[],
  timetable: Timetable,
  now = Date.now(),
  own = readersZone(),
): string {
  const zone = zoneOf(timetable) ?? own
  const withSeconds = hasSeconds(times, timetable)
  let named = ''
  return times
    .map((at) => {
      const time = timeIn(zone, at, withSeconds, now)
      const yours = timeIn(own, at, withSeconds, now)
      const name = nameOf(zone, at)
      if (name === named) return time
      named = name
      if (time === yours) return `${time} ${name}`
      const day = time.slice(0, time.lastIndexOf(' ') + 1)
      const differs = yours.startsWith(day) ? yours.slice(day.length) : yours
      return `${time} ${name} (${differs} ${nameOf(own, at)} local time)`
    })
    .join(', ')
}

function readersZone(): string {
  return new Intl.DateTimeFormat().resolvedOptions().timeZone
}

/** Undefined for the reader's. Intervals need no zone. */
function zoneOf({ cron, timezone }: Timetable): string | undefined {
  return timezone ?? (cron === undefined ? undefined : 'UTC')
}

function hasSeconds(times: readonly number[], { every }: Timetable): boolean {
  return /s$/.test(every ?? '') || times.some((at) => at % 60_000 !== 0)
}

function timeIn(zone: string | undefined, at: number, withSeconds: boolean, now: number): string {
  const clock = formatIn(zone, { timeStyle: withSeconds ? 'medium' : 'short' })
  const day = formatIn(zone, { day: 'numeric', month: 'short' })
  const isToday = day.format(at) === day.format(now)
  return isToday ? `at ${clock.format(at)}` : `on ${day.format(at)} at ${clock.format(at)}`
}

function nameOf(zone: string | undefined, at: number): string {
  const parts = formatIn(zone, { hour: 'numeric', timeZoneName: 'short' }).formatToParts(at)
  return parts.find(({ type }) => type === 'timeZoneName')!.value
}

/** An agent may know a zone that this browser does not. */
function formatIn(zone: string | undefined, options: Intl.DateTimeFormatOptions) {
  try {
    return new Intl.DateTimeFormat('en-GB', { ...options, ...(zone && { timeZone: zone }) })
  } catch {
    return new Intl.DateTimeFormat('en-GB', options)
  }
}
