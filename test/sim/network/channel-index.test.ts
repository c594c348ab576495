import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ChannelIndex } from '../../../sim/network/channel-index.ts'

const channels = suite('sim/channel-index')
const machine = fc.nat({ max: 40 })

channels('it holds what a map would, whatever comes and goes', async () => {
  const acts = fc.array(fc.tuple(machine, machine, fc.option(fc.nat())), { maxLength: 3000 })
  await fc.assert(
    fc.property(acts, (steps) => {
      const index = new ChannelIndex()
      const held = new Map<string, number>()
      for (const [from, to, channel] of steps) {
        if (channel === null) index.delete(from, to)
        else index.set(from, to, channel)
        if (channel === null) held.delete(`${from} ${to}`)
        else held.set(`${from} ${to}`, channel)
      }
      for (let from = 0; from <= 40; from++)
        for (let to = 0; to <= 40; to++)
          assert.is(index.get(from, to), held.get(`${from} ${to}`) ?? -1, `${from} to ${to}`)
    }),
    { numRuns: 60 },
  )
})

channels('it grows with what it holds', () => {
  const index = new ChannelIndex()
  for (let i = 0; i < 5000; i++) index.set(i, 2 * i, i)
  for (let i = 0; i < 5000; i++) assert.is(index.get(i, 2 * i), i)
  assert.is(index.get(1, 3), -1)
})

channels.run()
