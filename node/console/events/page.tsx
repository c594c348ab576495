/** All events that this agent still has: as they come, newest first, with filters that are a part of the address. */

import { useEffect, useState } from 'preact/hooks'
import { counted } from '../../client/units.ts'
import { address, setQuery } from '../data/address.ts'
import { dayOf, exactTime } from '../data/amounts.ts'
import { readOlderEvents, recentEvents } from '../data/events.ts'
import { second } from '../data/link.ts'
import { Opening, Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import './events.css'
import { EventList } from './list.tsx'
import { summaryOf } from './opening.ts'
import { select, type Told, tell, topics, type Wanted } from './told.ts'

/** So many more are shown at each press of the button. */
const step = 200

export function EventsPage() {
  const [shown, setShown] = useState(step)
  useEffect(() => {
    // If the agent does not answer now, the page says so anyway, and the newest events are there.
    readOlderEvents().catch(() => {})
  }, [])
  const told = tell(recentEvents.value)
  const { query } = address.value
  const wanted = {
    text: query.get('text') ?? '',
    topic: query.get('about') ?? '',
    onlyTrouble: query.has('trouble'),
  }
  const found = select(told, wanted)
  const { say, more, isBad } = summaryOf(told, second.value)
  return (
    <>
      <Opening more={more}>
        <StateShape state={isBad ? 'failing' : 'healthy'} /> {say}
      </Opening>
      <Filters {...wanted} />
      <div class="by-day">
        {byDay(found.slice(0, shown)).map(({ day, events }) => (
          <Section key={day} title={day}>
            <EventList events={events} time={exactTime} />
          </Section>
        ))}
      </div>
      {found.length === 0 && told.length > 0 && (
        <p class="quiet none">None of {counted(told.length, 'event')} matches.</p>
      )}
      {found.length > shown && (
        <button type="button" class="btn" onClick={() => setShown(shown + step)}>
          Show {Math.min(step, found.length - shown)} older
        </button>
      )}
    </>
  )
}

function Filters({ text, topic, onlyTrouble }: Wanted) {
  return (
    <div class="filters">
      <input
        type="search"
        placeholder="A job, a node, a reason"
        aria-label="Only events with these words"
        value={text}
        onInput={({ currentTarget }) => setQuery({ text: currentTarget.value })}
      />
      <select
        aria-label="What the events are about"
        value={topic}
        onChange={({ currentTarget }) => setQuery({ about: currentTarget.value })}
      >
        <option value="">Everything</option>
        {Object.keys(topics).map((each) => (
          <option key={each} value={each}>
            {each[0]!.toUpperCase() + each.slice(1)}
          </option>
        ))}
      </select>
      <label>
        <input
          type="checkbox"
          checked={onlyTrouble}
          onChange={({ currentTarget }) => setQuery({ trouble: currentTarget.checked ? '1' : '' })}
        />
        Only problems
      </label>
    </div>
  )
}

function byDay(events: readonly Told[]): { day: string; events: Told[] }[] {
  const days = Map.groupBy(events, ({ at }) => dayOf(at))
  return [...days].map(([day, events]) => ({ day, events }))
}
