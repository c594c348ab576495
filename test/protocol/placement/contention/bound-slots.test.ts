/** What can run on one node only goes first there, whichever members are the stewards. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const bound = suite('protocol/placement/contention/bound-slots')
const second = 1000

type Fields = { [field: string]: unknown }

function job(id: string, memory: number, fields: Fields = {}, task: Fields = {}): Fields {
  const main = { name: 'main', process: { command: [id] }, resources: { memory, cpu: 10 }, ...task }
  return { id, tasks: [main], ...fields }
}

function start(seed: number): Agents {
  const agents = new Agents({ seed })
  agents.start('a', { memory: 1024, disk: 1000, gpu: 1 })
  agents.start('b', { memory: 1024, disk: 1000 })
  agents.advance(20 * second)
  return agents
}

function hostsOf(agents: Agents, id: string): string[] {
  const own = agents.tasks().filter((each) => each.startsWith(`${id}.`))
  return own.map((each) => each.split('@')[1]!)
}

const volumes = [{ name: 'data', size: 100 }]
const kinds: { [kind: string]: (id: string) => Fields } = {
  'a volume': (id) => job(id, 500, { volumes }),
  'a constraint': (id) =>
    job(id, 500, { constraints: [{ attribute: 'node.id', operator: '=', value: 'a' }] }),
  'a GPU': (id) => job(id, 500, {}, { resources: { memory: 500, gpu: 1 } }),
  'a fixed port': (id) => job(id, 500, { count: 2 }, { ports: [{ name: 'http', host: 8080 }] }),
}

for (const [kind, specOf] of Object.entries(kinds))
  bound(`a slot with ${kind} gets its room back after a drain`, () => {
    // The name of a job decides which member is its steward.
    for (const [seed, id] of ['db', 'store', 'pg'].entries()) {
      const agents = start(seed + 1)
      agents.submit('a', job('w', 200, { count: 2 }))
      agents.advance(10 * second)
      agents.submit('a', specOf(id))
      agents.advance(20 * second)
      const before = hostsOf(agents, id).sort()
      const member = before[0]!
      agents.ask('a', { type: 'scale-job', job: 'w', count: 12, ifMatch: null, copies: null })
      agents.advance(10 * second)
      const drain = { type: 'drain-node', member, copies: null } as const
      agents.ask('a', { ...drain, draining: true, deadlineMs: 3 * second })
      agents.advance(20 * second)
      assert.not(hostsOf(agents, id).includes(member))
      agents.ask('a', { ...drain, draining: false })
      agents.advance(30 * second)
      assert.equal(hostsOf(agents, id).sort(), before, id)
      assert.is(hostsOf(agents, 'w').filter((each) => each === member).length, 2)
    }
  })

/** `db` has a volume and is stopped. Then `other` fills the cluster, and `db` is wanted again. */
function comeBack(other: Fields): Agents {
  const agents = start(1)
  const scale = (count: number) => {
    agents.ask('a', { type: 'scale-job', job: 'db', count, ifMatch: null, copies: null })
    agents.advance(10 * second)
  }
  agents.submit('a', job('db', 500, { volumes }))
  agents.advance(20 * second)
  scale(0)
  agents.submit('a', other)
  agents.advance(10 * second)
  scale(1)
  assert.equal(hostsOf(agents, 'db'), [])
  return agents
}

bound('a queue of small batches does not starve it', () => {
  const agents = comeBack(job('queue', 200, { type: 'batch', count: 100 }))
  const { member } = agents.core('a').view().volumes()[0]!
  for (let ended = 0; ended < 3; ended++) {
    const task = agents.tasks((id) => id).find((each) => each.endsWith(`@${member}`))!
    agents.exit(member, task.split('@')[0]!, 0)
    agents.advance(10 * second)
  }
  assert.equal(hostsOf(agents, 'db'), [member])
})

bound('it keeps no room where it would not fit anyway', () => {
  const agents = comeBack(job('w', 700, { count: 2 }))
  agents.submit('a', job('small', 300, { count: 2 }))
  agents.advance(10 * second)
  assert.is(hostsOf(agents, 'small').length, 2)
})

bound('a higher priority still comes first', () => {
  const agents = comeBack(job('queue', 700, { type: 'batch', count: 2 }))
  agents.submit('a', job('equal', 300, { count: 2 }))
  agents.advance(10 * second)
  assert.is(hostsOf(agents, 'equal').length, 1)
  assert.match(agents.core('a').view().why('equal')!.note!, /^db takes precedence on/)
  agents.submit('a', job('urgent', 300, { priority: 80 }))
  agents.advance(10 * second)
  assert.is(hostsOf(agents, 'urgent').length, 1)
})

bound.run()
