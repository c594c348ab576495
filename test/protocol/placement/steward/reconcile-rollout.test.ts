import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check, inWords, job, now, plan } from './reconcile-table.ts'

const rules = suite('the roll-outs of the reconciler')

rules('a roll-out', () => {
  const three = { count: 3 }
  const allOld = ['0@a running+ old', '1@b running+ old', '2@c running+ old']
  const two = { count: 3, update: { parallel: 2 } }
  const stopFirst = { count: 3, update: { order: 'stop-first' } }
  const twoStopFirst = { count: 3, update: { parallel: 2, order: 'stop-first' } }
  const allFirst = { count: 3, update: { parallel: 3, order: 'stop-all-first' } }
  const halfGone = ['1@b stopping old']
  const [, second = '', third = ''] = allOld
  check([
    ['one at a time', three, allOld, 'replace 0 on a (update)'],
    ['two at a time', two, allOld, 'replace 0 on a (update), replace 1 on b (update)'],
    ['one is asked for', three, allOld, 'wait 0 asked', { asked: [0] }],
    [
      'one is asked for, two may',
      two,
      allOld,
      'replace 1 on b (update), wait 0 asked',
      { asked: [0] },
    ],
    ['the new one starts', three, [...allOld, '0@d starting'], 'keep 0 on d'],
    [
      'the new one is healthy, for a moment',
      three,
      [...allOld, '0@d running+ unproven'],
      'keep 0 on d',
    ],
    [
      'the new one is healthy',
      three,
      [...allOld, '0@d running+'],
      'replace 1 on b (update), stop 0 on a, keep 0 on d',
    ],
    [
      'the new one is given up, and has not ended: nothing else is tried',
      three,
      [...allOld, '0@d stopping'],
      'wait 0 stopping',
    ],
    [
      'the old one of another slot still stops',
      twoStopFirst,
      halfGone,
      'place 0, place 2, wait 1 stopping',
    ],
    [
      'all old ones stop first',
      allFirst,
      halfGone,
      'wait 0 stopping, wait 1 stopping, wait 2 stopping',
    ],
    ['all old ones have stopped', allFirst, [], 'place 0, place 1, place 2'],
    ['stop first', stopFirst, allOld, 'stop and replace 0 on a (update)'],
    [
      'stop first, two',
      twoStopFirst,
      allOld,
      'stop and replace 0 on a (update), stop and replace 1 on b (update)',
    ],
    ['one stops', stopFirst, ['0@a stopping old', second, third], 'wait 0 stopping'],
    ['its place is free', stopFirst, ['0@a complete old', second, third], 'place 0'],
    [
      'the sick first',
      three,
      ['0@a running+ old', '1@b running old', third],
      'replace 1 on b (update)',
    ],
    [
      'one that was lost counts for stop-first',
      stopFirst,
      ['0@dead running+ old', second, third],
      'place 0',
    ],
    [
      'one that fits nowhere does not: the new version may be what makes room',
      stopFirst,
      ['0@dead running+ old', second, third],
      'place 0, stop and replace 1 on b (update)',
      { isWaiting: true },
    ],
    [
      'one that a drain has stopped counts, also if it fits nowhere',
      stopFirst,
      ['0@drained complete why=drain', '1@drained running+', '2@c running+'],
      'place 0, keep 2 on c',
      { isWaiting: true },
    ],
    [
      'and so does one that the roll-out has stopped',
      { count: 3, update: { parallel: 2, order: 'stop-first', minHealthy: 2 } },
      ['0@a complete old why=update', second, third],
      'place 0',
      { isWaiting: true },
    ],
    [
      'also if a younger duplicate of its instance had ended before',
      { count: 3, update: { parallel: 2, order: 'stop-first', minHealthy: 2 } },
      ['0@a complete old why=update', '0@d complete old ended=5000', second, third],
      'place 0',
      { isWaiting: true },
    ],
    [
      'or if that duplicate took longer to stop',
      { count: 3, update: { parallel: 2, order: 'stop-first', minHealthy: 2 } },
      ['0@a complete old why=update ended=5000', '0@d complete old lostTo=a', second, third],
      'place 0',
      { isWaiting: true },
    ],
    [
      'the same holds for a drain',
      stopFirst,
      [
        '0@drained complete why=drain',
        '0@d failed ended=9000',
        '1@drained running+',
        '2@c running+',
      ],
      'place 0 after 1, keep 2 on c',
      { isWaiting: true },
    ],
    [
      'a slot that has made way gets the new version, whatever has ended there before',
      { ...stopFirst, wasProven: true },
      ['0@a complete old why=update', '0@d complete old ended=5000', second, third],
      'place 0',
    ],
    [
      'one that is down counts for stop-first',
      stopFirst,
      ['0@shaky running+ old', second, third],
      'wait 0 suspect',
    ],
    [
      'and not for start-first',
      three,
      ['0@shaky running+ old', second, third],
      'replace 1 on b (update), wait 0 suspect',
    ],
  ])
})

rules('a roll-out that fails', () => {
  const two = { count: 3, update: { parallel: 2 } }
  const rest = ['1@b running+ old', '2@c running+ old']
  const failed = ['0@a running+ old', '0@d failed ended=200', ...rest]
  const later = ['0@a running+ old', '0@d failed ended=1000', ...rest]
  check([
    ['waits, and touches nothing else', two, failed, 'wait 0 backing-off 800'],
    ['tries that slot alone', two, later, 'replace 0 on a (update)'],
  ])
  assert.match(plan(job(two), failed).explain?.message ?? '', /instance 0 failed/)
  assert.is(plan(job(two), failed).wakeAt, now + 800)
  assert.is(plan(job(two), rest).explain, undefined)
})

rules('only what no longer meets the constraints moves, as in a drain', () => {
  const notA = { constraints: [{ attribute: 'node.name', operator: '!=', value: 'a' }] }
  const two = { ...notA, count: 2 }
  const batch = { ...notA, type: 'batch', count: 1, restart: { attempts: 0 } }
  check([
    [
      'the others stay',
      two,
      ['0@a running+', '1@b running+'],
      'replace 0 on a (constraints), keep 1 on b',
    ],
    [
      'the old one is kept until the new one has proved itself',
      two,
      ['0@a running+', '0@c running+ unproven', '1@b running+'],
      'keep 0 on c, keep 1 on b',
    ],
    [
      'and stops then',
      two,
      ['0@a running+', '0@c running+', '1@b running+'],
      'stop 0 on a, keep 0 on c, keep 1 on b',
    ],
    ['a batch that may not be repeated stays', batch, ['0@a running+'], 'wait 0 draining'],
    [
      'a rule about the other slots moves nothing that runs',
      { count: 2, constraints: [{ attribute: 'zone', operator: 'unique' }] },
      ['0@a running+', '1@b running+'],
      'keep 0 on a, keep 1 on b',
    ],
  ])
})

rules('a slot that is lost while a new version has not proved itself', () => {
  const was = { wasProven: true, count: 2 }
  const stopFirst = { ...was, update: { order: 'stop-first' } }
  const other = '1@b running+ old age=900000'
  check([
    [
      'gets the old one back',
      was,
      ['0@dead running+ old', other],
      'place 0 as it was, replace 1 on b (update)',
    ],
    [
      'beside a new one that serves nobody',
      was,
      ['0@dead running+ old', '0@a running', other],
      'place 0 as it was',
    ],
    [
      'not beside one that does',
      was,
      ['0@dead running+ old', '0@a running+ unproven', other],
      'keep 0 on a',
    ],
    [
      'nor with stop-first',
      stopFirst,
      ['0@dead running+ old', '0@a running', other],
      'keep 0 on a',
    ],
    [
      'nor where the old one made way for the new one',
      was,
      ['0@a complete old why=update', other],
      'place 0',
    ],
    [
      'after the new one has failed',
      stopFirst,
      ['0@a complete old why=update', '0@a failed id=x ended=9000', other],
      'place 0 as it was',
    ],
    [
      'the new one again, where the old one fails too',
      was,
      ['0@a failed id=x ended=9000', '0@a failed old ended=9000', other],
      'place 0 after 1',
    ],
    [
      'but in one slot at a time',
      { ...was, count: 3 },
      [
        '0@a failed id=x ended=9000',
        '0@a running+ old',
        '1@a failed old ended=9000',
        '2@b running+ old',
      ],
      'place 1 after 1 as it was, replace 0 on a (update)',
    ],
    [
      'a job that never proved itself has no other',
      { count: 1 },
      ['0@dead running+ old'],
      'place 0',
    ],
  ])
})

rules('a version is not successful before each slot of its roll-out has run it', () => {
  const of = job({ wasProven: true, count: 2, update: { order: 'stop-first' } })
  const emptied = '1@b complete old why=update'
  const lost = '1@dead running+ old'
  const table: [rule: string, second: string[], isWaiting: boolean, proof?: 'full'][] = [
    ['the roll-out has emptied the slot', [emptied], false],
    ['and then it fits nowhere', [emptied], true],
    ['its trial was lost', [emptied, '1@dead running unproven'], false],
    ['its old instance was lost', [lost], false],
    ['a lost slot that fits nowhere holds nothing up', [lost], true, 'full'],
    ['nor does one that has never had room', [], true, 'full'],
    ['it has proved itself there', [emptied, '1@b running+ id=x'], false, 'full'],
  ]
  for (const [rule, second, isWaiting, proof] of table)
    assert.is(plan(of, ['0@a running+', ...second], { isWaiting }).proof, proof, rule)
})

rules('the successor of a healthy canary on a draining node is not stopped', () => {
  const written = ['0@drained1 running+ old', '0@drained1 running+ id=canary', '0@b starting']
  const { stop } = plan(job({ wasProven: true, update: { canary: 1 } }), written)
  assert.equal(
    stop.map(({ placed }) => placed.body.id),
    ['web.0.drained1'],
  )
})

rules('a slot gets at most four allocations in a second', () => {
  const ended = (count: number, age: number) =>
    Array.from({ length: count }, (_, i) => `0@a complete id=${i} age=${age}`)
  check([
    ['three', {}, ended(3, 100), 'place 0'],
    ['four', {}, ended(4, 100), 'wait 0 churn 900'],
    ['a second later', {}, ended(4, 1000), 'place 0'],
    ['by a clock that is far ahead', {}, ended(4, -60_000), 'place 0'],
  ])
})

rules('a drain while the new version fails moves what is there', () => {
  const written = ['0@a running+ old', '0@b failed', '1@drained1 running+ old', '2@c running+ old']
  assert.is(
    inWords(plan(job({ wasProven: true, count: 3 }), written)),
    'replace 1 on drained1 (drain, as it was), wait 0 backing-off 1000',
  )
})

rules(
  'a new version that is not up on a draining node is stopped, and not placed elsewhere',
  () => {
    const written = ['0@drained1 running+ old', '0@drained1 running']
    assert.is(
      inWords(plan(job({ wasProven: true, count: 1 }), written)),
      'stop 0 on drained1, wait 0 stopping',
    )
  },
)

rules('a job that keeps trying gives a lost slot no earlier version', () => {
  const trying = { wasProven: true, count: 1, update: { keepsTrying: true } }
  assert.is(inWords(plan(job(trying), ['0@dead running+ old'])), 'place 0')
})

rules(
  'a job that keeps trying stops an old instance for a second try, if it can spare that',
  () => {
    const written = ['0@a running+ old', '0@d failed ended=1000', '1@b running+']
    const planned = (keepsTrying: boolean) =>
      inWords(plan(job({ count: 2, update: { order: 'stop-first', keepsTrying } }), written))
    assert.match(planned(true), 'replace 0 on a')
    assert.not.match(planned(false), 'replace')
  },
)

rules.run()
