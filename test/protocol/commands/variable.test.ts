/** Variables in a whole cluster: they are set anywhere, and new instances replace those that have an old value. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Agents } from '../../../scripts/testbed/worlds/agents.ts'
import { describeReply } from '../../../scripts/testbed/worlds/described.ts'

const variables = suite('variables')
const second = 1000

function cluster(seed = 1): Agents {
  const agents = new Agents({ seed })
  for (const member of ['a', 'b', 'c', 'd']) agents.start(member)
  agents.advance(20 * second)
  return agents
}

function set(agents: Agents, member: string, changes: unknown): string[] {
  agents.ask(member, { type: 'set-variables', changes, copies: null })
  agents.advance(3 * second)
  return agents.replies.splice(0).map(({ reply }) => describeReply(reply))
}

function valuesAt(agents: Agents, member: string): string[] {
  return agents
    .core(member)
    .view()
    .variables()
    .map(({ name, value, setBy }) => `${name}=${value} by ${setBy}`)
}

variables('are set and deleted together, or not at all', () => {
  const agents = cluster()
  assert.equal(set(agents, 'a', { 'shop/burst': '20', 'shop/limit': '100' }), [
    'shop/burst, shop/limit accepted, 2 copies',
  ])
  assert.equal(set(agents, 'b', { 'shop/limit': '150', 'shop/burst': null }), [
    'shop/limit, shop/burst accepted, 2 copies',
  ])
  assert.equal(valuesAt(agents, 'c'), ['shop/limit=150 by b'])
  assert.equal(set(agents, 'c', { 'shop/limit': '1', 'shop/other': null }), [
    'not-found (no variable shop/other)',
  ])
  assert.equal(set(agents, 'c', { 'shop/limit': '1', 'No name': 'x' }), [
    'invalid (the variables are not valid)',
  ])
  assert.equal(valuesAt(agents, 'd'), ['shop/limit=150 by b'])
})

const text = 'limit={starling.var.shop/limit}\n'
const shop = (type: string, onChange?: string) => ({
  id: 'web',
  type,
  ...(type === 'service' && { count: 3 }),
  update: { minHealthyTime: '1s' },
  tasks: [
    {
      name: 'main',
      process: { command: ['x'] },
      files: [{ path: 'a', text, ...(onChange && { onChange }) }],
    },
  ],
})

for (const type of ['service', 'system'])
  variables(`a ${type} gets new instances for a new value, and not for the same again`, () => {
    const agents = cluster()
    agents.submit('a', shop(type, 'restart'))
    agents.advance(10 * second)
    assert.equal(agents.tasks(), [], 'it waits for the variable')
    assert.match(agents.core('b').view().why('web')!.note ?? '', /^variable shop\/limit is not set/)
    set(agents, 'a', { 'shop/limit': '100' })
    agents.advance(30 * second)
    const before = agents.tasks((allocation) => allocation)
    assert.ok(before.length >= 3)
    set(agents, 'b', { 'shop/limit': '100' })
    agents.advance(30 * second)
    assert.equal(
      agents.tasks((allocation) => allocation),
      before,
    )
    agents.ask('c', { type: 'set-variables', changes: { 'shop/limit': '200' }, copies: null })
    agents.advance(2 * second)
    const { note } = agents.core('d').view().why('web')!
    assert.match(note ?? '', /new value of variable shop\/limit/)
    for (let i = 0; i < 600; i++) {
      agents.advance(100)
      const { healthy } = agents.core('a').view().job('web')!
      assert.ok(healthy >= before.length - (type === 'system' ? 1 : 0), `${healthy} are healthy`)
    }
    const after = agents.tasks((allocation) => allocation)
    assert.is(after.length, before.length)
    assert.equal(
      after.filter((each) => before.includes(each)),
      [],
    )
    set(agents, 'a', { 'shop/limit': null })
    agents.advance(30 * second)
    assert.equal(
      agents.tasks((allocation) => allocation),
      after,
      'a deletion stops nothing',
    )
    if (type === 'service')
      assert.is(agents.core('b').view().job('web')!.deployment?.state, 'successful')
  })

const config = 'limit={starling.var.shop/limit} key={starling.secret.shop/key}\n'

/** A service of five with `limit` 100 and the key `one`, of which an instance with `limit` 666 would be a bad one. */
function rolledOut(update: object): Agents {
  const agents = cluster()
  set(agents, 'a', { 'shop/limit': '100' })
  setKey(agents, 'one')
  const files = [{ path: 'a', text: config, onChange: 'restart' }]
  const tasks = [{ name: 'main', process: { command: ['x'] }, files }]
  agents.submit('a', { id: 'web', count: 5, update: { minHealthyTime: '5s', ...update }, tasks })
  agents.advance(40 * second)
  assert.equal(valuesGiven(agents), Array(5).fill('100 one'))
  return agents
}

variables('a lost slot runs again after its secret was deleted and set anew', () => {
  const agents = rolledOut({ canary: 1, order: 'stop-first' })
  agents.ask('a', { type: 'delete-secret', name: 'shop/key', ifMatch: null, copies: null })
  for (const member of ['b', 'c']) agents.powerOff(member)
  agents.advance(30 * second)
  setKey(agents, 'two')
  agents.advance(120 * second)
  assert.equal(valuesGiven(agents), Array(5).fill('100 two'))
})

variables('an edit that keeps the tasks keeps the instances, and a new value still comes', () => {
  const agents = rolledOut({})
  const before = agents.tasks((allocation) => allocation)
  const { spec } = agents.core('a').view().job('web')
  agents.submit('a', { ...spec, labels: { team: 'shop' } })
  agents.advance(60 * second)
  assert.equal(
    agents.tasks((allocation) => allocation),
    before,
  )
  setKey(agents, 'two')
  agents.advance(60 * second)
  assert.equal(valuesGiven(agents), Array(5).fill('100 two'))
})

function setKey(agents: Agents, text: string): void {
  const value = { sealed: { key: 'k', text }, valueId: text } as const
  const command = { type: 'set-secret', name: 'shop/key', ifMatch: null, copies: null } as const
  agents.ask('a', { ...command, ...value, mode: 'upsert' })
  agents.advance(second)
}

/** What each slot runs with, as its last start has brought it. */
function valuesGiven(agents: Agents): string[] {
  const running = new Set(agents.tasks((allocation) => allocation).map((at) => at.split('@')[0]))
  const last = new Map(agents.starts.map((start) => [start.allocation, start]))
  return [...last.values()]
    .filter(({ allocation }) => running.has(allocation))
    .sort((a, b) => a.slot.localeCompare(b.slot))
    .map(({ given }) =>
      Object.values(given)
        .map((each) => ('value' in each ? each.value : each.sealed.text))
        .join(' '),
    )
}

variables('until a change reaches an instance, it starts with what it had', () => {
  const agents = rolledOut({})
  const [last] = agents.tasks((allocation) => allocation).filter((each) => /^web.4/.test(each))
  const [allocation, host] = last!.split('@') as [string, string]
  agents.ask('b', { type: 'set-variables', changes: { 'shop/limit': '666' }, copies: null })
  setKey(agents, 'two')
  agents.exit(host, allocation, 1)
  agents.advance(3 * second)
  const again = agents.starts.filter((start) => start.allocation === allocation)
  assert.equal(
    again.map(({ given }) => given),
    [again[0]!.given, again[0]!.given],
  )
  agents.advance(90 * second)
  assert.equal(valuesGiven(agents), Array(5).fill('666 two'))
})

variables(
  'a change is tried by the canaries first, and a lost node brings the old values back',
  () => {
    const agents = rolledOut({ canary: 1 })
    set(agents, 'b', { 'shop/limit': '666' })
    setKey(agents, 'two')
    agents.advance(60 * second)
    assert.equal(valuesGiven(agents).sort(), [...Array(5).fill('100 one'), '666 two'])
    assert.is(agents.core('a').view().job('web')!.deployment?.state, 'awaiting-promotion')
    const { note } = agents.core('c').view().why('web')!
    assert.match(
      note ?? '',
      /1 of 5 instances .* new values of variable shop\/limit and secret shop\/key as canaries/,
    )
    const nodes = agents.tasks().map((each) => each.split('@')[1]!)
    const crowded = [...nodes].sort((a, b) => count(nodes, b) - count(nodes, a))[0]!
    agents.powerOff(crowded)
    agents.advance(60 * second)
    assert.equal(valuesGiven(agents).sort(), [...Array(5).fill('100 one'), '666 two'])
    const asked = agents.network.running()[0]!
    agents.ask(asked, { type: 'promote-job', job: 'web', ifMatch: null, copies: null })
    agents.advance(90 * second)
    assert.equal(valuesGiven(agents), Array(5).fill('666 two'))
  },
)

function count(nodes: readonly string[], node: string): number {
  return nodes.filter((each) => each === node).length
}

variables('the old value again replaces only those that have the new one', () => {
  const agents = rolledOut({})
  const before = agents.tasks((allocation) => allocation)
  agents.ask('b', { type: 'set-variables', changes: { 'shop/limit': '666' }, copies: null })
  agents.advance(9 * second)
  const changed = valuesGiven(agents).filter((each) => each === '666 one').length
  assert.ok(changed >= 1 && changed <= 2, `${changed} have it`)
  set(agents, 'a', { 'shop/limit': '100' })
  agents.advance(60 * second)
  const after = agents.tasks((allocation) => allocation)
  assert.equal(valuesGiven(agents), Array(5).fill('100 one'))
  assert.ok(after.filter((each) => before.includes(each)).length >= 5 - changed)
})

variables('a bad value is taken back, and it is said which', () => {
  const agents = rolledOut({ progressDeadline: '20s' })
  agents.ask('b', { type: 'set-variables', changes: { 'shop/limit': '666' }, copies: null })
  for (let i = 0; i < 300; i++) {
    agents.advance(200)
    for (const task of agents.tasks((allocation) => allocation)) {
      const [allocation, at] = task.split('@') as [string, string]
      const { given } = agents.starts.findLast((start) => start.allocation === allocation)!
      const limit = given['var.shop/limit']
      if (limit && 'value' in limit && limit.value === '666') agents.exit(at, allocation, 1)
    }
  }
  assert.equal(valuesGiven(agents), Array(5).fill('100 one'))
  const view = agents.core('c').view()
  const note =
    /^version \S+ with the new value of variable shop\/limit failed: .*rolled back to the previous values/
  assert.match(view.why('web')!.note ?? '', note)
  assert.match(
    view.job('web')!.deployment?.reason ?? '',
    /^with the new value of variable shop\/limit: /,
  )
  agents.replies.splice(0)
  const back = { type: 'roll-back-job', job: 'web', version: null } as const
  agents.ask('d', { ...back, ifMatch: null, copies: null })
  agents.advance(second)
  const [answer] = agents.replies.map(({ reply }) => describeReply(reply))
  assert.match(answer!, /job web is the same as before, .*`starling vars set shop\/limit=100`/)
})

variables('without `restart` all instances stay', () => {
  const agents = cluster()
  set(agents, 'a', { 'shop/limit': '100' })
  agents.submit('a', shop('service', 'signal'))
  agents.advance(30 * second)
  const before = agents.tasks((allocation) => allocation)
  assert.is(before.length, 3)
  set(agents, 'b', { 'shop/limit': '200' })
  agents.advance(30 * second)
  assert.equal(
    agents.tasks((allocation) => allocation),
    before,
  )
})

variables.run()
