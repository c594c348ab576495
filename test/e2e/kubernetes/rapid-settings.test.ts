/** One client changes a ConfigMap and a Secret at one agent after the other, faster than gossip spreads the changes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { settingsOf } from '../../../node/compat/kubernetes/translate/settings.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { agree } from '../../../scripts/testbed/client/shapes.ts'
import { boundMs, done, soon } from './client.ts'

const test = suite('e2e/kubernetes/rapid-settings')
let cluster: LocalCluster

test.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  for (const agent of cluster.agents) await soon(agent, '/api/v1/namespaces', ({ items }) => items)
})
test.after(() => cluster?.stop())

for (const [kind, plural, stored] of [
  ['ConfigMap', 'configmaps', 'variable'],
  ['Secret', 'secrets', 'secret'],
])
  test(`each change of a ${kind} replaces the ${stored} of the one before`, async () => {
    const all = `/api/v1/namespaces/default/${plural}`
    const first = { apiVersion: 'v1', kind, metadata: { name: 'rapid' }, data: { v: 'AAAA' } }
    let object = await done(cluster.agents[0]!, 'POST', all, first)
    for (let i = 1; i <= 200; i++) {
      const data = { v: btoa(String(i)) }
      object = await done(cluster.agents[i % 3]!, 'PUT', `${all}/rapid`, { ...object, data })
    }
    await until(() => agree(cluster.running), 'the replicas are equal', boundMs)
    assert.equal((await cluster.agents[0]!.get<{ items: object[] }>('/v1/conflicts')).items, [])
  })

test('an object that is deleted at once at another agent leaves none of its parts', async () => {
  const data = { v: 'A'.repeat(20_000) }
  for (let i = 0; i < 100; i++)
    for (const kind of ['ConfigMap', 'Secret']) {
      const all = `/api/v1/namespaces/default/${kind.toLowerCase()}s`
      const object = { apiVersion: 'v1', kind, metadata: { name: `gone-${i}` }, data }
      await done(cluster.agents[i % 3]!, 'POST', all, object)
      await done(cluster.agents[(i + 1) % 3]!, 'DELETE', `${all}/gone-${i}`)
    }
  await until(() => agree(cluster.running), 'the replicas are equal', boundMs)
  for (const path of ['/v1/variables', '/v1/secrets']) {
    const { items } = await cluster.agents[0]!.get(path)
    assert.equal(
      items.map(({ name }) => name).filter((name) => name.startsWith('gone-')),
      [],
    )
  }
})

test('a changed Secret is written although the secret at the agent already has its value', async () => {
  const [agent] = cluster.agents
  const all = '/api/v1/namespaces/default/secrets'
  const first = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'stale' },
    data: { v: 'AAAA' },
  }
  const next = { ...(await done(agent, 'POST', all, first)), data: { v: 'BBBB' } }
  // So it is at an agent that has the latest object, and an earlier version of its secret.
  const value = settingsOf(next).secrets['stale.secret']
  assert.ok((await agent.request('PUT', '/v1/secrets/stale.secret', { value })).ok)
  const versionNow = async () => (await agent.get('/v1/secrets/stale.secret')).version
  const before = await versionNow()
  const changed = await done(agent, 'PUT', `${all}/stale`, next)
  const after = await versionNow()
  assert.is.not(after, before)
  const metadata = { ...changed.metadata, labels: { a: 'b' } }
  await done(agent, 'PUT', `${all}/stale`, { ...changed, metadata })
  assert.is(await versionNow(), after)
})

test.run()
