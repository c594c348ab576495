/** A whole cluster issues and withdraws certificates. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../../protocol/contract/request.ts'
import { kinds } from '../../../protocol/records/kinds.ts'
import { wholeCluster } from '../../../protocol/records/trust.ts'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'

const trust = suite('certificates')
const copies = null
const certify = (isPruning: boolean): Command => ({ type: 'certify-nodes', isPruning, copies })

function cluster(): Agents {
  const agents = new Agents({ seed: 1 })
  for (const member of ['a', 'b', 'c']) agents.start(member)
  agents.advance(20_000)
  return agents
}

function ask(agents: Agents, member: string, command: Command): void {
  agents.ask(member, command)
  agents.advance(3000)
  assert.ok(agents.replies.pop()!.reply.ok)
}

function certificates(agents: Agents): string[] {
  const all = agents.core('b').view().certificates()
  return all.map(({ member, issuer }) => `${member} by ${issuer}`)
}

function admit(agents: Agents, member: string, isLocked: boolean): void {
  const token = { id: member, digest: 'd'.repeat(64), key: 'k', uses: 1, ttlMs: 60_000, copies }
  ask(agents, 'a', { type: 'create-join-token', ...token })
  ask(agents, 'a', { type: 'use-join-token', id: member, member, name: member, isLocked, copies })
}

const lockOf = (agents: Agents) =>
  agents.core('b').view().record(kinds.lock.key(wholeCluster))?.body

trust(
  'the first admission to a locked cluster tells of the lock, and a later one undoes no unlock',
  () => {
    const agents = cluster()
    admit(agents, 'x', true)
    assert.equal([certificates(agents), lockOf(agents)], [['a by a', 'x by a'], { isLocked: true }])
    ask(agents, 'b', { type: 'lock-cluster', isLocked: false, copies })
    admit(agents, 'y', true)
    assert.equal(lockOf(agents), { isLocked: false })
  },
)

trust(
  'a rotation certifies who is listed, and withdraws from the revoked and from those who never came',
  () => {
    const agents = cluster()
    admit(agents, 'x', false)
    ask(agents, 'b', certify(true))
    assert.equal(certificates(agents), ['a by b', 'b by b', 'c by b', 'x by a'])
    agents.advance(600_000)
    const rotation = { number: 1, key: 'k', graceUntil: 0, revoked: [{ member: 'c', name: 'c' }] }
    ask(agents, 'a', { type: 'rotate-key', rotation, isLocking: true, copies })
    ask(agents, 'a', certify(false))
    assert.equal(certificates(agents), ['a by b', 'b by b', 'x by a'])
    ask(agents, 'a', certify(true))
    assert.equal([certificates(agents), lockOf(agents)], [['a by b', 'b by b'], { isLocked: true }])
    assert.ok(agents.core('b').view().node('c')!.isRevoked)
  },
)

trust('a member that has just come does not take the certificate of a node that is off', () => {
  const agents = cluster()
  ask(agents, 'b', certify(true))
  agents.kill('c')
  agents.advance(700_000)
  agents.start('d')
  agents.advance(20_000)
  assert.is(agents.core('d').view().memberState('c'), undefined)
  ask(agents, 'd', certify(true))
  assert.equal(certificates(agents), ['a by b', 'b by b', 'c by b', 'd by d'])
})

trust.run()
