/** What a node with a full share writes by itself still reaches the others (S3). */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { memberNamed, TestCluster } from './cluster.ts'

const test = suite('full share')

const task = { name: 'main', process: { command: ['serve'] }, resources: { cpu: 10, memory: 16 } }

/** The share of n1 is full, and only n1 takes instances. */
function fullCluster(): TestCluster {
  const config = { endedRetentionMs: 30_000 }
  const cluster = new TestCluster(['n1', 'n2', 'n3'], { config, shareWeight: 1_000_000 })
  cluster.cordon('n2', 'n3')
  for (let i = 0; set(cluster, `v${i}`, 'x'.repeat(16_000), 'n1').ok; i++);
  return cluster
}

function set(cluster: TestCluster, name: string, value: string | null, node: string) {
  return cluster.request({ type: 'set-variables', changes: { [name]: value }, copies: null }, node)
}

function submit(cluster: TestCluster, fields: object): void {
  const spec = { tasks: [task], ...fields }
  const reply = cluster.request(
    { type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null },
    'n2',
  )
  assert.ok(reply.ok, JSON.stringify(reply))
}

function untilEqual(cluster: TestCluster): void {
  cluster.settle()
  cluster.until(() => cluster.view('n1').digest() === cluster.view('n2').digest(), 'equal', 500)
}

/** The full node itself must still accept a deletion. */
function makeRoom(cluster: TestCluster): void {
  for (let i = 0; i < 45; i++) assert.ok(set(cluster, `v${i}`, null, i === 0 ? 'n1' : 'n3').ok)
}

test('instances are declined with a reason, and start once there is room', () => {
  const cluster = fullCluster()
  submit(cluster, { id: 'web', count: 60 })
  untilEqual(cluster)
  const saysWhy = (node: string) =>
    JSON.stringify(cluster.view(node).why('web')).includes('no-state-room')
  cluster.until(() => ['n1', 'n2', 'n3'].some(saysWhy), 'the reason is shown', 500)
  makeRoom(cluster)
  cluster.until(() => cluster.running('web').length === 60, 'all run', 500)
  untilEqual(cluster)
})

function reportLongConditions(cluster: TestCluster, count: number, names: string): void {
  submit(cluster, { id: 'web', count, tasks: [...names].map((name) => ({ ...task, name })) })
  cluster.until(() => cluster.running('web').length === count, 'all run')
  const conditions = [...'12345678'].map((code) => ({ code, message: '€'.padEnd(1000, 'x') }))
  for (const { member, body } of cluster.running('web'))
    for (const task of names)
      cluster.agents.tell(member, {
        type: 'task-examined',
        allocation: body.id,
        task,
        restarts: 0,
        conditions,
      })
  untilEqual(cluster)
  for (const { body } of cluster.running('web'))
    for (const each of body.tasks) assert.is(each.conditions.length, 8)
}

test('running tasks report their conditions with short messages', () => {
  reportLongConditions(fullCluster(), 2, 'abcdefg')
})

test('messages are also cut if a record would be too large', () => {
  const cluster = new TestCluster(['n1', 'n2'])
  reportLongConditions(cluster, 1, 'abcdefghijkl')
  cluster.start('n3')
  cluster.until(() => cluster.view('n3').digest() === cluster.view().digest(), 'n3 has all', 500)
})

test('volume checkpoints wait for room, and the instance with the volumes is still replaced', () => {
  const cluster = fullCluster()
  const volumes = [...'abcdefgh'].map((name) => ({ name, size: 1 }))
  for (let version = 0; version < 8; version++) {
    submit(cluster, { id: 'db', volumes, tasks: [{ ...task, env: { V: `${version}` } }] })
    const runs = () =>
      cluster.running('db')[0]?.body.version === cluster.view('n2').job('db').version
    cluster.until(runs, `version ${version} runs`, 500)
    untilEqual(cluster)
  }
  const isCheckpointed = ({ id, member }) => {
    const view = cluster.view('n2')
    const { life, changes } = view.record(`volume/${member}/${id}`).body.revisions.at(-1)
    return (
      view.record(`volume-checkpoint/${member}/${id}@${life}`)?.body.volume.revisions.at(-1)
        .changes === changes
    )
  }
  assert.not(cluster.view().volumes().every(isCheckpointed))
  makeRoom(cluster)
  cluster.until(() => cluster.view().volumes().every(isCheckpointed), 'all are written', 500)
})

test('proven versions wait for room', () => {
  const cluster = fullCluster()
  cluster.cordon('n1')
  cluster.apply({ type: 'cordon-node', member: memberNamed('n3'), cordoned: false, copies: null })
  const ids = Array.from({ length: 33 }, (_, i) => `job-${i}`)
  for (const id of ids)
    submit(cluster, { id, tasks: [{ ...task, env: { A: 'x'.repeat(14_000) } }] })
  untilEqual(cluster)
  const areProven = () => ids.every((id) => cluster.view('n2').record(`job/${id}/proven`))
  assert.not(areProven())
  makeRoom(cluster)
  cluster.until(areProven, 'all are proven', 500)
})

test.run()
