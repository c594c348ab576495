/** A whole cluster counts the uses of join tokens, and lets them end. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../../protocol/contract/request.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const tokens = suite('join tokens')
const [second, hour] = [1000, 3_600_000]

function cluster(members = ['a', 'b', 'c', 'd']): Agents {
  const agents = new Agents({ seed: 1 })
  for (const member of members) agents.start(member)
  agents.advance(20 * second)
  return agents
}

function create(id: string, uses: number, ttlMs = hour): Command {
  const digest = 'd'.repeat(64)
  return { type: 'create-join-token', id, digest, key: 'k', uses, ttlMs, copies: null }
}

function use(id: string, member: string): Command {
  return { type: 'use-join-token', id, member, name: member, copies: null }
}

/** All commands come at the same moment. The answers are sorted. */
function ask(agents: Agents, member: string, ...commands: Command[]): string[] {
  for (const command of commands) agents.ask(member, command)
  agents.advance(3 * second)
  const replies = agents.replies.splice(0)
  return replies.map(({ reply }) => (reply.ok ? 'ok' : reply.problem.detail)).sort()
}

function listed(agents: Agents, member: string): string[] {
  const all = agents.core(member).view().joinTokens()
  return all.map(({ id, admitted }) => [id, ...admitted].join(' '))
}

tokens(
  'one member counts exactly, also what comes at once, and the others go on from there',
  () => {
    const agents = cluster()
    ask(agents, 'a', create('t', 3))
    const usedUp = 'the join token t is used up'
    const five = ['v', 'w', 'x', 'y', 'z'].map((member) => use('t', member))
    assert.equal(ask(agents, 'b', ...five), ['ok', 'ok', 'ok', usedUp, usedUp])
    assert.equal(ask(agents, 'c', use('t', 'z')), [usedUp])
    assert.equal(ask(agents, 'c', use('t', 'v')), ['ok'], 'whoever was admitted may come again')
    assert.equal(listed(agents, 'd'), ['t v w x'])
  },
)

tokens('each side of a partition counts for itself, and a revocation outlasts later uses', () => {
  const agents = cluster()
  ask(agents, 'a', create('t', 1), create('u', 5))
  agents.network.partition(['a', 'b'], ['c', 'd'])
  agents.advance(30 * second)
  const revoke = { type: 'revoke-join-token', id: 'u', copies: null } as const
  assert.equal(ask(agents, 'a', use('t', 'x'), revoke), ['ok', 'ok'])
  assert.equal(ask(agents, 'c', use('t', 'y'), use('u', 'y')), ['ok', 'ok'])
  agents.network.healAll()
  agents.advance(60 * second)
  assert.equal(listed(agents, 'd'), ['t x y', 'u y'])
  assert.equal(ask(agents, 'c', use('t', 'z'), use('u', 'y')), [
    'the join token t is used up',
    'the join token u was revoked',
  ])
})

tokens('a token expires, and goes with its admissions when another is made a day later', () => {
  const agents = cluster(['a'])
  ask(agents, 'a', create('t', 2, 10 * second))
  assert.equal(ask(agents, 'a', use('t', 'x')), ['ok'])
  agents.advance(5 * second)
  assert.equal(ask(agents, 'a', use('t', 'x')), ['the join token t has expired'])
  ask(agents, 'a', create('u', 1, 2 * hour))
  assert.equal(listed(agents, 'a'), ['t x', 'u'])
  agents.kill('a')
  agents.advance(25 * hour)
  agents.start('a')
  agents.advance(5 * second)
  ask(agents, 'a', create('v', 1))
  assert.equal(listed(agents, 'a'), ['u', 'v'])
  assert.is(agents.core('a').view().record('admission/t/x')?.body, null)
})

tokens.run()
