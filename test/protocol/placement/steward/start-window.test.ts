/** All stewards together place no faster than every node can apply the records. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { limits } from '../../../../protocol/base/limits.ts'
import { StartWindow } from '../../../../protocol/placement/steward/start-window.ts'
import { spec, task } from '../../worlds/machine.ts'
import { healthy, jobOf, Stage } from '../../worlds/stage.ts'

const pacing = suite('placement/start-window')
const perSecond = limits.startWindow / 2
const wide = { node: { capacity: { cpu: 100_000, memory: 100_000, disk: 0, gpu: 0 } } }
const small = [task({ resources: { cpu: 10, memory: 10 } })]

interface Busy {
  readonly stewards: number
  readonly answerMs?: number
  readonly forMs: number
}

/**
 * Some stewards among 500 begin within a second, and place all that they may. The others hear of a placement within
 * 1.5 s. Returns the times of all starts.
 */
function startsOf({ stewards, answerMs = 50, forMs }: Busy): number[] {
  const all = Array.from({ length: stewards }, () => ({ window: new StartWindow(), pending: 0 }))
  const due = new Map<number, (() => void)[]>()
  const at = (time: number, work: () => void) => {
    if (!due.has(time)) due.set(time, [])
    due.get(time)!.push(work)
  }
  const starts: number[] = []
  for (let now = 0; now < forMs; now += 50) {
    for (const work of due.get(now) ?? []) work()
    for (const by of all.slice(0, Math.ceil((stewards * (now + 50)) / 1000)))
      for (; by.pending < by.window.placesAt(500, now); by.pending++) {
        const answerAt = now + answerMs
        const heardAt = answerAt + 200 + 50 * (starts.length % 27)
        starts.push(now)
        at(answerAt, () => {
          by.pending -= 1
          by.window.note(true, answerAt)
        })
        at(heardAt, () => {
          for (const other of all) if (other !== by) other.window.note(false, heardAt)
        })
      }
  }
  return starts
}

/** Starts a second, once the parts have settled. */
function rateOf(stewards: number, answerMs?: number): number {
  return startsOf({ stewards, answerMs, forMs: 24_000 }).filter((at) => at >= 12_000).length / 12
}

pacing('one busy steward or many: together they keep the rate of the cluster', () => {
  for (const stewards of [1, 20, 200]) {
    const rate = rateOf(stewards)
    assert.ok(rate > 0.75 * perSecond && rate < 1.1 * perSecond, `${stewards} stewards: ${rate}`)
  }
})

pacing('stewards that begin together do not each take the whole window', () => {
  for (const stewards of [20, 100, 500]) {
    const burst = startsOf({ stewards, forMs: 4000 }).length - 4 * perSecond
    assert.ok(burst < 2 * limits.startWindow, `${stewards} stewards: ${burst}`)
  }
})

pacing('late answers slow placement down', () => {
  assert.ok(rateOf(20, 4000) < 0.6 * perSecond)
})

/** This steward knows of no other job, but each of the 100 nodes may have got one. */
function crowded(count = 200): { stage: Stage; id: string } {
  const stage = Stage.of(100, wide)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count, tasks: small }))
  return { stage, id }
}

pacing('a steward stops asking while the records of accepted slots are missing', () => {
  const { stage } = crowded()
  let accepted = 0
  for (const end = stage.now + 2000; stage.now < end; stage.pass(50))
    for (const asked of stage.takeAsked()) {
      stage.acceptWithoutRecord(asked)
      accepted += 1
    }
  assert.is(accepted, limits.startWindow / 100)
})

pacing('a steward that is busy alone soon has room for a large job', () => {
  const { stage, id } = crowded()
  for (const end = stage.now + 500; stage.now < end; stage.pass(10)) stage.acceptAll()
  assert.is(stage.standing(id).length, 200)
})

function placeForOthers(stage: Stage): void {
  const other = jobOf(stage, 'm2', 'other')
  for (let slot = 0; slot < 5000; slot++) {
    const wanted = { job: other, slot, version: '1', allocation: `${other}.${slot}.0`, failures: 0 }
    stage.place(`m${2 + (slot % 99)}`, wanted, healthy)
  }
}

pacing('beside other busy stewards it goes on by itself, at its part of the rate', () => {
  const { stage, id } = crowded()
  placeForOthers(stage)
  for (const end = stage.now + 500; stage.now < end; stage.pass(10)) stage.acceptAll()
  const atOnce = stage.standing(id).length
  assert.ok(atOnce < 100, `${atOnce} at once`)
  for (const end = stage.now + 20_000; stage.now < end; stage.pass(100)) stage.acceptAll()
  assert.is(stage.standing(id).length, 200)
})

pacing('a steward with many new slots soon gets more than an equal part', () => {
  const { stage, id } = crowded(500)
  placeForOthers(stage)
  for (const end = stage.now + 6500; stage.now < end; stage.pass(100)) stage.acceptAll()
  assert.is(stage.standing(id).length, 500)
})

pacing('the places are free after two periods, however small the window becomes', () => {
  const window = new StartWindow()
  let now = 0
  for (let placed = 0; placed < 3000; now += 50)
    for (let free = window.placesAt(500, now); free > 0; free--, placed++) window.note(true, now)
  // After a network partition, the records of the other side arrive at once.
  for (let i = 0; i < 50_000; i++) window.note(false, now)
  assert.ok(window.placesAt(500, now) <= 0)
  assert.ok(window.placesAt(500, now + 4000) > 0)
})

pacing('the instances of a failed node do not wait for other busy stewards', () => {
  const stage = Stage.of(300, wide)
  const id = jobOf(stage, 'm1')
  stage.putJob(spec({ id, count: 0, tasks: small }))
  const place = (job: string, slot: number, member: string) => {
    const version = stage.inventory.job(job)?.version ?? '1'
    const wanted = { job, slot, version, allocation: `${job}.${slot}.0`, failures: 0 }
    stage.place(member, wanted, healthy)
  }
  for (let slot = 0; slot < 30; slot++) place(id, slot, 'm2')
  stage.putJob(spec({ id, count: 30, tasks: small }))
  stage.takeAsked()
  const other = jobOf(stage, 'm3', 'other')
  for (let slot = 0; slot < 3000; slot++) place(other, slot, `m${3 + (slot % 200)}`)
  stage.setState('m2', 'down')
  assert.is(stage.acceptAll().length, 30)
})

pacing.run()
