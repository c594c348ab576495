import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kinds } from '../../../../protocol/records/kinds.ts'
import { spec } from '../../worlds/machine.ts'
import { healthy, Stage } from '../../worlds/stage.ts'

const first = suite('protocol/placement/steward/turns')
const volumes = [{ name: 'data', size: 10 }]

function slots(stage: Stage): number[] {
  return stage.takeAsked().map(({ request }) => request.slot)
}

first('slot 0 of a new job begins alone, and the others once it has been healthy', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ firstStart: 'slot-0-first' }))
  const [asked, ...others] = stage.takeAsked()
  assert.equal([asked!.request.slot, others], [0, []])
  stage.accept(asked!, { state: 'running' })
  stage.pass(60_000)
  assert.equal(slots(stage), [])
  const why = stage.steward.evaluator.why('web', stage.now)!.slots
  assert.equal(
    why.map(({ state, reason }) => `${state}: ${reason}`),
    ['placed: not healthy', ...Array(2).fill('queued: waiting for instance 0 to be healthy')],
  )
  stage.place(asked!.to, asked!.request, { state: 'running', wasHealthy: true })
  assert.equal(slots(stage), [1, 2], 'it need not be healthy any more')
})

first('whoever has proved itself before starts together, also without slot 0', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ firstStart: 'slot-0-first' }))
  assert.is(stage.acceptAll().length, 3)
  for (const key of [...stage.records.keys()])
    if (kinds.allocation.isKindOf(key)) stage.put(key, null, 'm1')
  assert.equal(slots(stage), [0, 1, 2])
})

first('a job whose volumes were in use starts together: it may need several for a majority', () => {
  const stage = Stage.of(1)
  const body = { job: 'web', slot: 2, name: 'data', size: 10, allocation: null, isUsed: true }
  stage.put(kinds.volume.key('m1', '00000000.data'), body, 'm1')
  stage.putJob(spec({ firstStart: 'slot-0-first', volumes }))
  assert.equal(slots(stage), [0, 1, 2])
  stage.acceptAll(healthy)
})

first.run()
