/** During a storm of writes, only some of the roots that differ lead to a comparison. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { StormPace } from '../../../../protocol/replication/sync/storm-pace.ts'

const stormPace = suite('protocol/replication/sync/storm-pace')

/** A root differs in each of these seconds. Returns those in which it is followed up. */
function turns(pace: StormPace, from: number, to: number): number[] {
  const seconds = Array.from({ length: to - from }, (_, i) => from + i)
  return seconds.filter((second) => pace.takeTurn(1000 * second))
}

stormPace('one in each interval but the first of each storm', () => {
  const pace = new StormPace(10_000)
  assert.equal(turns(pace, 0, 35), [10, 20, 30])
  assert.equal(turns(pace, 100, 115), [110])
})

stormPace('the next one after a repair', () => {
  const pace = new StormPace(10_000)
  assert.equal(turns(pace, 0, 12), [10])
  pace.onRepaired(12_000)
  assert.equal(turns(pace, 13, 20), [13])
})

stormPace.run()
