import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { spec, task } from '../../worlds/machine.ts'
import { healthy, jobOf, Stage } from '../../worlds/stage.ts'

const rollout = suite('roll-outs and drains')

rollout('an update replaces slot by slot, and stops the old when the new is healthy', () => {
  const stage = Stage.of(4)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 3 }))
  stage.acceptAll()
  const old = stage.inventory.allocationsOf(id).map(({ body }) => body.id)
  stage.pass(10_000)
  stage.putJob(spec({ id, count: 3, tasks: [task({ env: { V: '2' } })] }), 2)
  for (let slot = 0; slot < 3; slot++) {
    const asked = stage.takeAsked()
    assert.equal(
      asked.map(({ request }) => request.slot),
      [slot],
      'one at a time',
    )
    assert.is(asked[0]!.request.replaces, old[slot])
    stage.accept(asked[0]!, { state: 'running' })
    assert.equal(stage.takeStops(), [], 'the old one serves until the new one does')
    stage.pass(3000)
    stage.change(asked[0]!.request.allocation, { healthy: true })
    assert.is(stage.takeStops().length, 1)
    stage.change(old[slot]!, { state: 'complete', healthy: false })
  }
  stage.pass(600_000)
  assert.equal([stage.takeAsked(), stage.takeStops()], [[], []])
})

rollout(
  'one that turns healthy while it is asked to give way goes on, and serves until the new one does',
  () => {
    const stage = Stage.of(4)
    const id = jobOf(stage, 'm1')
    stage.putJob(spec({ id, count: 1 }))
    stage.acceptAll({ state: 'running' })
    const old = stage.inventory.allocationsOf(id)[0]!.body.id
    stage.pass(10_000)
    stage.putJob(spec({ id, count: 1, tasks: [task({ env: { V: '2' } })] }), 2)
    stage.acceptAll({ state: 'running' })
    const fresh = stage.inventory.allocationsOf(id).find(({ body }) => body.id !== old)!.body.id
    const [stop] = stage.takeStopRequests()
    assert.equal(stop, {
      type: 'stop-request',
      allocation: old,
      reason: stop!.reason,
      cause: { ...stop!.cause, code: 'duplicate', allocation: fresh },
      unlessHealthy: true,
      winner: fresh,
    })
    stage.change(old, { healthy: true })
    stage.pass(2000)
    assert.equal(stage.takeStops(), [], 'now it serves, and the new one does not')
    stage.change(fresh, { healthy: true })
    const [last] = stage.takeStopRequests()
    assert.equal([last?.allocation, last?.unlessHealthy], [old, undefined])
  },
)

/** The job may be without a healthy instance while it changes. */
const update = { minHealthy: 0 }

rollout(
  'where there is no room beside it, the old one goes on, unless the job can do without',
  () => {
    const stage = Stage.of(1)
    const needing = (cpu: number) => ({ count: 1, tasks: [task({ resources: { cpu } })] })
    stage.putJob(spec(needing(700)))
    stage.acceptAll()
    const old = stage.inventory.allocationsOf('web')[0]!.body.id
    stage.putJob(spec(needing(800)), 2)
    stage.pass(60_000)
    assert.equal([stage.takeStops(), stage.takeAsked()], [[], []])
    stage.putJob(spec({ ...needing(800), update }), 3)
    assert.equal(stage.takeStops(), [`m1 ${old}`])
    assert.equal(stage.takeAsked(), [])
    stage.change(old, { state: 'stopping', healthy: false })
    assert.equal(stage.takeAsked(), [])
    stage.change(old, { state: 'complete' })
    assert.is(stage.acceptAll().length, 1)
  },
)

rollout('nothing is stopped first for nodes that did not answer: they may have the room', () => {
  for (const isSilent of [true, false]) {
    const stage = Stage.of(3)
    const id = jobOf(stage, 'm1')
    stage.putJob(spec({ id, count: 1 }))
    stage.acceptAll()
    const old = stage.inventory.allocationsOf(id)[0]!.body.id
    stage.pass(10_000)
    stage.putJob(spec({ id, count: 1, update, tasks: [task({ env: { V: '2' } })] }), 2)
    for (let second = 0; second < 60; second++) {
      for (const each of stage.takeAsked())
        if (!isSilent) stage.decline(each, 'port 80: is taken by another allocation')
      stage.pass(1000)
    }
    const stops = stage.takeStops().map((stop) => stop.split(' ')[1])
    assert.equal(new Set(stops), new Set(isSilent ? [] : [old]))
  }
})

rollout('a roll-out goes on while a slot fits nowhere', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  const large = (cpu: number) => ({
    id,
    count: 3,
    update,
    tasks: [task({ resources: { cpu } })],
  })
  stage.putJob(spec(large(900)))
  assert.is(stage.acceptAll().length, 2)
  assert.equal(stage.notes, [`${id}.2: no node fits: cpu`])
  stage.pass(10_000)
  stage.putJob(spec(large(400)), 2)
  for (let round = 0; round < 10; round++) {
    for (const stop of stage.takeStops())
      stage.change(stop.split(' ')[1]!, { state: 'complete', healthy: false })
    stage.acceptAll()
    stage.pass(6000)
  }
  assert.equal(
    stage.inventory
      .allocationsOf(id)
      .filter(({ body }) => body.state === 'running')
      .map(({ body }) => body.resources.cpu),
    [400, 400, 400],
  )
})

rollout('a new version that fails twice is given up, and no other slot has tried it', () => {
  const stage = Stage.of(4)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 3 }))
  stage.acceptAll()
  stage.pass(10_000)
  stage.putJob(spec({ id, count: 3, tasks: [task({ env: { V: 'bad' } })] }), 2)
  const slots = new Set<number>()
  for (let minute = 0; minute < 10; minute++) {
    for (const asked of stage.takeAsked()) {
      slots.add(asked.request.slot)
      stage.accept(asked, { state: 'running' })
      stage.change(asked.request.allocation, { state: 'failed' })
    }
    stage.pass(60_000)
  }
  assert.equal([...slots], [0])
  assert.match(stage.notes.join(), /version 2-\w+ has failed/)
  assert.is(stage.standing(id).length, 3, 'the old ones all serve')
  stage.putJob(spec({ id, count: 3, tasks: [task({ env: { V: 'good' } })] }), 3)
  assert.is(stage.takeAsked().length, 1, 'a better one starts at once')
})

rollout(
  'a drained node is emptied beside its replacements, however full the cluster is later',
  () => {
    const stage = Stage.of(3)
    const id = jobOf(stage, 'm1')
    stage.putJob(spec({ id, count: 3 }))
    stage.acceptAll()
    stage.drain('m2')
    const [asked] = stage.takeAsked()
    assert.is.not(asked!.to, 'm2')
    assert.is(asked!.request.replaces, stage.inventory.allocationsOn('m2')[0]!.body.id)
    assert.equal(stage.takeStops(), [])
    stage.accept(asked!, healthy)
    assert.equal(stage.takeStops(), [`m2 ${asked!.request.replaces}`])
  },
)

rollout('a drain that finds no room leaves the allocation where it is', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 2, tasks: [task({ resources: { cpu: 800 } })] }))
  stage.acceptAll()
  stage.drain('m2')
  stage.pass(60_000)
  assert.equal([stage.takeAsked(), stage.takeStops()], [[], []])
  assert.equal(stage.notes, [`${id}.1: no node fits: cpu, draining`])
  stage.addNode('m3', { name: 'n3' })
  if (stage.steward.stewardship.stewardOf(id) === 'm1') assert.is(stage.takeAsked().length, 1)
})

rollout.run()
