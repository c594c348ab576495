import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { migrateFormat1 } from '../../../../node/data/formats/format-1.ts'
import { withInheritedPolicy } from '../../../../node/data/formats/open-format.ts'
import { recordWrite } from '../../../../protocol/replication/journaled-records.ts'

const test = suite('formats/format-1')
const own = { data: join(tmpdir(), 'starling-never-made'), key: undefined }
let counter = 0

function entry(key: string, body: object | null, author = 'self') {
  counter += 1
  const signature = new Uint8Array(64)
  return recordWrite({ author, counter, key, stamp: counter, replaces: null, body, signature })
}

function node(member: string, rest: object = {}) {
  const capacity = { cpu: 1, memory: 1, disk: 0, gpu: 0 }
  const body = { name: member, addresses: [], labels: {}, capacity, runtimes: [], host: 'h' }
  return entry(`node/${member}`, { ...body, version: '0.1.0', awayUntil: null, ...rest }, member)
}

const job = (id: string, task: object, author?: string) =>
  entry(
    `job/${id}/spec`,
    { generation: 1, spec: { id, tasks: [{ name: 'main', ...task }] } },
    author,
  )

const mounting = (...sources: string[]) => ({
  docker: { image: 'x', mounts: sources.map((source) => ({ source, target: '/m' })) },
})

const migrate = (...entries) => migrateFormat1({ self: 'self', entries, own })

test('a new directory, and one of a later format, inherit nothing', async () => {
  assert.is(await migrate(), undefined)
  assert.is(await migrate(node('self', { keys: ['k'] }), job('a', mounting('/srv'))), undefined)
})

test('the policy has the paths of all kept versions, and none of a deleted job', async () => {
  const deleted = [job('gone', mounting('/gone')), entry('job/gone/spec', null)]
  const versions = [job('a', mounting('/old')), job('a', mounting('/new', 'named-volume'))]
  const socket = job('b', mounting('/var/run/docker.sock'))
  const { policy } = await migrate(node('self'), ...deleted, ...versions, socket)
  assert.equal(policy, { 'host-paths': ['default', '/new', '/old', '/var/run/docker.sock'] })
})

test('jobs that no list of paths can allow get all of them', async () => {
  const many = Array.from({ length: 70 }, (_, i) => job(`j${i}`, mounting(`/srv/${i}`)))
  for (const jobs of [[job('a', mounting('/'))], many])
    assert.equal((await migrate(node('self'), ...jobs)).policy, { 'host-paths': ['all'] })
})

test('only tasks that an old node has written keep the old rules', async () => {
  const task = { process: { command: ['echo', '$A'] } }
  const nodes = [node('self'), node('old'), node('new', { keys: ['k'] })]
  const count = async (author: string, given = task) =>
    (await migrate(...nodes, job('a', given, author))).tasks.length
  assert.equal([await count('old'), await count('forgotten'), await count('new')], [1, 1, 0])
  assert.is(await count('old', { process: { command: ['echo'] } }), 0)
})

test('a setting of the operator replaces the inherited one', () => {
  const inherited = { policy: { 'host-paths': ['/srv'], processes: ['plain'] }, tasks: [] }
  const policyOf = (policy: object, isApiOpen: boolean) =>
    withInheritedPolicy({ policy, isApiOpen }, inherited, { warn() {} })
  assert.equal(policyOf({}, true), { 'host-paths': ['/srv'] })
  assert.equal(policyOf({}, false), inherited.policy)
  const own = { 'host-paths': [], processes: ['isolated'] }
  assert.equal(policyOf(own, false), own)
})

test.run()
