import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampsPerMs } from '../../../../protocol/base/id.ts'
import { limits } from '../../../../protocol/base/limits.ts'
import { spec, task } from '../../worlds/machine.ts'
import { type Asked, healthy, jobOf, perMember, Stage } from '../../worlds/stage.ts'

const steward = suite('the steward')

function words(asked: readonly Asked[]): string[] {
  return asked.map(({ to, request }) => `${request.slot} ${to}`)
}

steward('asks for each slot once, with all that the member needs to know', () => {
  const stage = Stage.of(1)
  stage.putJob(spec({ count: 2 }))
  const asked = stage.takeAsked()
  assert.equal(words(asked), ['0 m1', '1 m1'])
  const { request } = asked[0]!
  assert.match(request.allocation, /^web\.0\.[0-9a-f]{8}$/)
  assert.is(request.version, stage.inventory.job('web')?.version)
  assert.equal(request.records, ['web records'])
  assert.is(request.replaces, null)
  for (const each of asked) stage.accept(each, healthy)
  stage.pass(600_000)
  assert.equal(stage.takeAsked(), [])
  assert.equal(stage.standing('web'), ['0 m1 healthy', '1 m1 healthy'])
})

steward('says which earlier ones of the slot are over: ended ones, and those of the dead', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  stage.drain('m1')
  stage.putJob(spec({ id, count: 1, restart: { delay: '1s' } }))
  const [first] = stage.takeAsked()
  assert.equal(first!.request.ended, [])
  stage.accept(first!, { ...healthy, state: 'failed', healthy: false })
  stage.pass(2000)
  const [second] = stage.takeAsked()
  assert.equal(second!.request.ended, [first!.request.allocation])
  stage.accept(second!, healthy)
  stage.setState(second!.to, 'down')
  const [third] = stage.takeAsked()
  assert.equal(third!.request.ended, [first!.request.allocation, second!.request.allocation])
})

/** A service of 2,000 instances, of which the steward has asked for the first ones. */
function startingLargeJob() {
  const stage = Stage.of(4)
  const id = jobOf(stage, 'm1')
  const job = spec({ id, count: 2000, tasks: [task({ resources: { cpu: 1, memory: 4 } })] })
  stage.drain('m1')
  stage.putJob(job)
  return { stage, job, first: stage.takeAsked() }
}

steward(
  'goes on with a large job before it may reconcile again, and asks for no slot twice',
  () => {
    const { stage, first } = startingLargeJob()
    const slots = first.map(({ request }) => request.slot)
    stage.pass(40)
    for (const each of first.slice(0, 4)) {
      stage.accept(each, healthy)
      stage.pass(4)
      const next = stage.takeAsked()
      assert.ok(next.length > 0)
      slots.push(...next.map(({ request }) => request.slot))
    }
    assert.is(new Set(slots).size, slots.length)
  },
)

steward('a large job that is still starting follows a new count at once', () => {
  const { stage, job, first } = startingLargeJob()
  stage.putJob({ ...job, count: first.length })
  for (const each of first) stage.accept(each, healthy)
  stage.pass(100)
  assert.equal(stage.takeAsked(), [])
})

steward('a large job that is still starting replaces a lost instance at once', () => {
  const { stage, first } = startingLargeJob()
  for (const each of first) stage.accept(each, healthy)
  stage.setState(first[0]!.to, 'down')
  stage.pass(100)
  assert.is(stage.takeAsked()[0]!.request.slot, first[0]!.request.slot)
})

steward('a large job that is complete replaces a lost instance at once', () => {
  const stage = Stage.of(4)
  stage.drain('m1')
  const tasks = [task({ resources: { cpu: 1, memory: 4 } })]
  stage.putJob(spec({ id: jobOf(stage, 'm1'), count: 64, tasks }))
  const asked: Asked[] = []
  for (let round = 0; round < 10; round++) {
    asked.push(...stage.acceptAll())
    stage.pass(10)
  }
  assert.is(asked.length, 64)
  stage.setState(asked[0]!.to, 'down')
  stage.pass(10)
  assert.is(stage.takeAsked()[0]!.request.slot, 0)
})

steward('only the steward of a job asks', () => {
  const stage = Stage.of(5)
  const mine = jobOf(stage, 'm1')
  const other = jobOf(stage, 'm2')
  stage.putJob(spec({ id: other }))
  stage.putJob(spec({ id: jobOf(stage, 'm1', 'everywhere'), type: 'system' }))
  assert.equal(stage.takeAsked(), [])
  stage.putJob(spec({ id: mine }))
  assert.is(stage.takeAsked().length, 3)
})

steward('ten slots on five equal nodes: two each', () => {
  for (let seed = 0; seed < 5; seed++) {
    const stage = Stage.of(5, { seed })
    const id = jobOf(stage, 'm1', `even${seed}-`)
    stage.putJob(spec({ id, count: 10, tasks: [task({ resources: { cpu: 50, memory: 50 } })] }))
    assert.is(stage.acceptAll().length, 10)
    assert.equal(perMember(stage, id), [2, 2, 2, 2, 2])
  }
})

steward('what is asked for is held until it is answered', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 4, type: 'batch', tasks: [task({ resources: { cpu: 600 } })] }))
  assert.is(stage.takeAsked().length, 2, 'one on each node, and no more')
  assert.equal(stage.notes, [`${id}.2: no node fits: cpu`])
})

steward('a decline leads to the next candidate, and a silence too', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 1 }))
  const [first] = stage.takeAsked()
  stage.decline(first!)
  const [second] = stage.takeAsked()
  assert.is.not(second!.to, first!.to)
  assert.is.not(second!.request.allocation, first!.request.allocation)
  stage.pass(stage.config.placementTimeoutMs)
  const [third] = stage.takeAsked()
  assert.is(new Set([first!.to, second!.to, third!.to]).size, 3)
  stage.accept(third!, healthy)
  stage.decline(second!)
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [], 'an answer that comes too late changes nothing')
})

steward('an accepted slot is not asked for again while its record is on its way', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 1 }))
  const [asked] = stage.takeAsked()
  const { request, to } = asked!
  const answer = {
    type: 'place-response',
    job: id,
    slot: 0,
    requested: request.allocation,
  } as const
  stage.steward.onPlaceResponse(
    to,
    { ...answer, allocation: request.allocation, reason: null, records: [] },
    stage.now,
  )
  stage.pass(stage.config.waitingRetryMs - 1)
  assert.equal(stage.takeAsked(), [])
  stage.place(to, request, healthy)
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [])
})

steward('answers from others than the one that was asked do not count', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 1 }))
  const [asked] = stage.takeAsked()
  const stranger = ['m1', 'm2', 'm3'].find((member) => member !== asked!.to)!
  stage.decline({ ...asked!, to: stranger })
  assert.equal(stage.takeAsked(), [])
})

steward('the next steward goes on where the last one was', () => {
  const stage = Stage.of(4)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 3 }))
  const [first, second] = stage.takeAsked()
  stage.accept(first!, healthy)
  const successor = [2, 3, 4]
    .map((i) => new Stage({ self: `m${i}`, seed: i, like: stage }))
    .map((other) => {
      other.pass(stage.config.placementSettleMs)
      assert.equal(other.takeAsked(), [], 'not while the first is there')
      other.setState('m1', 'down')
      return other
    })
    .filter((other) => other.steward.stewardship.stewardOf(id) === other.self)
  assert.is(successor.length, 1, 'there is one next')
  const slots = successor[0]!.takeAsked().map(({ request }) => request.slot)
  const lostToo = first!.to === 'm1' ? [first!.request.slot] : []
  const missing = [0, 1, 2].filter((slot) => slot !== first!.request.slot || lostToo.length > 0)
  assert.equal(slots, missing)
  assert.ok(second)
})

steward('a member that has just started decides nothing until it may know enough', () => {
  const stage = new Stage()
  stage.addNode('m1')
  stage.addNode('m2')
  stage.putJob(spec({ count: 1 }))
  stage.putJob(spec({ id: jobOf(stage, 'm1'), count: 1 }))
  assert.equal(stage.takeAsked(), [])
  stage.pass(stage.config.placementSettleMs)
  assert.ok(stage.takeAsked().length > 0)
})

steward('an old job that arrives only now waits for the rest of its story', () => {
  const stage = Stage.of(3)
  const id = jobOf(stage, 'm1')
  const later = 60_000
  stage.pass(later)
  const stamp = (stage.now - later) * stampsPerMs
  const spread = { author: 'm2', counter: 77, stamp, body: { generation: 1, spec: spec({ id }) } }
  stage.records.set(`job/${id}/spec`, spread as never)
  stage.refresh([`job/${id}/spec`])
  stage.pass(stage.config.placementSettleMs - 1)
  assert.equal(stage.takeAsked(), [])
  const version = stage.inventory.job(id)!.version
  const of = (slot: number): string => `${id}.${slot}.aaaaaaaa`
  for (const slot of [0, 1, 2])
    stage.place('m2', { job: id, slot, version, allocation: of(slot), failures: 0 }, healthy)
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [], 'nothing was missing')
})

steward('a batch slot whose work is done is never run again', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 2, type: 'batch' }))
  const all = stage.acceptAll()
  stage.change(all[0]!.request.allocation, { state: 'complete', healthy: false })
  stage.change(all[1]!.request.allocation, { state: 'failed', healthy: false })
  assert.equal(stage.takeAsked(), [], 'the failed one backs off')
  stage.pass(1000)
  const [again] = stage.takeAsked()
  assert.equal([again!.request.slot, again!.request.failures], [all[1]!.request.slot, 1])
  stage.accept(again!, healthy)
  stage.change(again!.request.allocation, { state: 'complete' })
  stage.setState('m2', 'down')
  stage.pass(600_000)
  assert.equal(stage.takeAsked(), [])
})

steward('scaled up, down to nothing, and deleted', () => {
  const stage = Stage.of(2)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 1 }))
  assert.is(stage.acceptAll().length, 1)
  stage.put(`job/${id}/count`, { count: 4 })
  assert.equal(
    stage.acceptAll().map(({ request }) => request.slot),
    [1, 2, 3],
  )
  stage.put(`job/${id}/count`, { count: 0 })
  for (const { body } of [...stage.inventory.allocationsOf(id)])
    stage.change(body.id, { state: 'complete' })
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [])
  stage.put(`job/${id}/count`, { count: 1 })
  assert.is(stage.takeAsked().length, 1)
  stage.put(`job/${id}/spec`, null)
  stage.pass(60_000)
  assert.equal(stage.takeAsked(), [])
  assert.is(stage.steward.evaluator.why(id, stage.now), undefined)
})

steward('never more requests under way than the limit, and all are served in the end', () => {
  const stage = Stage.of(1, {
    node: { capacity: { cpu: 1_000_000, memory: 1_000_000, disk: 0, gpu: 0 } },
  })
  stage.putJob(spec({ count: 1000, tasks: [task({ resources: { cpu: 10, memory: 10 } })] }))
  const first = stage.takeAsked()
  assert.is(first.length, limits.pendingPlacementsAtFirst)
  const slots = first.map(({ request }) => request.slot)
  for (const each of first) stage.accept(each, healthy)
  for (let i = 0; i < 100 && slots.length < 1000; i++) {
    stage.pass(100)
    slots.push(...stage.acceptAll().map(({ request }) => request.slot))
  }
  assert.equal(
    slots.sort((a, b) => a - b),
    Array.from({ length: 1000 }, (_, slot) => slot),
  )
})

steward('stewards that compete for the same node: each slot is placed once, in few rounds', () => {
  const jobs = 200
  const first = Stage.of(20)
  const all = [first]
  for (let i = 2; i <= 20; i++) all.push(new Stage({ self: `m${i}`, seed: i, like: first }))
  for (const stage of all) stage.pass(first.config.placementSettleMs)
  for (const stage of all) stage.now = first.now = Math.max(first.now, stage.now)
  const need = { cpu: 90, memory: 90, disk: 0, gpu: 0 }
  const keys: string[] = []
  for (let i = 0; i < jobs; i++) {
    const body = {
      generation: 1,
      spec: spec({ id: `job-${i}`, count: 1, tasks: [task({ resources: need })] }),
    }
    const key = `job/job-${i}/spec`
    const stamp = first.now * stampsPerMs
    first.records.set(key, { author: 'm9', counter: i + 1000, stamp, body } as never)
    keys.push(key)
  }
  for (const stage of all) stage.refresh(keys)
  const taken = new Map<string, number>()
  const placed = new Map<string, number>()
  let asks = 0
  let rounds = 0
  for (let round = 0; round < 100 && placed.size < jobs; round++) {
    const asked = all.flatMap((stage) => stage.takeAsked().map((each) => ({ stage, ...each })))
    asks += asked.length
    rounds += 1
    for (const { stage, to, request } of asked) {
      const used = taken.get(to) ?? 0
      if (used + need.cpu > 1000) {
        stage.setAvailability(to, { cpu: 1000 - used, memory: 1000 - used })
        stage.decline({ to, request })
      } else {
        taken.set(to, used + need.cpu)
        placed.set(request.job, (placed.get(request.job) ?? 0) + 1)
        stage.accept({ to, request }, healthy)
      }
    }
    const spread = [...first.records.keys()].filter((name) => name.startsWith('alloc/'))
    for (const stage of all) {
      stage.pass(20)
      stage.refresh(spread)
    }
  }
  assert.is(placed.size, jobs)
  assert.ok(
    [...placed.values()].every((times) => times === 1),
    'none is placed twice',
  )
  assert.ok(asks <= 4 * jobs, `${asks} asks for ${jobs} jobs`)
  assert.ok(rounds <= 15, `${rounds} rounds`)
})

steward.run()
