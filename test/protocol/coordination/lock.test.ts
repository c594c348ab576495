/** One claim on a lock, whose arbiter answers late or not at all. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Arbiter } from '../../../protocol/coordination/arbiter.ts'
import { Bases, scopeOf } from '../../../protocol/coordination/base.ts'
import { Lock } from '../../../protocol/coordination/lock.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const locks = suite('protocol/coordination/lock')

/** Returns when the lock is acquired. Another claim holds it until `freeAt`. */
function acquiredAt({ freeAt, lagAt, isFrozenAt = (_now: number) => false }) {
  const agents = new Agents({})
  agents.start('a')
  const bases = new Bases(agents.core('a').parts.replica, () => 0)
  const scope = scopeOf('variable/x')
  const answers = []
  let now = 0
  const answer = (to, message) => to === 'a' && answers.push({ at: now + lagAt(now), message })
  const arbiter = new Arbiter(bases, answer, () => true)
  const post = (_to, message) => arbiter.onRequest('a', message, now)
  const lock = new Lock({ id: 1, scope, arbiters: ['b'], bases, post, isAlive: () => true })
  const other = { scope: scope.name, id: 1, sentAt: 0, base: [], records: [] }
  arbiter.onRequest('c', other, now)
  for (; now < 10_000; now += 10) {
    if (now === freeAt) arbiter.onRelease('c', other)
    if (isFrozenAt(now)) continue
    while (answers[0]?.at <= now) lock.onResponse('b', answers.shift().message)
    lock.onDeadline(now)
    if (lock.acquire(now)) return now
  }
}

locks('a grant counts however late it comes, if the claim was renewed meanwhile', () => {
  assert.is(acquiredAt({ freeAt: 3000, lagAt: (now) => Math.min(now, 2500) }), 5500)
})

locks('a grant from before a freeze is renewed before it is used', () => {
  const isFrozenAt = (now) => now > 50 && now < 4000
  assert.is(acquiredAt({ freeAt: 0, lagAt: () => 100, isFrozenAt }), 4100)
})

locks.run()
