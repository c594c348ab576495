/** The door for DC/OS at a real agent. The trial `dcos` has the real clients, and test/e2e/access/ the attacks. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Bed } from './bed.ts'
import { testExecutors } from './executors.ts'
import { testApps, testOthers } from './marathon.ts'
import { testOperator } from './operator.ts'
import { testReservations } from './reservations.ts'
import { testSchedulers } from './schedulers.ts'
import { testTasks } from './tasks.ts'
import { testVersions } from './versions.ts'

const door = suite('e2e/dcos')
let bed: Bed

door.before(async () => {
  bed = await Bed.start()
})

door.after(() => bed.cluster.stop())

for (const add of [
  testApps,
  testOthers,
  testSchedulers,
  testVersions,
  testOperator,
  testTasks,
  testExecutors,
  testReservations,
])
  add(door, () => bed)

door('the agent has logged no failure of a request', () => {
  assert.not.match(bed.cluster.agents[0]!.log(), 'a request failed')
})

door.run()
