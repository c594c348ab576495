import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { spec } from '../../worlds/machine.ts'
import { type Asked, jobOf, Stage } from '../../worlds/stage.ts'

const followed = suite('slots of members that are down or unknown')

followed('slots of a dead member are placed again, of a suspect one not', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 3 }))
  stage.acceptAll()
  stage.setState('m2', 'suspect')
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [])
  stage.setState('m2', 'down')
  const asked = stage.takeAsked()
  assert.is(asked.length, 1)
  assert.is.not(asked[0]!.to, 'm2')
})

followed('a job can be patient with its lost slots, and a member can say when it is back', () => {
  const table: [job: object, awayMs: number | null, waitsMs: number][] = [
    [{}, null, 0],
    [{ lostAfter: '30s' }, null, 30_000],
    [{}, 45_000, 45_000],
    [{ lostAfter: '30s' }, 10_000, 30_000],
  ]
  for (const [change, awayMs, waitsMs] of table) {
    const stage = Stage.of(3)
    const id = jobOf(stage, 'm1')
    stage.putJob(spec({ id, count: 3, ...change }))
    stage.acceptAll()
    if (awayMs !== null) stage.addNode('m2', { name: 'n2', awayUntil: stage.now + awayMs })
    stage.setState('m2', 'down')
    if (waitsMs > 0) {
      stage.pass(waitsMs - 1)
      assert.equal(stage.takeAsked(), [])
      stage.pass(1)
    }
    assert.is(stage.takeAsked().length, 1, JSON.stringify([change, awayMs]))
  }
})

followed('one that comes back in time keeps its slots', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 3, lostAfter: '30s' }))
  stage.acceptAll()
  stage.setState('m2', 'down')
  stage.pass(29_000)
  stage.setState('m2', 'alive')
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [])
})

followed('slots on members of which nothing is known are waited for, then lost', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  const constraints = [{ attribute: 'node.name', operator: '!=', value: 'n1' }]
  stage.putJob(spec({ id, count: 1, constraints }))
  const [{ to: host }] = stage.acceptAll() as [Asked]
  assert.is.not(host, 'm1')
  const again = new Stage({ like: stage })
  again.setState(host, undefined)
  again.pass(stage.config.unknownMemberMs - 1)
  assert.equal(again.takeAsked(), [])
  again.pass(1)
  assert.equal(
    again.takeAsked().map(({ to }) => to),
    [host === 'm2' ? 'm3' : 'm2'],
  )
})

followed.run()
