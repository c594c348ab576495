/** The table that follows changes must equal the one that is read whole. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  aliasNameOf,
  readAlias,
  readJob,
  readNodes,
  readOwnParts,
  readService,
  toNamed,
} from '../../../../node/features/discovery/read-table.ts'
import type { NameTable } from '../../../../node/features/discovery/table.ts'
import { withChanges } from '../../../../node/features/discovery/table-changes.ts'
import { TableReader } from '../../../../node/features/discovery/table-reader.ts'
import type { ClusterView } from '../../../../protocol/contract/view.ts'
import { usualRange } from '../../../../protocol/discovery/address-range.ts'
import { resolverOf } from '../../../../protocol/discovery/service-addresses.ts'
import { folderOf } from '../../../../protocol/records/job/job-id.ts'
import { memberNamed, TestCluster } from '../../api/cluster.ts'

const test = suite('names/table-reader')
const api = 'http://127.0.0.1:1'

function job(id: string, service: object, more: object = {}) {
  const tasks = [{ name: 'main', process: { command: ['serve'] }, ports: [{ name: 'http' }] }]
  const services = [{ name: 'web', port: 'http', ...service }]
  return { id, count: 2, tasks, services, update: { minHealthyTime: '1s' }, ...more }
}

function submit(cluster: TestCluster, spec: object) {
  cluster.request({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: 1 })
}

/** Reads the whole table at once. */
function readTable(view: ClusterView): NameTable {
  const nodes = readNodes(view)
  const folders = new Set(['', ...view.jobIds().map(folderOf)])
  const aliases = view.variables().flatMap(({ name }) => {
    const alias = aliasNameOf(name)
    return alias === undefined ? [] : [[alias, readAlias(view, name)]]
  })
  const jobs = [...new Set([...view.jobIds(), ...view.placedJobIds()])].flatMap((id) => {
    const slots = readJob(view, id, view.slots(id), (member) => nodes[member] !== undefined)
    return slots === undefined ? [] : [[id, slots]]
  })
  return {
    ...readOwnParts(view.self, api, usualRange),
    services: view.serviceNames().flatMap((name) => readService(view, name) ?? []),
    ...(aliases.length > 0 && { aliases: Object.fromEntries(aliases) }),
    slots: view.slots().flatMap((each) => toNamed(each) ?? []),
    resolvers: Object.fromEntries(
      [...folders].flatMap((folder) => {
        const address = view.address(resolverOf(folder))
        return address === undefined ? [] : [[folder, address]]
      }),
    ),
    nodes,
    jobs: Object.fromEntries(jobs),
  }
}

function comparable({ services, slots, ...rest }: NameTable) {
  const byName = (all) => Object.fromEntries(all.map((each) => [each.name, each]))
  return JSON.parse(JSON.stringify({ ...rest, services: byName(services), slots: byName(slots) }))
}

const id = fc.constantFrom('a', 'b', 'shop/a', 'shop/b')
const step = fc.oneof(
  fc
    .tuple(
      id,
      fc.constantFrom({}, { name: 'db' }, { nodePort: 30_001 }, { name: 'db', nodePort: 30_001 }),
      fc.constantFrom({}, { slotAddresses: true }, { count: 1, slotAddresses: true }),
    )
    .map((args) => (cluster: TestCluster) => submit(cluster, job(...args))),
  id.map((job) => (cluster: TestCluster) => {
    cluster.request({ type: 'delete-job', job, ifMatch: null, copies: 1 })
  }),
  fc.constantFrom('db.example.com', null).map((value) => (cluster: TestCluster) => {
    cluster.request({ type: 'set-variables', changes: { 'shop/x.cname': value }, copies: 1 })
  }),
  fc.constantFrom(
    (cluster: TestCluster) =>
      cluster.agents.network.running().includes(memberNamed('n3'))
        ? cluster.powerOff('n3')
        : cluster.start('n3'),
    (cluster: TestCluster) =>
      cluster.changeNode('n2', { host: `10.0.0.${cluster.agents.now % 200}` }),
  ),
)

test('the changes that are told add up to the whole table', async () => {
  const steps = fc.array(fc.tuple(step, fc.constantFrom(0, 50, 3000)), { minLength: 12 })
  const property = fc.property(steps, async (all) => {
    const cluster = new TestCluster(['n1', 'n2', 'n3'])
    const view = cluster.view()
    const reader = new TableReader(() => view)
    await reader.update()
    let told: NameTable = { ...readOwnParts(view.self, api, usualRange), ...reader.parts() }
    for (const [act, waitMs] of all) {
      act(cluster)
      cluster.agents.advance(waitMs)
      const changes = await reader.update()
      if (changes !== undefined) told = withChanges(told, changes)
      assert.equal(comparable(told), comparable(readTable(view)))
    }
  })
  await fc.assert(property, { numRuns: 12 })
})

test('only what is different is told', async () => {
  const cluster = new TestCluster(['n1'])
  const reader = new TableReader(() => cluster.view())
  cluster.submit(job('a', {}))
  cluster.submit(job('b', { name: 'db' }))
  await reader.update()
  assert.is(await reader.update(), undefined)
  cluster.apply({ type: 'delete-job', job: 'b', ifMatch: null, copies: 1 })
  assert.equal(await reader.update(), {
    services: { db: null },
    slots: {},
    resolvers: {},
    nodes: {},
    jobs: { b: null },
    aliases: {},
    demands: {},
  })
})

test('a node port passes to the next service when its owner is deleted', async () => {
  const cluster = new TestCluster(['n1'])
  const reader = new TableReader(() => cluster.view())
  cluster.submit(job('a', { nodePort: 30_001 }))
  cluster.submit(job('b', { name: 'db', nodePort: 30_001 }))
  await reader.update()
  cluster.apply({ type: 'delete-job', job: 'a', ifMatch: null, copies: 1 })
  assert.equal((await reader.update())?.services.db.nodePorts, { 30001: 80 })
})

test.run()
