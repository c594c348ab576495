import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../protocol/base/limits.ts'
import { ListPace } from '../../../protocol/shards/list-pace.ts'

const listPace = suite('shards/list-pace')
const nodes = 5000

/** Returns the number of lists in each second, until all hosts have written one or the time is over. */
function listsOf(changed, { staysBusy = false } = {}) {
  const hosts = Array.from({ length: changed }, (_, i) => new ListPace(`host-${i}`, () => nodes))
  for (const host of hosts) host.onChanged(0)
  const counts = []
  for (let now = 0; now < 600_000 && hosts.some((host) => host.deadline); now += 1000) {
    const writers = hosts.filter((host) => host.deadline <= now && host.take(now))
    for (const writer of writers) {
      for (const host of hosts) host.onListSeen()
      if (staysBusy) writer.onChanged(now)
    }
    counts.push(writers.length)
  }
  return counts
}

listPace('a few changes in a large cluster are listed within a minute', () => {
  for (const changed of [1, 100, 500]) {
    const { length: seconds } = listsOf(changed)
    assert.ok(seconds <= 60, `${changed} hosts took ${seconds} s`)
  }
})

for (const staysBusy of [false, true])
  listPace(`changes on all hosts stay near the budget (again and again: ${staysBusy})`, () => {
    const counts = listsOf(nodes, { staysBusy })
    const rates = counts.map((_, i) => counts.slice(i, i + 20).reduce((a, b) => a + b) / 20)
    const peak = Math.max(...rates)
    assert.ok(peak <= 2 * limits.listsPerSecond, `${peak} lists a second`)
  })

listPace.run()
