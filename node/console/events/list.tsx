/** Events as sentences, newest first. */
import { harmless } from '../data/outside-text.ts'
import { StateShape } from '../parts/state.tsx'
import type { Told } from './told.ts'

/** The reason can be as long as a program has made it. Its beginning is enough to know it. */
const textMax = 300

interface EventListProps {
  readonly events: readonly Told[]
  /** How the time is written. */
  readonly time: (at: number) => string
}

export function EventList({ events, time }: EventListProps) {
  return (
    <ul class="events">
      {events.map(({ id, at, state, subject, text, link, lines = [] }) => (
        <li key={id}>
          <time dateTime={new Date(at).toISOString()}>{time(at)}</time>
          <StateShape state={state} />
          <div>
            <b>{link === undefined ? subject : <a href={link}>{subject}</a>}</b>{' '}
            {harmless(text, textMax)}
            {lines.length > 0 && (
              <details>
                <summary>Last log lines</summary>
                <pre>{lines.map((line) => harmless(line, textMax)).join('\n')}</pre>
              </details>
            )}
          </div>
        </li>
      ))}
    </ul>
  )
}
