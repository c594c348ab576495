/** The sentences that the pages of events and schedules open with. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { BriefJob } from '../../../node/api/jobs.ts'
import { runMoment, runTimes, type Timetable } from '../../../node/console/data/run-times.ts'
import { summaryOf } from '../../../node/console/events/opening.ts'
import { ruleOf, scheduledAmong, sentenceOn } from '../../../node/console/schedules/order.ts'

const sentences = suite('console/sentences')

const now = Date.UTC(2026, 11, 22, 12)
const minute = 60_000

function event(state: 'failing' | 'healthy', minutesAgo: number) {
  const at = now - minutesAgo * minute
  return { id: String(at), at, type: 'x', state, subject: 'web', text: 'has failed' }
}

sentences('the events say what has gone wrong in the last hour', () => {
  const say = (...events: ReturnType<typeof event>[]) => summaryOf(events, now).say
  assert.is(say(), 'No events since this agent started.')
  assert.is(say(event('healthy', 90)), 'No failures in the last hour.')
  assert.is(say(event('healthy', 1), event('failing', 90)), 'No failures in the last hour.')
  assert.is(say(event('failing', 5)), '1 failure in the last 5 min.')
  const two = summaryOf([event('failing', 2), event('failing', 5), event('healthy', 70)], now)
  assert.is(two.say, '2 failures in the last hour.')
  assert.is(two.more, 'Latest: web has failed, 2 min ago.')
})

function scheduled(id: string, minutesAhead: number, last?: 'complete' | 'failed') {
  const schedule = {
    nextAt: now + minutesAhead * minute,
    active: 0,
    ...(last && { last: { state: last } }),
  }
  return { id, state: 'scheduled', schedule } as unknown as BriefJob
}

sentences('the schedules say what failed, or else what runs next', () => {
  const say = (...jobs: BriefJob[]) => sentenceOn(scheduledAmong(jobs), now)
  const [a, b] = [scheduled('a', 90, 'complete'), scheduled('b', 5)]
  assert.is(say(a, b), 'Next run: b, in 5 min.')
  const [c, d] = [scheduled('c', 5, 'failed'), scheduled('d', 5, 'failed')]
  assert.is(say(a, c), 'The last run of c failed.')
  assert.is(say(d, a, c), 'The last run of c and 1 other job failed.')
  const order = scheduledAmong([b, d, a, c]).map(({ id }) => id)
  assert.equal(order, ['c', 'd', 'a', 'b'], 'the worst first, then by name')
})

sentences('a schedule says in which time zone it counts, as its reader may be in another', () => {
  const rule = (schedule: object) => ruleOf({ schedule } as Parameters<typeof ruleOf>[0])
  assert.is(rule({ cron: '0 3 * * *' }), '0 3 * * *, UTC')
  assert.is(rule({ cron: ['0 3 * * *'], timezone: 'Asia/Tokyo' }), '0 3 * * *, Asia/Tokyo')
  assert.is(rule({ every: '5m' }), 'every 5m')
})

sentences(
  'a scheduled time has the zone of its schedule, and what the clock of the reader shows',
  () => {
    const hour = 60 * minute
    const three = Date.UTC(2026, 11, 23, 2)
    const daily = { cron: '0 3 * * *', timezone: 'Europe/Berlin' }
    const say = (times: number[], timetable: Timetable, zone: string) =>
      runTimes(times, timetable, now, zone)
    assert.is(
      say([three, three + 24 * hour], daily, 'UTC'),
      'on 23 Dec at 03:00 CET (02:00 UTC local time), on 24 Dec at 03:00',
    )
    assert.is(say([three], daily, 'Europe/Paris'), 'on 23 Dec at 03:00 CET')
    assert.is(say([three], { cron: '0 2 * * *' }, 'UTC'), 'on 23 Dec at 02:00 UTC')
    assert.is(
      say([now + 20_000, now + 40_000, now + 60_000], { every: '20s' }, 'UTC'),
      'at 12:00:20 UTC, at 12:00:40, at 12:01:00',
    )
    const spring = Date.UTC(2027, 2, 27, 2)
    assert.is(
      say([spring, spring + 23 * hour], daily, 'Europe/Berlin'),
      'on 27 Mar at 03:00 CET, on 28 Mar at 03:00 CEST',
    )
    assert.is(runMoment(three, daily, now), '23 Dec, 03:00 CET')
  },
)

sentences.run()
