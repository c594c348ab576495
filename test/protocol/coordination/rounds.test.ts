import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Rounds } from '../../../protocol/coordination/rounds.ts'

/** Completes a round that has begun at 0. `offer` adds writes, and returns how many have started. */
function afterRoundOf(size) {
  const rounds = new Rounds(() => {})
  let started = 0
  const offer = (count, now) => {
    const before = started
    for (let i = 0; i < count; i++) rounds.add({})
    rounds.onDeadline(now)
    rounds.startNext(now, () => ++started)
    return started - before
  }
  assert.is(offer(size, 0), size)
  for (let id = 1; id <= size; id++) rounds.remove(id)
  return { rounds, offer }
}

test('after a small round the next write starts at once', () => {
  assert.is(afterRoundOf(3).offer(1, 10), 1)
})

test('after a large round the next one waits for its clients', () => {
  const { offer } = afterRoundOf(20)
  assert.equal([offer(1, 10), offer(19, 15), offer(1, 16)], [0, 0, 21])
})

test('the wait ends after twice the duration of the last round', () => {
  const { rounds, offer } = afterRoundOf(20)
  assert.is(offer(1, 10), 0)
  assert.is(rounds.deadline, 30)
  assert.is(offer(0, 30), 1)
})

test('a write after a pause does not wait', () => {
  assert.is(afterRoundOf(20).offer(1, 3_600_000), 1)
})

test.run()
