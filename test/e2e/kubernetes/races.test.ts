/** Kubernetes writes through three real agents, where one write depends on another that has just been made. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Fields } from '../../../node/compat/kubernetes/objects/object.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { submit } from '../../../scripts/testbed/client/allocations.ts'
import { agree, sleeper } from '../../../scripts/testbed/client/shapes.ts'
import { type Answer, ask, boundMs, done, soon } from './client.ts'

const races = suite('e2e/kubernetes/races')
const core = '/api/v1/namespaces/default'
const rounds = [0, 1, 2, 3]
let cluster: LocalCluster
const agent = (i: number) => cluster.agents[i % 3]!
const converged = () => until(() => agree(cluster.agents), 'all have the same records', boundMs)
const statusesOf = (answers: Answer[]): number[] => answers.map(({ status }) => status).sort()

races.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  await converged()
})

races.after(() => cluster?.stop())

/** Creates an object with another name at each agent, all at once. */
function createAtAll(path: string, name: string, specOf: (i: number) => object): Promise<Answer[]> {
  const objectOf = (i: number) => ({ metadata: { name: `${name}-${i}` }, spec: specOf(i) })
  return Promise.all(cluster.agents.map((at, i) => ask(at, 'POST', path, objectOf(i))))
}

races('concurrent evictions use a budget fully, and do not exceed it', async () => {
  const budgets = '/apis/policy/v1/namespaces/default/poddisruptionbudgets'
  const allowed = { one: 1, two: 2, four: 4 }
  for (const [name, maxUnavailable] of Object.entries(allowed)) {
    await submit(agent(0), sleeper(name, 6, { cpu: 10, memory: 16 }))
    const spec = { maxUnavailable, selector: { matchLabels: { 'starling/job': name } } }
    await done(agent(0), 'POST', budgets, { metadata: { name }, spec })
  }
  await soon(agent(0), budgets, ({ items }) =>
    items.every(({ status }: Fields) => status.currentHealthy === 6),
  )
  // A replacement would allow another eviction.
  for (const { name } of cluster.agents)
    await done(agent(0), 'PATCH', `/api/v1/nodes/${name}`, { spec: { unschedulable: true } })
  await converged()
  for (const [name, count] of Object.entries(allowed)) {
    const { items } = await done(agent(0), 'GET', `${core}/pods?labelSelector=starling/job=${name}`)
    const evict = ({ metadata }: Fields, i: number) =>
      ask(agent(i), 'POST', `${core}/pods/${metadata.name}/eviction`, {})
    const expected = Array.from({ length: 6 }, (_, i) => (i < count ? 201 : 429))
    assert.equal(statusesOf(await Promise.all(items.map(evict))), expected)
  }
})

races('one Service gets a node port, which is free again after its deletion', async () => {
  const spec = { type: 'NodePort', selector: { app: 'x' }, ports: [{ port: 80, nodePort: 30_555 }] }
  for (const round of rounds) {
    const answers = await createAtAll(`${core}/services`, `port-${round}`, () => spec)
    assert.equal(statusesOf(answers), [201, 422, 422])
    const { body } = answers.find(({ status }) => status === 201)!
    await done(agent(0), 'DELETE', `${core}/services/${body.metadata.name}`, {})
    await converged()
  }
})

races('concurrent claims get different PersistentVolumes', async () => {
  for (const round of rounds) {
    const name = `disk-${round}`
    const common = { storageClassName: name, accessModes: ['ReadWriteOnce'] }
    const size = { storage: '1Mi' }
    await createAtAll('/api/v1/persistentvolumes', name, (i) => ({
      ...common,
      capacity: size,
      hostPath: { path: `${cluster.directory}/${name}-${i}` },
    }))
    await converged()
    const claim = { ...common, resources: { requests: size } }
    const answers = await createAtAll(`${core}/persistentvolumeclaims`, name, () => claim)
    const bound = answers.map(({ body }) => body.spec?.volumeName ?? body.message)
    assert.equal(bound.sort(), [`${name}-0`, `${name}-1`, `${name}-2`])
  }
})

races('all concurrent ResourceQuotas of a namespace apply', async () => {
  const limits = [{ pods: '3' }, { 'requests.cpu': '2' }, { 'requests.memory': '1Gi' }]
  for (const round of rounds) {
    await done(agent(0), 'POST', '/api/v1/namespaces', { metadata: { name: `team-${round}` } })
    await converged()
    const path = `/api/v1/namespaces/team-${round}/resourcequotas`
    await createAtAll(path, 'limit', (i) => ({ hard: limits[i] }))
    await converged()
    const { items } = await done(agent(0), 'GET', path)
    assert.equal(
      items.map(({ status }: Fields) => status.hard),
      limits,
    )
  }
})

races('a write at another agent builds on the write before it', async () => {
  const path = `${core}/configmaps/relay`
  const object = { metadata: { name: 'relay' }, data: { value: 'a' } }
  for (let i = 0; i < 12; i++) {
    await done(agent(i), 'POST', `${core}/configmaps`, object)
    await done(agent(i + 1), 'PATCH', path, { data: { value: 'b' } })
    // By a stale replica, this changes nothing.
    await done(agent(i), 'PATCH', path, { data: { value: 'a' } })
    const { data } = await done(agent(i + 2), 'PATCH', path, { data: { other: 'c' } })
    assert.equal(data, { value: 'a', other: 'c' })
    await done(agent(i), 'DELETE', path, {})
  }
})

races.run()
