/** Which losses of nodes count as one outage. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stampAt } from '../../../protocol/base/id.ts'
import { wavesOf } from '../../../protocol/placement/quarantine/losses.ts'

const test = suite('placement/loss-waves')

function lossOf(slot, began, noticedAt, evidence) {
  const lost = { member: 'n1', slot, allocation: `web.${slot}` }
  return { ...lost, began: stampAt(began), noticedAt, lostBy: noticedAt, evidence }
}

test('a node that fails twice with the same instances makes two waves, in any order', () => {
  // A node whose clock is behind stamps its reboot with the last time in its journal.
  const first = ['a', 'b'].map((slot) => lossOf(slot, 1000, 1010, 'confirmed'))
  const second = ['a', 'b'].map((slot) => lossOf(slot, 1010, 50_000, 'down'))
  for (const later of [second, second.toReversed()])
    assert.is(wavesOf([...first, ...later], (time) => time).length, 2)
})

test('a node that is down has failed once, whenever the records of its instances arrive', () => {
  const losses = [lossOf('a', 1000, 46_000, 'down'), lossOf('b', 7000, 49_000, 'down')]
  assert.equal(
    wavesOf(losses, (time) => time),
    [[losses[0]]],
  )
})

test.run()
