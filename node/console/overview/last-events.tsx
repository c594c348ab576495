/** What has happened last, in words. */
import { linkTo } from '../data/address.ts'
import { clockTime } from '../data/amounts.ts'
import { recentEvents } from '../data/events.ts'
import { EventList } from '../events/list.tsx'
import { tell } from '../events/told.ts'
import { Section } from '../parts/section.tsx'

const shownMax = 8

export function LastEvents() {
  const told = tell(recentEvents.value)
  return (
    <Section title="Events" more={<a href={linkTo('events')}>All</a>}>
      <EventList events={told.slice(0, shownMax)} time={clockTime} />
      {told.length === 0 && <p class="quiet">No events since this agent started.</p>}
    </Section>
  )
}
