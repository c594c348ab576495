import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampsPerMs } from '../../../../protocol/base/id.ts'
import type { Job } from '../../../../protocol/placement/job/job.ts'
import {
  givesWay,
  type MemberRecords,
  winnerOf,
} from '../../../../protocol/placement/state/duplicate.ts'
import type { Placed } from '../../../../protocol/placement/state/placed.ts'
import type { AllocationBody } from '../../../../protocol/records/allocation.ts'
import { reasonFields } from '../../../../protocol/records/cause.ts'
import { node, spec } from '../../worlds/machine.ts'
import { startMs } from '../../worlds/placement-context.ts'

const duplicates = suite('two live allocations of one slot')

const capacity = { cpu: 1000, memory: 1000, disk: 0, gpu: 0 }
const records: MemberRecords = {
  node: () => node({ capacity }),
  isDraining: (member) => member === 'drained',
  volumes: { rankOf: () => 0, wishFor: () => undefined, areMoving: () => false },
  mesh: { hasLostBlock: () => false },
  networking: { isOutdated: () => false },
  written: { instance: () => undefined },
  committed: (member) => ({
    ...capacity,
    cpu: member === 'full' ? 1000 : 0,
    memory: member === 'full' ? 1000 : 0,
  }),
}

type OnHeal = 'keep-original' | 'keep-replacement' | 'longest-running' | 'best-score'

function job(onHeal: OnHeal) {
  return { id: 'web', spec: spec({ onHeal }), specHash: 'e', born: 0 }
}

function placed(member: string, change: Partial<AllocationBody> = {}): Placed {
  const body: AllocationBody = {
    id: `web.0.${member}`,
    job: 'web',
    slot: 0,
    version: '2-b',
    specHash: 'e',
    state: 'running',
    healthy: true,
    resources: capacity,
    ports: {},
    tasks: [],
    createdStamp: startMs * stampsPerMs,
    runningSince: startMs,
    reason: null,
    failures: 0,
    ...change,
  }
  return { member, stamp: body.createdStamp, body }
}

const early = { createdStamp: 1, runningSince: 5 }
const late = { createdStamp: 2, runningSince: 4 }

duplicates('who stays', () => {
  const table: [string, OnHeal, Placed, Placed][] = [
    ['the original', 'keep-original', placed('a', early), placed('b', late)],
    ['the replacement', 'keep-replacement', placed('b', late), placed('a', early)],
    ['the longest running', 'longest-running', placed('b', late), placed('a', early)],
    [
      'any that runs',
      'longest-running',
      placed('a', late),
      placed('b', { ...early, runningSince: null }),
    ],
    ['the fuller node', 'best-score', placed('full', late), placed('b', early)],
    [
      'the current version',
      'keep-original',
      placed('b', late),
      placed('a', { ...early, specHash: 'was' }),
    ],
    [
      'an equivalent version is current',
      'keep-original',
      placed('a', { ...early, version: '1-a' }),
      placed('b', late),
    ],
    ['not on a draining node', 'keep-original', placed('b', late), placed('drained', early)],
  ]
  for (const [rule, onHeal, winner, loser] of table) {
    assert.is(winnerOf(job(onHeal), [winner, loser], records), winner, rule)
    assert.is(
      winnerOf(job(onHeal), [loser, winner], records),
      winner,
      `${rule}, in the other order`,
    )
  }
})

duplicates('none of none, the one of one', () => {
  assert.is(winnerOf(job('keep-original'), [], records), undefined)
  const only = placed('a')
  assert.is(winnerOf(job('keep-original'), [only], records), only)
})

duplicates('everyone finds the same winner, in whatever order it learned of them', async () => {
  const member = fc.constantFrom('a', 'b', 'c', 'full', 'drained')
  const body = fc.record({
    version: fc.constantFrom('2-b', '1-a'),
    specHash: fc.constantFrom('e', 'was'),
    createdStamp: fc.nat({ max: 2 }),
    runningSince: fc.option(fc.nat({ max: 2 })),
  })
  const live = fc
    .array(fc.tuple(member, body), { minLength: 1, maxLength: 6 })
    .map((all) => all.map(([on, change], i) => placed(on, { ...change, id: `web.0.${i}` })))
  const onHeal = fc.constantFrom<OnHeal>(
    'keep-original',
    'keep-replacement',
    'longest-running',
    'best-score',
  )
  await fc.assert(
    fc.property(
      live,
      onHeal,
      fc.iterator(fc.nat(), { minLength: Infinity }),
      (all, policy, draws) => {
        const winner = winnerOf(job(policy), all, records)
        const order = new Map(all.map((each) => [each, draws.next().value as number]))
        const shuffled = [...all].sort((x, y) => order.get(x)! - order.get(y)!)
        assert.is(winnerOf(job(policy), shuffled, records), winner)
        const losers = shuffled.filter((each) => each !== winner)
        const pairs = losers.map((each) => winnerOf(job(policy), [each, winner!], records))
        assert.ok(
          pairs.every((each) => each === winner),
          'it beats each of the others alone',
        )
      },
    ),
  )
})

duplicates('one that waits for a lease gives way, also if its job is no longer strict', () => {
  const plain = job('keep-original') as Job
  const waiting = { state: 'pending', healthy: false, isStrict: true, ...late } as const
  const begun = placed('a', { ...early, specHash: 'was', healthy: false, isStrict: true })
  for (const specHash of ['e', 'older']) {
    const pending = placed('b', { ...waiting, specHash })
    assert.ok(givesWay(plain, pending, begun, false), specHash)
  }
  assert.is(winnerOf(plain, [placed('b', waiting), begun], records), begun)
})

duplicates('a new version that has lost its lease gives way to the old one that has it', () => {
  const strict = { ...job('keep-original'), spec: spec({ singleton: true }) } as Job
  const reason = { code: 'lease-unavailable', message: 'b may still run it' } as const
  const stalled = placed('a', { ...early, healthy: false, isStrict: true, ...reasonFields(reason) })
  const holder = placed('b', { ...late, specHash: 'was', isStrict: true })
  assert.is(winnerOf(strict, [stalled, holder], records), holder)
  assert.ok(givesWay(strict, stalled, holder, false))
  const starting = placed('b', { ...holder.body, healthy: false })
  assert.is(winnerOf(strict, [stalled, starting], records), stalled)
})

duplicates('of two revived instances the first wins, also beside one of another version', () => {
  const live = [
    placed('a', { createdStamp: 1, revivedStamp: 9 }),
    placed('b', { createdStamp: 3, revivedStamp: 5 }),
  ]
  for (const others of [[], [placed('c', { createdStamp: 2, specHash: 'old' })]])
    assert.is(winnerOf(job('keep-original'), [...live, ...others], records).member, 'b')
})

duplicates.run()
