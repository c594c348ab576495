/** Nodes probe only their neighbours, and still have to agree on one time. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Barrier } from '../../sim/network/network.ts'
import { Simulator } from '../../sim/simulator/simulator.ts'
import { startWarm } from '../../sim/simulator/warm-start.ts'

const test = suite('sim/cluster-time')
const second = 1_000_000

for (const [members, wrong] of [
  [7, 3],
  [8, 4],
  [20, 9],
])
  test(`${wrong} of ${members} nodes had another time during a network partition`, () => {
    for (const seed of [1, 2, 3]) {
      const cluster = new Simulator({ seed, members })
      startWarm(cluster)
      const sides = [cluster.machines.slice(0, wrong), cluster.machines.slice(wrong)]
      const [few, many] = sides.map((side) => new Set(side.map(({ index }) => index)))
      const barriers = [new Barrier(few, many), new Barrier(many, few)]
      const spreadMs = () => {
        const times = cluster.machines.map(({ core }) => core.view().time())
        return Math.max(...times) - Math.min(...times)
      }
      for (const barrier of barriers) cluster.network.raise(barrier)
      for (const machine of sides[0]) {
        machine.killAgent()
        machine.jumpClock(600 * second)
      }
      for (const machine of sides[0]) machine.start(sides[0])
      cluster.run(40 * second)
      assert.ok(spreadMs() > 500_000)
      for (const barrier of barriers) cluster.network.lower(barrier)
      cluster.run(90 * second)
      assert.ok(spreadMs() < 30_000, `seed ${seed}: the times differ by ${spreadMs()} ms`)
    }
  })

test.run()
