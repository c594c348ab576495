/** A version that takes its machine down is stopped after two machines, whoever is its steward. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readScenario } from '../../sim/scenario/library.ts'
import { Run } from '../../sim/scenario/run.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'

const blastRadius = suite('sim/blast-radius')

for (const seed of seedsOf(1, 2))
  blastRadius(`seed ${seed}`, () => {
    const scenario = readScenario('bad-release', (read) => ({
      ...read,
      members: { ...read.members, count: 7 },
    }))
    const run = new Run({ ...scenario, seed })
    for (const _ of run.steps());
    assert.equal(run.violations, [])
    assert.is(run.blastRadius.outages, 6, 'each of three bad versions takes two machines')
  })

blastRadius.run()
