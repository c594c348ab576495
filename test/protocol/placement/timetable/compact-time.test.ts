/** Times in the ids of runs are those of ISO 8601, on every day and at its borders. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  compactTime,
  plainTime,
  timeIn,
} from '../../../../protocol/placement/timetable/compact-time.ts'

const times = suite('compact times')

const dayMs = 86_400_000

times('they say what a date says, up to the second', () => {
  for (let day = -400; day < 40_000; day += 37)
    for (const ms of [0, 999, 1000, 3_599_999, 45_296_000, dayMs - 1]) {
      const time = day * dayMs + ms
      const expected = `${new Date(time).toISOString().slice(0, 19)}Z`
      assert.is(plainTime(time), expected)
      assert.is(compactTime(time), expected.replace(/[-:]/g, ''))
      assert.is(timeIn(compactTime(time)), Date.parse(expected))
    }
})

times('a time that no date can hold has a text, too', () => {
  assert.match(plainTime(Number.MAX_SAFE_INTEGER), /^\+275760-09-13T/)
})

times.run()
