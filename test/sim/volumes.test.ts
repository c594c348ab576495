/** S11: no volume loses data silently, whatever fails and whatever an operator does meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { readScenario } from '../../sim/scenario/library.ts'
import { Run } from '../../sim/scenario/run.ts'
import { seedsOf } from '../protocol/worlds/seeds.ts'

const volumes = suite('sim/volumes')
const scenario = readScenario('volumes')
let recovered = 0
let moved = 0

for (const seed of seedsOf(1, 2))
  volumes(`seed ${seed}`, () => {
    const run = new Run({ ...scenario, seed })
    for (const _ of run.steps());
    assert.equal(run.violations, [], run.violations.join('\n'))
    recovered += run.volumes.changes.recovered
    moved += run.workload.volumeOperator.done.move
  })

volumes('slots were recovered and moved', () => {
  assert.ok(recovered > 0 && moved > 0, `${recovered} recovered, ${moved} moved`)
})

volumes('the checker finds a directory that is removed, and the empty start that follows', () => {
  const run = new Run({ ...scenario, workload: scenario.workload.slice(0, 1), faults: [], seed: 1 })
  const steps = run.steps()
  while (run.simulator.nowUs < 60_000_000) steps.next()
  const [volume] = run.simulator.machines[0]!.core.view().volumes()
  const host = run.simulator.byId.get(volume!.member)!
  host.powerOff()
  host.runtime.volumes.remove(volume!.id)
  host.start(run.simulator.machines)
  run.simulator.run(60_000_000)
  assert.match(run.violations[0]!, /^S11: .* was removed although nobody has deleted it/)
  assert.match(run.violations[1]!, /^S11: .* starts empty/)
})

volumes.run()
