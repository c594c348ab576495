/** After a death, what moves where does not hang on which of two stewards was first by some milliseconds. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { spec, task } from '../../worlds/machine.ts'
import { healthy, jobOf, Stage } from '../../worlds/stage.ts'

const failureBaseline = suite('departures')

const some = { cpu: 300, memory: 300, disk: 0, gpu: 0 }

/** A job of m1's that runs on m4; of the others, which are alike, the fullest is the best. */
function onFourth(count = 1, type = 'batch'): { stage: Stage; id: string } {
  const stage = Stage.of(4)
  const id = jobOf(stage, 'm1')
  const affinities = [{ attribute: 'node.name', value: 'n4', weight: 100 }]
  const tasks = [task({ resources: { cpu: 100, memory: 100 } })]
  stage.putJob(spec({ id, count, type, tasks, affinities }))
  for (const { to } of stage.acceptAll()) assert.is(to, 'm4')
  stage.pass(5000)
  return { stage, id }
}

/** Another steward's, that m2 has admitted a moment ago. */
function placeOther(stage: Stage, member = 'm2', name = 'other'): void {
  const wanted = { job: name, slot: 0, version: '1', allocation: `${name}.0.0`, failures: 0 }
  stage.place(member, wanted, { ...healthy, resources: some })
}

failureBaseline('what others have placed on account of it does not change the choice', () => {
  const { stage } = onFourth()
  const { stage: busier } = onFourth()
  placeOther(busier)
  for (const each of [stage, busier]) each.setState('m4', 'down')
  const targets = [stage, busier].map((each) => each.takeAsked().map(({ to }) => to))
  assert.equal(targets, [['m1'], ['m1']])
})

/** The member reports that it has admitted something, and the record has not arrived. */
function reportOnly(stage: Stage, member: string, committed = some): void {
  stage.setAvailability(member, {})
  const { capacity } = stage.inventory.node(member)!
  stage.availability.set(member, { ...stage.availability.get(member)!, capacity, committed })
  stage.steward.onAvailabilityChanged(member, stage.now)
}

failureBaseline('nor does a capacity report that arrives before the records', () => {
  const { stage } = onFourth()
  reportOnly(stage, 'm2')
  stage.setState('m4', 'down')
  assert.equal(
    stage.takeAsked().map(({ to }) => to),
    ['m1'],
  )
})

failureBaseline('nor does a replacement by a steward that heard of the death much earlier', () => {
  const { stage } = onFourth()
  placeOther(stage, 'm4')
  stage.pass(5000)
  const wanted = { job: 'other', slot: 0, version: '1', allocation: 'other.0.1', failures: 0 }
  stage.place('m2', wanted, { ...healthy, resources: some })
  stage.pass(10 * stage.config.placementFormingMs)
  stage.setState('m4', 'down')
  assert.equal(
    stage.takeAsked().map(({ to }) => to),
    ['m1'],
  )
})

failureBaseline('a drain is a departure too', () => {
  const { stage } = onFourth(1, 'service')
  placeOther(stage)
  stage.drain('m4')
  assert.equal(
    stage.takeAsked().map(({ to }) => to),
    ['m1'],
  )
})

failureBaseline('what was there before counts, and what this steward asks for itself', () => {
  const { stage } = onFourth(3)
  placeOther(stage, 'm3')
  stage.pass(5000)
  placeOther(stage, 'm2', 'late')
  stage.setState('m4', 'down')
  assert.equal(
    stage.acceptAll().map(({ to }) => to),
    ['m3', 'm3', 'm3'],
  )
})

failureBaseline('where it would not fit by now nobody is asked', () => {
  const { stage } = onFourth()
  for (const member of ['m1', 'm2'])
    for (const name of ['a', 'b', 'c']) placeOther(stage, member, `${name}-${member}`)
  for (const member of ['m1', 'm2']) placeOther(stage, member, `d-${member}`)
  stage.setState('m4', 'down')
  assert.equal(
    stage.takeAsked().map(({ to }) => to),
    ['m3'],
  )
})

failureBaseline(
  'where it would not fit by now nobody is asked, though it was looked at before',
  () => {
    const { stage } = onFourth(4)
    for (const member of ['m1', 'm2', 'm3'])
      for (const name of ['a', 'b', 'c', 'd']) placeOther(stage, member, `${name}-${member}`)
    stage.setState('m4', 'down')
    assert.equal(stage.takeAsked(), [])
  },
)

failureBaseline('a moment later everything counts', () => {
  const { stage, id } = onFourth()
  stage.setState('m4', 'down')
  stage.acceptAll()
  stage.pass(stage.config.placementSettleMs)
  placeOther(stage, 'm3')
  placeOther(stage, 'm3', 'more')
  stage.put(`job/${id}/count`, { count: 2 })
  assert.equal(
    stage.takeAsked().map(({ to }) => to),
    ['m3'],
  )
})

failureBaseline.run()
