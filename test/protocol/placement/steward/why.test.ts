import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WhyView } from '../../../../protocol/contract/view.ts'
import { spec, task } from '../../worlds/machine.ts'
import { healthy, Stage } from '../../worlds/stage.ts'

const why = suite('why')

function slots(view: WhyView | undefined): string[] {
  assert.ok(view)
  return (view as WhyView).slots.map(({ slot, state, member }) =>
    [slot, state, member].filter((each) => each !== undefined).join(' '),
  )
}

why('a job that fits nowhere: a reason for each node', () => {
  const stage = Stage.of(2)
  stage.addNode('m3', { name: 'n3', labels: { zone: 'b' } })
  stage.addNode('m4', { name: 'n4', runtimes: ['docker'] })
  stage.addNode('m5', { name: 'n5' })
  stage.drain('m5')
  stage.setState('m6', 'alive')
  stage.setState('m2', 'suspect')
  stage.putJob(
    spec({
      count: 1,
      constraints: [{ attribute: 'zone', operator: '=', value: 'a' }],
      tasks: [task({ resources: { cpu: 2000, memory: 10 } })],
    }),
  )
  const view = stage.steward.evaluator.why('web', stage.now)
  assert.equal(slots(view), ['0 waiting'])
  const refusals = view?.slots[0]?.candidates.map(({ member, refusal }) => `${member}: ${refusal}`)
  assert.equal(refusals?.sort(), [
    'm1: cpu: needs 2000, 1000 free',
    'm2: suspect',
    'm3: zone = a: is b',
    'm4: runtime: has no process',
    'm5: draining',
    'm6: not known yet',
  ])
})

why('a node that fits is shown with its trouble, for which it may decline', () => {
  const stage = Stage.of(1)
  stage.addNode('m2', { name: 'n2', troubles: ['the disk refuses writes'] })
  stage.putJob(spec({ count: 1 }))
  const { candidates } = stage.steward.evaluator.why('web', stage.now)!.slots[0]!
  const troubles = candidates.map(({ member, trouble }) => `${member}: ${trouble}`)
  assert.equal(troubles.sort(), ['m1: undefined', 'm2: the disk refuses writes'])
})

why('every member explains alike what the records tell', () => {
  const first = Stage.of(4)
  const second = new Stage({ self: 'm2', like: first })
  second.pass(first.config.placementSettleMs)
  for (const id of ['web', 'api', 'db']) {
    first.putJob(spec({ id, count: 2, tasks: [task({ resources: { cpu: 1500 } })] }))
    second.refresh([`job/${id}/spec`])
    const views = [first, second].map((stage) => stage.steward.evaluator.why(id, stage.now))
    assert.equal(views[0], views[1])
    assert.is(views[0]?.steward, first.steward.stewardship.stewardOf(id))
  }
})

why('the first candidate is the one that the steward asks', () => {
  const stage = Stage.of(5)
  for (let i = 0, asked = 0; asked < 5; i++) {
    const id = `job-${i}`
    if (stage.steward.stewardship.stewardOf(id) !== 'm1') continue
    asked += 1
    stage.putJob(spec({ id, count: 0 }))
    stage.put(`job/${id}/count`, { count: 0 })
    const before = new Stage({ self: 'm2', like: stage })
    stage.put(`job/${id}/count`, { count: 1 })
    before.refresh([`job/${id}/count`])
    const [request] = stage.takeAsked()
    const candidates = before.steward.evaluator.why(id, before.now)?.slots[0]?.candidates ?? []
    assert.is(candidates[0]?.member, request?.to)
    const scores = candidates.map(({ score }) => score ?? Number.POSITIVE_INFINITY)
    assert.equal(
      scores,
      [...scores].sort((a, b) => a - b),
    )
    stage.accept(request!, healthy)
  }
})

why('the states of slots', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ count: 5, type: 'batch', tasks: [task({ resources: { cpu: 250 } })] }))
  const asked = stage.takeAsked()
  assert.is(asked.length, 4)
  stage.accept(asked[0]!, healthy)
  stage.accept(asked[1]!, { state: 'complete' })
  stage.accept(asked[2]!, { state: 'failed' })
  assert.equal(slots(stage.steward.evaluator.why('web', stage.now)), [
    '0 placed m1',
    '1 complete',
    '2 backing-off',
    '3 placing m1',
    '4 waiting',
  ])
})

why('a slot that backs off says how it failed, and when it is tried again', () => {
  const stage = Stage.of(2)
  stage.putJob(spec({ count: 1 }))
  const reason = 'main: exited with 3'
  stage.accept(stage.takeAsked()[0]!, { state: 'failed', reason })
  const [slot] = stage.steward.evaluator.why('web', stage.now)!.slots
  assert.is(slot?.state, 'backing-off')
  assert.is(slot?.reason, reason)
  assert.ok(slot!.until! > stage.now)
})

why('a roll-out that does not go on says so', () => {
  const stage = Stage.of(3)
  stage.putJob(spec({ count: 2 }))
  for (const request of stage.takeAsked()) stage.accept(request, healthy)
  stage.putJob(spec({ count: 2, tasks: [task({ env: { A: 'b' } })] }))
  stage.accept(stage.takeAsked()[0]!, { state: 'failed', reason: 'main: exited with 3' })
  const { version } = stage.inventory.job('web')!
  const { note } = stage.steward.evaluator.why('web', stage.now)!
  assert.match(note ?? '', new RegExp(`instance [01] failed with version ${version}`))
})

why('only the slot that is asked for has candidates', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ count: 3, tasks: [task({ resources: { cpu: 5000 } })] }))
  const counts = (only?: number) =>
    stage.steward.evaluator
      .why('web', stage.now, only)!
      .slots.map(({ candidates }) => candidates.length)
  assert.equal(counts(), [1, 1, 1])
  assert.equal(counts(2), [0, 0, 1])
})

why('a slot that was declined says so', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ count: 1 }))
  stage.decline(stage.takeAsked()[0]!, 'port 80: is taken by another allocation')
  assert.equal(stage.steward.evaluator.why('web', stage.now)?.slots[0]?.candidates, [
    {
      member: 'm1',
      score: undefined,
      refusal: 'declined: port 80: is taken by another allocation',
      cause: {
        code: 'declined',
        error: 'port-taken',
        detail: 'port 80: is taken by another allocation',
        message: 'declined: port 80: is taken by another allocation',
      },
    },
  ])
})

why('a host port that another allocation has', () => {
  const stage = Stage.of(2)
  const onPort = { tasks: [task({ ports: [{ name: 'http', host: 80 }] })] }
  stage.putJob(spec({ id: 'first', count: 1, ...onPort }))
  const [first] = stage.takeAsked()
  stage.accept(first!, { ...healthy, ports: { http: 80 } })
  stage.putJob(spec({ count: 1, ...onPort }))
  const { candidates } = stage.steward.evaluator.why('web', stage.now)!.slots[0]!
  const refusals = new Map(candidates.map(({ member, refusal }) => [member, refusal]))
  assert.is(refusals.get(first!.to), 'port 80: is taken by another allocation')
  assert.is(refusals.get(first!.to === 'm1' ? 'm2' : 'm1'), undefined)
  const own = stage.steward.evaluator.why('first', stage.now)!.slots[0]!.candidates
  assert.ok(
    own.every(({ refusal }) => refusal === undefined),
    'it may stay where it is',
  )
})

why('a system job: each node for itself', () => {
  const stage = Stage.of(2)
  stage.addNode('m3', { name: 'n3', labels: {} })
  const constraints = [{ attribute: 'zone', operator: '=', value: 'a' }]
  stage.putJob(spec({ id: 'logs', type: 'system', constraints }))
  const version = stage.inventory.job('logs')!.version
  const allocation = { job: 'logs', slot: 0, version, allocation: 'logs.0.00000001', failures: 0 }
  stage.place('m1', allocation, healthy)
  const view = stage.steward.evaluator.why('logs', stage.now)
  assert.is(view?.steward, undefined)
  assert.equal(slots(view), ['0 placed m1', '0 waiting', '0 waiting'])
  const [, second, third] = view!.slots
  assert.is(second!.candidates[0]?.refusal, undefined)
  assert.is(third!.candidates[0]?.refusal, 'zone = a: is not set')
})

why('a job that is not there', () => {
  assert.is(Stage.of(1).steward.evaluator.why('nothing', 0), undefined)
})

why.run()
