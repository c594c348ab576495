/** The sentence that the events open with: what has gone wrong of late. */
import { counted, duration } from '../../client/units.ts'
import type { Told } from './told.ts'

const hourMs = 3_600_000

export interface Summary {
  readonly say: string
  readonly more: string
  readonly isBad: boolean
}

/** `events` are newest first. */
export function summaryOf(events: readonly Told[], now: number): Summary {
  const oldest = events.at(-1)
  if (oldest === undefined)
    return { say: 'No events since this agent started.', more: '', isBad: false }
  const reach = Math.min(hourMs, Math.max(1000, now - oldest.at))
  const bad = events.filter(({ at, state }) => state === 'failing' && at >= now - reach)
  const span = reach === hourMs ? 'hour' : duration(reach)
  const [last] = bad
  const more = `${counted(events.length, 'event')} in the last ${duration(now - oldest.at)}.`
  if (last === undefined) return { say: `No failures in the last ${span}.`, more, isBad: false }
  return trouble(bad.length, last, `in the last ${span}`, now)
}

/** The same for the events of a chosen time. `when` ends the sentence. */
export function summaryOfRange(events: readonly Told[], when: string, now: number): Summary {
  const bad = events.filter(({ state }) => state === 'failing')
  const [last] = bad
  if (last === undefined) return { say: `No failures recorded ${when}.`, more: '', isBad: false }
  return trouble(bad.length, last, when, now)
}

function trouble(count: number, last: Told, when: string, now: number): Summary {
  return {
    say: `${counted(count, 'failure')} ${when}.`,
    more: `Latest: ${last.subject} ${last.text}, ${duration(now - last.at)} ago.`,
    isBad: true,
  }
}
