import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check, job, now, placed, plan } from './reconcile-table.ts'

const rules = suite('reconcile')

rules('a slot of a service', () => {
  check([
    ['nothing there', {}, [], 'place 0'],
    ['scaled to zero', { count: 0 }, [], ''],
    ['scaled to zero, one still runs', { count: 0 }, ['0@a running+'], ''],
    [
      'a slot past the count is not ours to stop',
      {},
      ['0@a running+', '1@b running+'],
      'keep 0 on a',
    ],
    ['asked for', {}, [], 'wait 0 asked', { asked: [0] }],
    ['it runs', {}, ['0@a running+'], 'keep 0 on a'],
    ['it starts', {}, ['0@a pending'], 'keep 0 on a'],
    ['it stops', {}, ['0@a stopping'], 'wait 0 stopping'],
    ['it stops, and its member is away', {}, ['0@away stopping'], 'wait 0 stopping 5000'],
    ['it was asked to stop', {}, ['0@a running+'], 'wait 0 stopping', { stopping: ['web.0.a'] }],
    ['it was stopped by hand', {}, ['0@a complete'], 'place 0'],
    ['its member is suspect', {}, ['0@shaky running+'], 'wait 0 suspect'],
    ['its member is away', {}, ['0@away running+'], 'wait 0 away 5000'],
    ['its member is lost', {}, ['0@dead running+'], 'place 0'],
    ['lost while it stopped', {}, ['0@dead stopping'], 'place 0'],
    ['lost, after failures', {}, ['0@dead running failures=3'], 'place 0 after 3'],
    ['lost, and placed again', {}, ['0@dead running+', '0@b pending'], 'keep 0 on b'],
    ['two, both live: no third', {}, ['0@a pending', '0@b running+'], 'keep 0 on a'],
    ['two, and neither is healthy', {}, ['0@a running', '0@b pending'], 'stop 0 on b, keep 0 on a'],
    ['one suspect, one here', {}, ['0@shaky running+', '0@b running+'], 'keep 0 on b'],
    ['the healthy winner ousts', {}, ['0@a running+', '0@b running+'], 'stop 0 on b, keep 0 on a'],
    ['each slot by itself', { count: 3 }, ['1@a running+'], 'place 0, place 2, keep 1 on a'],
  ])
})

rules('failures and back-off', () => {
  check([
    ['1 s after the first', {}, ['0@a failed ended=200'], 'wait 0 backing-off 800'],
    ['and then', {}, ['0@a failed ended=1000'], 'place 0 after 1'],
    ['doubled', {}, ['0@a failed ended=1000 failures=2'], 'wait 0 backing-off 3000'],
    ['up to delayMax', {}, ['0@a failed ended=1000 failures=900'], 'wait 0 backing-off 59000'],
    [
      'one that ran long starts anew',
      {},
      ['0@a failed failures=9 ran=300000'],
      'wait 0 backing-off 1000',
    ],
    ['an old version is no reason', {}, ['0@a failed old'], 'place 0'],
    ['the latest counts', {}, ['0@a failed failures=8', '0@b complete id=z'], 'place 0'],
  ])
})

rules('a partial proof waits for a moment, and only for healthy instances', () => {
  const planOf = (...written: string[]) => plan(job({ count: 2 }), written)
  const { proof, wakeAt } = planOf('0@a running+ ended=500', '1@b running+ unproven')
  assert.equal([proof, wakeAt], [undefined, now + 1500])
  assert.is(planOf('0@a running+ ended=2000', '1@b running+ unproven').proof, 'partial')
  assert.is(planOf('0@a running+', '1@b running').proof, 'partial')
  assert.is(planOf('0@a running+').proof, 'partial')
  assert.is(planOf('0@a running+', '1@b running+').proof, 'full')
})

rules('a batch', () => {
  const batch = { type: 'batch' }
  check([
    ['runs', batch, ['0@a running+'], 'keep 0 on a'],
    ['is done', batch, ['0@a complete'], 'complete 0'],
    ['is done, wherever', batch, ['0@dead complete'], 'complete 0'],
    ['is done, though another still runs', batch, ['0@a complete', '0@b running'], 'complete 0'],
    ['was done by an old version', batch, ['0@a complete old'], 'place 0'],
    ['has failed', batch, ['0@a failed ended=1000'], 'place 0 after 1'],
    ['each slot', { ...batch, count: 2 }, ['0@a complete'], 'place 1, complete 0'],
    [
      'stops before it starts anew',
      batch,
      ['0@a running+ old'],
      'stop and replace 0 on a (update)',
    ],
  ])
})

rules('a batch that may not be begun again', () => {
  const once = { type: 'batch', restart: { attempts: 0 } }
  check([
    ['has failed', once, ['0@a failed ended=9000'], 'failed 0'],
    ['its node is lost', once, ['0@dead running+'], 'failed 0'],
    ['its node is away', once, ['0@away running+'], 'wait 0 away 5000'],
    ['its node drains', once, ['0@drained1 running+'], 'wait 0 draining'],
    ['an earlier version does not count', once, ['0@a failed old'], 'place 0'],
    ['one repeat is left', { ...once, restart: { attempts: 1 } }, ['0@dead running+'], 'place 0'],
  ])
})

rules('a batch of which only some slots run at the same time', () => {
  const two = { type: 'batch', count: 4, batch: { parallelism: 2 } }
  const queued = 'wait 2 queued, wait 3 queued'
  check([
    ['the first ones begin', two, [], `place 0, place 1, ${queued}`],
    ['those asked for count', two, [], `place 1, wait 0 asked, ${queued}`, { asked: [0] }],
    [
      'the end of one is the turn of the next',
      two,
      ['0@a running+', '1@b complete'],
      'place 2, keep 0 on a, wait 3 queued, complete 1',
    ],
    [
      'one that is suspect may still run',
      two,
      ['0@a running+', '1@shaky running+'],
      'keep 0 on a, wait 1 suspect, wait 2 queued, wait 3 queued',
    ],
    [
      'one that backs off does not keep the next',
      two,
      ['0@a failed', '1@b running+'],
      'place 2, keep 1 on b, wait 0 backing-off 1000, wait 3 queued',
    ],
    [
      'a drain does not wait for those that are queued',
      two,
      ['0@drained1 running+', '1@b running+'],
      `stop and replace 0 on drained1 (drain), keep 1 on b, ${queued}`,
    ],
    [
      'none is stopped when fewer may run',
      { ...two, batch: { parallelism: 1 } },
      ['0@a running+', '1@b running+'],
      `keep 0 on a, keep 1 on b, ${queued}`,
    ],
  ])
})

rules('a batch that has ended early begins nothing', () => {
  const three = { type: 'batch', count: 3 }
  const end = { state: 'cancelled', reason: 'the job was cancelled' } as const
  const slots = ['0@a complete', '1@drained1 running+']
  check([
    ['only what is there counts', three, slots, 'wait 1 over, wait 2 over, complete 0', { end }],
  ])
})

rules('a drain', () => {
  const drained = ['0@drained1 running+', '1@drained2 running+', '2@c running+']
  const three = { count: 3 }
  check([
    ['one at a time', three, drained, 'replace 0 on drained1 (drain), keep 2 on c'],
    [
      'all at once where the agent is about to end',
      three,
      ['0@leaving1 running+', '1@leaving1 running+', '2@c running+'],
      'replace 0 on leaving1 (leave), replace 1 on leaving1 (leave), keep 2 on c',
    ],
    [
      'which does not wait until they have proved themselves',
      three,
      ['0@leaving1 running+', '0@d running+ unproven', '1@b running+', '2@c running+'],
      'stop 0 on leaving1, keep 0 on d, keep 1 on b, keep 2 on c',
    ],
    ['beside it', three, [...drained, '0@d running'], 'keep 0 on d, keep 2 on c'],
    [
      'then without it',
      three,
      [...drained, '0@d running+'],
      'replace 1 on drained2 (drain), stop 0 on drained1, keep 0 on d, keep 2 on c',
    ],
    [
      'goes on though a slot fails',
      three,
      ['0@drained1 running+', '1@x failed', '2@c running+'],
      'replace 0 on drained1 (drain), keep 2 on c, wait 1 backing-off 1000',
    ],
    [
      'and though one never gets well',
      three,
      ['0@drained1 running+', '1@b running age=900000', '2@c running+'],
      'replace 0 on drained1 (drain), keep 1 on b, keep 2 on c',
    ],
    [
      'a batch is moved, if it may be repeated',
      { type: 'batch' },
      ['0@drained1 running+'],
      'stop and replace 0 on drained1 (drain)',
    ],
    [
      'of those that are here the winner counts, though a suspect one ranks before it',
      { update: { order: 'stop-first' } },
      ['0@a pending old', '0@shaky pending', '0@drained1 pending'],
      'stop and replace 0 on drained1 (drain)',
    ],
  ])
  assert.is(plan(job(three), drained).replace[0]?.stopsOld, 'when-replaced')
})

const member = fc.constantFrom('a', 'b', 'c', 'shaky', 'away', 'dead', 'drained1')
const line = fc
  .tuple(
    fc.nat({ max: 5 }),
    member,
    fc.constantFrom('pending', 'starting', 'running', 'running+', 'stopping', 'complete', 'failed'),
    fc.constantFrom('', ' old'),
    fc.constantFrom('', ' ended=100', ' ended=100000'),
    fc.nat({ max: 9 }),
  )
  .map(([slot, on, state, old, ended, id]) => `${slot}@${on} ${state}${old}${ended} id=${id}${on}`)
/** A member has one record for each allocation, so no two lines have the same slot and id. */
const lines = fc.uniqueArray(line, { maxLength: 12, selector: (each) => placed(each, 0).body.id })
const jobs = fc
  .record({
    count: fc.nat({ max: 5 }),
    type: fc.constantFrom('service', 'batch'),
    update: fc.record({
      parallel: fc.integer({ min: 1, max: 3 }),
      order: fc.constantFrom('start-first', 'stop-first'),
    }),
  })
  .map(job)

rules('what was done is not done again', async () => {
  await fc.assert(
    fc.property(jobs, lines, (of, written) => {
      const first = plan(of, written)
      const moved = first.replace.filter(({ stopsOld }) => stopsOld === 'first')
      const beside = first.replace.filter(({ stopsOld }) => stopsOld !== 'first')
      const asked = [...first.place, ...beside].map(({ slot }) => slot)
      const stopped = [...first.stop.map((each) => each.placed), ...moved.map(({ old }) => old)]
      const stopping = stopped.map(({ body }) => body.id)
      const second = plan(of, written, { asked, stopping })
      const again = second.stop.filter(({ placed: each }) => stopping.includes(each.body.id))
      assert.equal([second.place, again], [[], []])
      assert.equal(second.replace, [], 'the budget was used up')
    }),
    { numRuns: 2000 },
  )
})

rules(
  'never more placements than slots, none beside a live one, each slot in one bucket',
  async () => {
    await fc.assert(
      fc.property(jobs, lines, (of, written) => {
        const found = plan(of, written)
        const placedSlots = found.place.map(({ slot }) => slot)
        assert.is(new Set(placedSlots).size, placedSlots.length)
        assert.ok(
          [...placedSlots, ...found.replace.map(({ slot }) => slot)].every(
            (slot) => slot < of.count,
          ),
        )
        const live = written
          .map(placed)
          .filter((each) => ['pending', 'starting', 'running'].includes(each.body.state))
          .filter((each) => each.member !== 'dead')
        for (const each of live)
          assert.not(placedSlots.includes(each.body.slot), 'a live one is there')
        const buckets = [
          ...placedSlots,
          ...found.replace.map(({ slot }) => slot),
          ...found.keep.map(({ body }) => body.slot),
          ...found.wait.map(({ slot }) => slot),
          ...found.complete,
        ]
        assert.is(new Set(buckets).size, buckets.length)
        assert.ok(found.replace.length <= of.spec.update.parallel)
      }),
      { numRuns: 2000 },
    )
  },
)

// The loser's host may have judged by a record that has changed since, such as a drain of the winner's node.
rules('duplicates are judged again when the record of the winner counts as confirmed', () => {
  const duplicates = ['0@a running+', '0@b running+']
  const { stop, wakeAt } = plan(job(), duplicates, { unconfirmedUntil: now + 7000 })
  assert.equal([stop, wakeAt], [[], now + 7000])
  assert.is(plan(job(), duplicates).stop.length, 1)
})

rules.run()
