/** S11: no volume loses data silently, whatever fails and whatever an operator does meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseScenario } from '../../sim/scenario/file.ts'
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

const oneVolume = `name: one-volume
about: One instance with a volume, which takes 30 s to become healthy.
members: { count: 3 }
start: warm
workload:
  - { load: jobs, at: 1s, jobs: 1, count: 1, onLost: wait, healthyAfter: 30s }
faults:
  - { fault: cut, at: 80s, for: 90s, target: { members: [n2] } }
durations: { safety: 300s, liveness: 120s }
`

for (const order of [
  ['move', 'delete'],
  ['delete', 'move'],
])
  volumes(`moved data survives a ${order.join(' and a ')} on two sides of a partition`, () => {
    const run = new Run({ ...parseScenario(oneVolume, 'x.yaml'), seed: 1 })
    const { simulator } = run
    const steps = run.steps()
    const advance = (seconds) => {
      const endUs = simulator.nowUs + seconds * 1_000_000
      while (simulator.nowUs < endUs) steps.next()
    }
    const ask = (machine, command) => {
      const replies = []
      machine.request({ ...command, copies: null }, (reply) => replies.push(reply))
      advance(15)
      assert.ok(replies[0]?.ok, JSON.stringify(replies))
    }
    advance(60)
    const [{ id: volume, member, job }] = simulator.machines[0].core.view().volumes()
    const host = simulator.byId.get(member)
    const isolated = simulator.machines[2]
    const target = simulator.machines.find((each) => each !== host)
    const scale = (machine, count) => ask(machine, { type: 'scale-job', job, count, ifMatch: null })
    scale(host, 0)
    assert.is.not(host, isolated)
    advance(25)
    for (const act of order)
      if (act === 'move') ask(host, { type: 'move-volume', volume, member, to: target.id })
      else {
        ask(isolated, { type: 'delete-volume', volume, member, isForced: true })
        scale(isolated, 1)
        scale(isolated, 0)
      }
    advance(70)
    scale(host, 1)
    advance(40)
    const left = host.core.view().volumes()
    assert.equal(Object.fromEntries(left.map((each) => [each.member, each.state])), {
      [target.id]: 'in-use',
      [isolated.id]: 'left-behind',
    })
    assert.equal(run.violations, [])
  })

volumes.run()
