/** A spot machine that is shut down together with its notice, as on GCE. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { isRunning, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { FakeClouds } from '../../../scripts/testbed/fake-clouds.ts'

const test = suite('e2e/spot')

test('an agent that would keep its tasks hands them over first', async () => {
  const fake = new FakeClouds()
  fake.isSpot = true
  const cluster = new LocalCluster({ agents: 0 })
  try {
    const spot = await cluster.add(['--cloud', 'gce', '--on-stop', 'keep'], await fake.start())
    await cluster.whole()
    await submit(spot, sleeper('web', 1))
    await until(() => isRunning(spot, 'web', 1), 'it runs', 60_000)
    const other = await cluster.add()
    await cluster.fill()
    fake.isEnding = true
    await spot.terminate()
    assert.equal(spot.taskAllocations(), [])
    await until(() => other.taskAllocations().length === 1, 'it has moved', 60_000)
    const { conditions } = await other.get(`/v1/nodes/${spot.name}`)
    assert.ok(conditions.some(({ code }) => code === 'spot-reclaimed'))
  } finally {
    await cluster.stop()
  }
})

test.run()
