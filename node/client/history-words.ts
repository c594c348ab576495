/** Says what the event history lacks, for `starling events` and the console. */
import type { PublicEvent } from '../api/cluster/event-feed.ts'

const gaps: { readonly [code: string]: string } = {
  'not-recorded': 'no agent that answered has a record of this time',
  'no-archive':
    'task failures and deployments may be missing, because no node that stored them answered',
  dropped: 'some events were dropped for lack of space',
  'routine-dropped': 'routine events were dropped for lack of space',
}

export function describeGap(code: string): string {
  return gaps[code] ?? 'events may be missing'
}

/** The last log lines of a failed task, or a note on why there are none. */
export function lastLinesOf({ lines, linesMissing }: PublicEvent): string[] {
  if (Array.isArray(lines)) return lines.map(String)
  if (linesMissing === undefined) return []
  if (linesMissing === 'secret-changed')
    return ['[no lines kept: they may contain an earlier value of a secret]']
  return ['[no lines kept: the log could not be read]']
}
