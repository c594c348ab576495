/** Formats the resources of nodes and jobs, and times in the reader's time zone. */
import { bytes, cores, counted, duration } from '../../client/units.ts'

export const dimensions = ['memory', 'cpu', 'disk', 'gpu'] as const
export type Dimension = (typeof dimensions)[number]
export type Resources = { readonly [dimension in Dimension]: number }

export const dimensionNames: { readonly [dimension in Dimension]: string } = {
  memory: 'Memory',
  cpu: 'CPU',
  disk: 'Disk',
  gpu: 'GPU',
}

/** An amount of any dimension, with its unit. */
export function amount(dimension: Dimension, value: number): string {
  if (dimension === 'cpu') return cores(value)
  return dimension === 'gpu' ? counted(value, 'GPU') : bytes(value)
}

/** `12.4 of 24 cores`: the unit stands once where both have the same. */
export function share(dimension: Dimension, part: number, of: number): string {
  const [one, all] = [amount(dimension, part), amount(dimension, of)]
  const [number, unit = ''] = one.split(' ')
  const sameUnit = all.split(' ')[1]?.replace(/s$/, '') === unit.replace(/s$/, '')
  return `${sameUnit ? number : one} of ${all}`
}

export function percent(part: number, of: number): number {
  return of <= 0 ? 0 : Math.round((100 * part) / of)
}

export const sameDay = new Intl.DateTimeFormat('en-GB', { hour: '2-digit', minute: '2-digit' })
export const otherDay = new Intl.DateTimeFormat('en-GB', { day: 'numeric', month: 'short' })

/** The time of today, or the date of another day, in the reader's time zone. */
export function clockTime(at: number, now = Date.now()): string {
  const isToday = new Date(at).toDateString() === new Date(now).toDateString()
  return (isToday ? sameDay : otherDay).format(at)
}

/** `14:05` today, and otherwise `3 Jan, 14:05`. */
export function dateTime(at: number): string {
  const [day, time] = [clockTime(at), sameDay.format(at)]
  return day === time ? time : `${day}, ${time}`
}

const exact = new Intl.DateTimeFormat('en-GB', { timeStyle: 'medium' })
const longDay = new Intl.DateTimeFormat('en-GB', { weekday: 'long', day: 'numeric', month: 'long' })

/** Writes the time with seconds: `09:41:07`. */
export function exactTime(at: number): string {
  return exact.format(at)
}

/** `Today`, or `Monday 21 December`. */
export function dayOf(at: number, now = Date.now()): string {
  const day = longDay.format(at)
  return day === longDay.format(now) ? 'Today' : day
}

/** How long it is until then, or since: `in 3 h`, `4 min ago`. */
export function fromNow(at: number, now = Date.now()): string {
  return at > now ? `in ${duration(at - now)}` : `${duration(now - at)} ago`
}

/** Writes the time with its preposition, for a sentence: `at 14:05`, or `on 23 Dec at 02:00`. */
export function whenIs(at: number, now = Date.now()): string {
  const day = clockTime(at, now)
  const time = sameDay.format(at)
  return day === time ? `at ${time}` : `on ${day} at ${time}`
}
