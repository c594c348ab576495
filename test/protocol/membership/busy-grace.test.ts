/** A member whose port accepts connections is not declared down before `busyMaxMs`, with or without a link. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Config, defaultConfig } from '../../../protocol/base/config.ts'
import type { MemberId } from '../../../protocol/base/id.ts'
import { BusyGrace } from '../../../protocol/membership/busy-grace.ts'
import { Members } from '../worlds/members.ts'

const grace = suite('membership/busy-grace')
const { busyMaxMs } = defaultConfig

function clusterOf(names: string, config: Config = defaultConfig): Members {
  const cluster = new Members({ config })
  for (const name of names) cluster.start(name, { join: name === 'a' ? [] : ['a'] })
  cluster.network.advance(5000)
  cluster.network.takeLog()
  return cluster
}

function msUntilDown(cluster: Members, member: MemberId): number {
  const from = cluster.network.now
  while (cluster.stateAt('a', member) !== 'down' && cluster.network.now - from < 3 * busyMaxMs)
    cluster.network.advance(50)
  return cluster.network.now - from
}

function assertBetween(ms: number, least: number, most: number): void {
  assert.ok(ms >= least && ms <= most, `${ms} ms`)
}

/** Closes the member's links, as the others do when a ping gets no answer. */
function closeLinks(cluster: Members, member: MemberId): void {
  for (const other of cluster.network.linkedTo(member)) cluster.closeLink(other, member)
}

for (const names of ['ab', 'abc', 'abcdefg']) {
  grace(`${names.length} members: a blocked one is a suspect, and comes back as it was`, () => {
    const cluster = clusterOf(names)
    cluster.block('b', 25_000)
    cluster.network.advance(24_000)
    assert.ok(cluster.members.some((each) => cluster.stateAt(each, 'b') === 'suspect'))
    cluster.network.advance(10_000)
    assert.not.match(cluster.network.takeLog().join('\n'), / down\//)
    for (const each of names) assert.match(cluster.view(each), 'b alive/1')
  })

  grace(`${names.length} members: the grace outlasts the links, and has a limit`, () => {
    const cluster = clusterOf(names)
    cluster.block('b', 10 * busyMaxMs)
    cluster.network.advance(14_000)
    closeLinks(cluster, 'b')
    assertBetween(14_000 + msUntilDown(cluster, 'b'), busyMaxMs, busyMaxMs + 3000)
  })

  grace(`${names.length} members: a link that closes first does not prevent the grace`, () => {
    const cluster = clusterOf(names)
    cluster.block('b', 10 * busyMaxMs)
    closeLinks(cluster, 'b')
    assertBetween(msUntilDown(cluster, 'b'), busyMaxMs, busyMaxMs + 3000)
  })
}

for (const names of ['ab', 'abc', 'abcdefg'])
  grace(`${names.length} members: a pause that has ended does not delay the next death`, () => {
    const msAfterPauseOf = (pauseMs: number): number => {
      const cluster = clusterOf(names)
      cluster.block('b', pauseMs)
      cluster.network.advance(pauseMs + 2000)
      cluster.network.silence('b')
      return msUntilDown(cluster, 'b')
    }
    const usualMs = msAfterPauseOf(0)
    for (const pauseMs of [6000, 12_000, 25_000])
      assertBetween(msAfterPauseOf(pauseMs), 0, usualMs + 1000)
  })

grace('knocks that get no answer for a second do not end the grace', () => {
  for (let atMs = 5000; atMs < 8000; atMs += 250) {
    const cluster = clusterOf('abc')
    cluster.block('b', 20_000)
    cluster.network.advance(atMs)
    cluster.network.silence('b')
    cluster.network.advance(950)
    cluster.network.healAll()
    cluster.network.advance(8000)
    assert.not.match(cluster.network.takeLog().join('\n'), / down\//, `at ${atMs} ms`)
  }
})

grace("an observer's own stall does not use up the grace", () => {
  const cluster = clusterOf('ab')
  cluster.block('b', 45_000)
  cluster.network.advance(10_000)
  cluster.block('a', 30_000)
  cluster.network.advance(50_000)
  assert.not.match(cluster.network.takeLog().join('\n'), / down\//)
})

grace("an observer's own stall does not confirm a death that it was told of", () => {
  const cluster = clusterOf('ab')
  const membership = cluster.membership('a')
  const { now } = cluster.network
  const updates = [{ member: 'b', incarnation: 1, state: 'down' }] as const
  membership.onMessage('b', { type: 'claim', updates }, now, [])
  membership.watch.onLoopDelayed(5000, now + 5000)
  membership.onDeadlines(now + 5000, [])
  assert.is(membership.stateOf('b'), 'alive')
})

grace('a death waits for the result of the knock', () => {
  const cluster = clusterOf('ab')
  cluster.knockDelayMs = 5000
  cluster.block('b', 20_000)
  cluster.network.advance(25_000)
  assert.not.match(cluster.network.takeLog().join('\n'), / down\//)
})

grace('the limit grows when usual answers take longer than busyMs, up to ten times', () => {
  const limitAt = (ms: number): number => new BusyGrace(defaultConfig, { ms }, 0).until
  assert.equal([500, 3000, 9000, 90_000].map(limitAt), [30_000, 30_000, 90_000, 300_000])
})

grace('a member without a known address gets the grace, unless its link closes', () => {
  const [blocked, killed] = [clusterOf('abc'), clusterOf('abc')]
  for (const cluster of [blocked, killed]) cluster.unrecorded.add('b')
  blocked.block('b', 10 * busyMaxMs)
  assertBetween(msUntilDown(blocked, 'b'), busyMaxMs, busyMaxMs + 3000)
  killed.network.kill('b')
  assertBetween(msUntilDown(killed, 'b'), 1000, 1500)
})

grace('with busyMaxMs 0, a blocked member gets busyMs only', () => {
  const cluster = clusterOf('abcde', { ...defaultConfig, busyMaxMs: 0 })
  cluster.block('b', 60_000)
  assertBetween(msUntilDown(cluster, 'b'), 4500, 6000)
})

grace.run()
