/** When schedules are due, also at the changes of the hour, and what is said about one that cannot be. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  nextTimes,
  scheduleIssues,
  timetableOf,
} from '../../../../protocol/placement/timetable/timetable.ts'
import type { ScheduleSpec } from '../../../../protocol/records/job/schedule.ts'

const timetables = suite('timetables')

const show = (time: number) => new Date(time).toISOString().slice(5, 16).replace('T', ' ')

/** In Berlin, 02:00 becomes 03:00 on 29 March 2026, at 01:00 UTC. On 25 October 03:00 becomes 02:00, at 01:00 UTC. */
const timezone = 'Europe/Berlin'
const [spring, autumn] = ['2026-03-28T12:00Z', '2026-10-24T22:10Z']

const rows: [what: string, schedule: ScheduleSpec, from: string, times: string][] = [
  [
    'a fixed time that is left out runs right after it',
    { cron: '30 2 * * *', timezone },
    spring,
    '03-29 01:00, 03-30 00:30, 03-31 00:30',
  ],
  [
    'several of them run once together',
    { cron: '15,45 2 * * *', timezone },
    spring,
    '03-29 01:00, 03-30 00:15, 03-30 00:45',
  ],
  [
    'a fixed time that comes twice runs once',
    { cron: '30 2 * * *', timezone },
    autumn,
    '10-25 00:30, 10-26 01:30, 10-27 01:30',
  ],
  [
    'every hour is every hour, in autumn too',
    { cron: '30 * * * *', timezone },
    autumn,
    '10-24 22:30, 10-24 23:30, 10-25 00:30, 10-25 01:30, 10-25 02:30',
  ],
  [
    'and in spring',
    { cron: '30 * * * *', timezone },
    '2026-03-28T23:40Z',
    '03-29 00:30, 03-29 01:30, 03-29 02:30',
  ],
  ['without a time zone it is UTC', { cron: '0 3 * * 1' }, spring, '03-30 03:00, 04-06 03:00'],
  ['a duration is counted from midnight', { every: '6h' }, spring, '03-28 18:00, 03-29 00:00'],
  [
    'a day keeps its hour',
    { every: 'R/2026-01-01T12:00:00/P1D', timezone },
    spring,
    '03-29 10:00, 03-30 10:00',
  ],
  [
    'a short month moves nothing',
    { every: 'R/2026-01-31T04:00:00/P1M' },
    '2026-02-01T00:00Z',
    '02-28 04:00, 03-31 04:00, 04-30 04:00',
  ],
  [
    'an interval may begin at the zero time of Go',
    { every: 'R/0001-01-01T00:00:00/P1M', timezone },
    spring,
    '03-31 22:00, 04-30 22:00',
  ],
  [
    'a short interval leaves nothing out west of Greenwich',
    { every: '10m', timezone: 'America/New_York' },
    spring,
    '03-28 12:10, 03-28 12:20',
  ],
  [
    'an interval can end',
    { every: 'R2/2026-03-28T13:00:00Z/PT1H' },
    spring,
    '03-28 13:00, 03-28 14:00',
  ],
]

for (const [what, schedule, from, times] of rows)
  timetables(what, () => {
    const count = times.split(', ').length + (schedule.every?.startsWith('R2') ? 1 : 0)
    assert.is(nextTimes(schedule, Date.parse(from), count).map(show).join(', '), times)
  })

timetables('looking back finds the same times as looking forward', () => {
  const schedules = [...rows.map(([, schedule]) => schedule), { cron: '*/7 * * * * *' }]
  for (const schedule of schedules)
    for (const from of [spring, autumn]) {
      const timetable = timetableOf(schedule)
      const times = nextTimes(schedule, Date.parse(from), 50)
      for (const [i, time] of times.entries()) {
        assert.is(timetable.upTo(time), time)
        if (i > 0) assert.is(timetable.upTo(time - 1), times[i - 1])
      }
    }
})

const wrong: [schedule: ScheduleSpec, path: string, message: RegExp][] = [
  [{ cron: '0 3 * *' }, 'cron', /needs five fields/],
  [{ cron: '0 0 3 * * * 2026' }, 'cron', /needs five fields.* A sixth in front/],
  [{ cron: 'Dec 18 2099 03:00 EST' }, 'cron', /has a colon/],
  [{ cron: '4 * L * +3#2' }, 'cron', /has \+ before a day of the week/],
  [{ cron: '@every 5m' }, 'cron', /write every: 5m/],
  [{ cron: '@fortnightly' }, 'cron', /is none of @yearly, /],
  [{ cron: '0 3 * * sunday' }, 'cron', /three letters, such as sun$/],
  [{ cron: '61 * * * *' }, 'cron', /Invalid value for minute: 61/],
  [{ cron: '0 0 31 2 *' }, 'cron', /has no future run times/],
  [{ cron: '0 3 * * *', timezone: 'Europe/Berlim' }, 'timezone', /is not a known time zone/],
  [{ every: '10' }, 'every', /must be a duration such as 10m/],
  [{ every: '500ms' }, 'every', /must be at least 1s/],
  [{ every: 'R5/P1D' }, 'every', /must say when the 5 times begin/],
  [{ every: 'R/2026-10-01T00:00:00Z/P1D', timezone }, 'every', /write no Z/],
  [{ every: 'R2/2020-01-01T00:00:00/P1D' }, 'every', /has no future run times/],
  [{ every: 'R/2026-01-01T00:00:00/P999999Y' }, 'every', /has no future run times/],
]

for (const [schedule, path, message] of wrong)
  timetables(`${JSON.stringify(schedule)} is refused`, () => {
    const [issue, ...others] = scheduleIssues(schedule, Date.parse(spring))
    assert.is(issue?.path, path)
    assert.match(issue!.message, message)
    assert.is(others.length, 0)
  })

timetables('nothing is due in a time zone that is not known here', () => {
  const timetable = timetableOf({ cron: '0 3 * * *', timezone: 'Europe/Berlim' })
  assert.equal([timetable.after(1e12), timetable.upTo(1e12)], [undefined, undefined])
})

timetables.run()
