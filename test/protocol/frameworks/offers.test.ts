/** What a framework is offered, and when that is taken back. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Offer } from '../../../protocol/frameworks/offers.ts'
import { Cluster } from './cluster.ts'

const offers = suite('protocol/frameworks/offers')

const told = (all: readonly Offer[]) =>
  all.map(({ member, resources }) => `${member} ${resources.cpu}`).sort()

function onMember(id: string, value: string, cpu: number) {
  const tasks = [{ name: 'main', process: { command: ['sleep', '9'] }, resources: { cpu } }]
  return { id, tasks, constraints: [{ attribute: 'node.id', operator: '=', value }] }
}

offers('an offer is what a member has free, and is rescinded when a job takes some of that', () => {
  const cluster = new Cluster()
  cluster.must('a', { type: 'cordon-node', member: 'c', cordoned: true, copies: null })
  const client = cluster.subscribe('a')
  cluster.advance(3000)
  const first = client.offers()
  assert.equal(told(first), ['a 4000', 'b 4000'])
  cluster.agents.submit('c', onMember('web', 'b', 1500))
  cluster.advance(3000)
  const rescinded = client.take('rescind').map(({ offer }) => offer)
  assert.equal(rescinded, [first.find(({ member }) => member === 'b')!.id])
  assert.equal(told(client.offers()), ['b 2500'])
  assert.ok(client.holder.offers.take(rescinded[0]!), 'an answer may cross the news')
  assert.not.ok(client.holder.offers.take(rescinded[0]!), 'an offer is used once')
  cluster.must('c', { type: 'delete-job', job: 'web', ifMatch: null, copies: null })
  cluster.advance(3000)
  assert.equal(told(client.offers()), ['b 1500'], 'what comes free is a further offer')
})

offers('what is declined stays away until its time is over, or until a revive', () => {
  const cluster = new Cluster({}, ['a', 'b'])
  const client = cluster.subscribe('a')
  const { offers } = client.holder
  const declineAll = (ms: number) => {
    for (const offer of offers.open)
      offers.refuse(offers.take(offer.id)!, offer, client.view.time() + ms)
    client.offers()
  }
  cluster.advance(2000)
  declineAll(6000)
  cluster.advance(4000)
  assert.equal(client.offers(), [])
  cluster.advance(4000)
  assert.is(client.offers().length, 2)
  declineAll(3_600_000)
  offers.revive(['*'])
  cluster.advance(2000)
  assert.is(client.offers().length, 2)
  declineAll(0)
  offers.suppress(['*'])
  cluster.advance(4000)
  assert.equal(client.offers(), [])
})

offers(
  'all offers and tasks of a framework together stay within the quota around its folder',
  () => {
    const cluster = new Cluster()
    const limit = (cpu: number) =>
      cluster.must('a', { type: 'set-quota', folder: 'shop', quota: { limit: { cpu } }, copies: 3 })
    const client = cluster.subscribe('a')
    const offered = () =>
      client.holder.offers.open.reduce((sum, each) => sum + each.resources.cpu, 0)
    limit(5000)
    cluster.advance(3000)
    assert.is(offered(), 5000)
    cluster.agents.submit('c', onMember('shop/web', 'b', 1500))
    client.launch('one', 'c', { cpu: 500 })
    cluster.advance(3000)
    assert.is(offered(), 3000)
    limit(1000)
    cluster.advance(3000)
    assert.is(offered(), 0)
    const quota = { share: { cpu: 2600 } }
    cluster.must('a', { type: 'set-quota', folder: 'shop', quota, copies: 3 })
    cluster.advance(3000)
    assert.is(offered(), 600, 'a task cannot give room back, so it borrows none')
  },
)

offers(
  'agents of one machine offer different ports, and a role that is suppressed gets nothing',
  () => {
    const cluster = new Cluster({ isOneMachine: true })
    const client = cluster.subscribe('a', { roles: ['x', 'y'] })
    client.holder.offers.suppress(['x'])
    cluster.advance(2000)
    const all = client.offers()
    assert.equal(
      all.map(({ role }) => role),
      ['y', 'y', 'y'],
    )
    assert.is(new Set(all.flatMap(({ ports }) => ports)).size, 3 * 333)
  },
)

offers.run()
