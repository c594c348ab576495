/** The events of the last seven days, as a timeline and a list, with filters that are a part of the address. */

import { useMemo, useState } from 'preact/hooks'
import { address, setQuery } from '../data/address.ts'
import { dayOf, exactTime } from '../data/amounts.ts'
import { recentEvents } from '../data/events.ts'
import { second } from '../data/link.ts'
import { Opening, Section } from '../parts/section.tsx'
import { StateShape } from '../parts/state.tsx'
import './events.css'
import { time } from '../../http/time-parameter.ts'
import { Button, Select } from '../parts/controls.tsx'
import { useHistory } from './history.ts'
import { EventList } from './list.tsx'
import { summaryOf, summaryOfRange } from './opening.ts'
import { Timeline } from './timeline.tsx'
import { select, type Told, tell, topics, type Wanted } from './told.ts'

/** So many more are shown at each press of the button. */
const step = 200

const ranges = new Map([
  ['1h', 'hour'],
  ['12h', '12 hours'],
  ['1d', '24 hours'],
  ['7d', '7 days'],
])
const lastRanges = [...ranges].map(([value, words]) => [value, `Last ${words}`] as const)

export function EventsPage() {
  const [shown, setShown] = useState(step)
  const { query } = address.value
  const wanted = {
    text: query.get('text') ?? '',
    topic: query.get('about') ?? '',
    onlyTrouble: query.has('trouble'),
  }
  const since = query.get('since') || '1d'
  const until = query.get('until') ?? ''
  const { history, error } = useHistory({
    since,
    until,
    problems: wanted.onlyTrouble ? 'true' : '',
  })
  const recent = recentEvents.value
  const told = useMemo(() => tell(history?.items.toReversed() ?? recent), [history ?? recent])
  const found = select(told, wanted)
  const now = second.value
  const range = until === '' && ranges.has(since) ? since : ''
  const cutAt = history?.hasOlder ? history.items[0]?.at : undefined
  const when =
    range && cutAt === undefined ? `in the last ${ranges.get(range)}` : 'in this time range'
  const { say, more, isBad } = history ? summaryOfRange(told, when, now) : summaryOf(told, now)
  return (
    <>
      <Opening more={more}>
        <StateShape state={isBad ? 'failing' : 'healthy'} /> {say}
      </Opening>
      <Filters {...wanted} range={range} />
      {error && <p role="alert">Cannot load the history: {error}</p>}
      {history && (
        <Timeline
          events={found}
          gaps={history.gaps}
          from={cutAt ?? timeOf(since, now)}
          to={timeOf(until, now)}
        />
      )}
      {cutAt !== undefined && <Earlier until={cutAt} />}
      <div class="by-day">
        {byDay(found.slice(0, shown)).map(({ day, events }) => (
          <Section key={day} title={day}>
            <EventList events={events} time={exactTime} />
          </Section>
        ))}
      </div>
      {found.length === 0 && told.length > 0 && <p class="quiet none">No events match.</p>}
      {found.length > shown && (
        <Button onClick={() => setShown(shown + step)}>
          Show {Math.min(step, found.length - shown)} older
        </Button>
      )}
    </>
  )
}

function timeOf(text: string, now: number): number {
  return Math.max(0, time('').read(text)?.(now) ?? now)
}

function Earlier({ until }: { readonly until: number }) {
  return (
    <p class="filters quiet">
      Only the newest events of this range are shown.
      <Button onClick={() => setQuery({ until: new Date(until).toISOString() })}>
        Show older events
      </Button>
    </p>
  )
}

function Filters({ text, topic, onlyTrouble, range }: Wanted & { readonly range: string }) {
  return (
    <div class="filters">
      <input
        type="search"
        placeholder="Filter events"
        aria-label="Filter events"
        value={text}
        onInput={({ currentTarget }) => setQuery({ text: currentTarget.value })}
      />
      <Select
        label="Event type"
        value={topic}
        options={[
          ['', 'All types'],
          ...Object.keys(topics).map(
            (each) => [each, each[0]!.toUpperCase() + each.slice(1)] as const,
          ),
        ]}
        onChange={(about) => setQuery({ about })}
      />
      <Select
        label="Time range"
        value={range}
        options={range === '' ? [['', 'Custom range'], ...lastRanges] : lastRanges}
        onChange={(since) => setQuery({ since, until: '' })}
      />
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
