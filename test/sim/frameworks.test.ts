/** Frameworks of Mesos whose holders are killed. `starling sim --scenario mesos-failover --seeds 200` runs more. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { wrongsOf } from '../../sim/frameworks/judge.ts'
import type { Launched } from '../../sim/frameworks/scheduler.ts'
import { readScenario } from '../../sim/scenario/library.ts'
import { Run } from '../../sim/scenario/run.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'

const frameworks = suite('sim/frameworks')

for (const seed of seedsOf(1, 1))
  frameworks(`no update is lost or invented, with seed ${seed}`, () => {
    const run = new Run({ ...readScenario('mesos-failover'), seed })
    for (const _ of run.steps());
    assert.equal(run.violations, [])
    const measured = run.workload.frameworks.measures()
    assert.ok(measured['framework.failovers']! >= 3 && measured['framework.finished']! >= 10)
  })

const [whole, cut] = [
  { beganUs: 0, endedUs: 10 },
  { beganUs: 0, endedUs: 5 },
]

// biome-ignore format: a table
const cases: [updates: string, lives: object[], wrong: string | undefined][] = [
  ['STARTING RUNNING RUNNING FINISHED', [whole], undefined],
  ['STARTING FINISHED', [whole], 'TASK_RUNNING is lost'],
  ['STARTING RUNNING', [whole], 'it never got an end'],
  ['STARTING RUNNING FINISHED', [cut], 'TASK_FINISHED is invented'],
  ['STARTING RUNNING FINISHED', [], 'TASK_RUNNING is invented'],
  ['STARTING RUNNING KILLED', [cut], 'it has ended as TASK_KILLED on a machine that was healthy'],
  ['STARTING RUNNING STARTING FINISHED', [whole], 'TASK_STARTING came after TASK_RUNNING'],
  ['STARTING RUNNING FINISHED', [whole, whole], 'it was started 2 times'],
  ['DROPPED', [whole], 'it was started in spite of TASK_DROPPED'],
  ['GONE', [{ beganUs: 0 }], 'it runs on after TASK_GONE'],
]

frameworks('the judge finds what is wrong', () => {
  for (const [states, lives, wrong] of cases) {
    const updates = states.split(' ').map((uuid) => ({ state: `TASK_${uuid}`, uuid }))
    const launched = { updates, runsUs: 10, isAccepted: true } as Launched
    const [found] = wrongsOf(launched, { lives, wasTroubled: false, wasSplit: false } as never)
    assert.is(found, wrong, states)
  }
})

frameworks.run()
