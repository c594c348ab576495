/** The note in a nonce, and which of two lives goes on: all who compare them must find the same. */
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  isSameLife,
  isSenior,
  type Life,
  nonceBytes,
  OwnLife,
} from '../../../../../node/cluster/network/wire/life.ts'

const lives = suite('network/life')
const key = new Uint8Array(32).fill(7)
const hourMs = 3_600_000

lives('whoever has the key reads whose life it is', () => {
  const [ours, theirs] = [new OwnLife(key, 'a'), new OwnLife(key, 'a')]
  const nonce = theirs.nonce()
  assert.is(nonce.length, nonceBytes)
  const read = ours.read(nonce)!
  assert.ok(isSameLife(read, theirs))
  assert.not(isSameLife(read, ours))
  assert.is(read.identity, ours.identity)
  assert.ok(Math.abs(read.since - theirs.since) < 2000)
  assert.is.not(new OwnLife(key, 'b').identity, ours.identity)
})

lives('two nonces of one life have nothing in common, and say nothing to a stranger', () => {
  const life = new OwnLife(key, 'a')
  const [one, other] = [life.nonce(), life.nonce()]
  assert.ok(one.filter((byte, i) => byte === other[i]).length < 8)
  assert.is(new OwnLife(new Uint8Array(32).fill(9), 'a').read(one), undefined)
})

lives('the random nonce of an older agent says nothing', () => {
  const life = new OwnLife(key, 'a')
  for (let i = 0; i < 1000; i++) assert.is(life.read(randomBytes(nonceBytes)), undefined)
})

const life = (startedAt: number, since: number, chance = 0): Life => ({
  identity: 1,
  startedAt,
  chance,
  since,
})

for (const [what, senior, junior] of [
  ['the earlier start', life(1000, 0), life(2000, 1000)],
  ['the longer life, whatever its clock says', life(9e12, 0), life(1000, hourMs)],
  ['of two that are alike, chance', life(1000, 500, 1), life(1000, 0, 2)],
] as const)
  lives(`goes on: ${what}`, () => {
    assert.equal([isSenior(senior, junior), isSenior(junior, senior)], [true, false])
  })

lives('two observers who measure the ages a little differently agree', () => {
  for (let apartMs = 0; apartMs < 30_000; apartMs += 500) {
    const [a, b] = [life(5000, 0), life(4000, apartMs)]
    const seenLater = { ...b, since: b.since + 3000 }
    assert.is(isSenior(a, b), isSenior(a, seenLater))
    assert.is.not(isSenior(a, b), isSenior(seenLater, a))
  }
})

lives.run()
