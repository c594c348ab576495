/**
 * Each operation has the same outcome if the agent that took it is killed at any moment and started again. The moments
 * are its writes to the disk: it is killed just before one is durable, and just after. A client that got no answer asks
 * again, as every client has to.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Command } from '../../protocol/contract/request.ts'
import { Agents } from '../../scripts/testbed/worlds/agents.ts'

const moments = suite('protocol crash moments')
const second = 1000
const about = { job: 'web', ifMatch: null, copies: null } as const

function submission(version: number, change: object = {}): Command {
  const process = { command: ['sleep', '1000', `v${version}`] }
  const spec = { id: 'web', count: 3, tasks: [{ name: 'main', process }], ...change }
  return { type: 'submit-job', mode: 'upsert', ifMatch: null, copies: null, spec }
}

const operations: { readonly [name: string]: Command } = {
  update: submission(3),
  canary: submission(3, { update: { canary: 1 } }),
  scale: { type: 'scale-job', ...about, count: 5 },
  rollback: { type: 'roll-back-job', ...about, version: '1' },
  pause: { type: 'pause-job', ...about, paused: true },
  delete: { type: 'delete-job', ...about },
  drain: { type: 'drain-node', member: 'b', draining: true, copies: null },
}

/** A cluster with a service in its second version. */
function cluster(): Agents {
  const agents = new Agents({ seed: 5 })
  for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
  agents.advance(5 * second)
  agents.submit('a', (submission(1) as { spec: object }).spec as never)
  agents.advance(20 * second)
  agents.submit('a', (submission(2) as { spec: object }).spec as never)
  agents.advance(60 * second)
  return agents
}

/** What people see in the end, without the names of versions and allocations. */
function outcomeOf(agents: Agents): object {
  const view = agents.core('a').view()
  const job = view.job('web')
  const drained = agents.tasks().filter((task) => task.endsWith('@b'))
  return {
    running: agents.running('web'),
    state: job?.deployment?.state,
    count: job?.count,
    isDrained: view.node('b')?.draining === true && drained.length === 0,
  }
}

/** Kills the agent at its n-th write from now on. Returns false if there are not so many. */
function play(
  operation: Command,
  crash?: { write: number; isDurable: boolean },
): object | undefined {
  const agents = cluster()
  if (crash !== undefined) agents.crashAt('a', crash)
  const answers = agents.replies.length
  agents.ask('a', operation)
  agents.advance(3 * second)
  if (crash !== undefined && agents.network.isRunning('a')) {
    agents.advance(20 * second)
    if (agents.network.isRunning('a')) return undefined
  }
  if (!agents.network.isRunning('a')) agents.start('a')
  agents.advance(2 * second)
  if (agents.replies.length === answers) agents.ask('a', operation)
  agents.advance(120 * second)
  assert.ok(agents.areEqual(), 'all replicas are equal')
  return outcomeOf(agents)
}

/** Each operation writes for as long as it is under way; the first writes are the ones that differ. */
const writesMax = Number(process.env.STARLING_TEST_WRITES ?? 3)

for (const [name, operation] of Object.entries(operations))
  moments(name, () => {
    const expected = play(operation)
    for (let write = 1; write <= writesMax; write++)
      for (const isDurable of [false, true]) {
        const outcome = play(operation, { write, isDurable })
        if (outcome === undefined) return assert.ok(write > 1, 'it has written')
        assert.equal(outcome, expected, `killed ${isDurable ? 'after' : 'before'} write ${write}`)
      }
  })

moments.run()
