/** A node whose share of the replicated state fills up. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stateSizeFeature } from '../../../node/features/state-size/feature.ts'
import { memberNamed, TestCluster } from './cluster.ts'

const test = suite('full state')

/** With one wide character each value takes twice the memory, so a share holds about 900 of them. */
const env = Object.fromEntries(['A', 'B', 'C'].map((name) => [name, '€'.padEnd(16_000, 'x')]))

function submit(cluster: TestCluster, id: string, version: number) {
  const tasks = [{ name: 'main', process: { command: ['serve', String(version)] }, env }]
  const spec = { id, count: 0, tasks }
  return cluster.request({ type: 'submit-job', spec, mode: 'upsert', ifMatch: null, copies: null })
}

function conditionsOf(cluster: TestCluster) {
  const feature = stateSizeFeature({ view: () => cluster.view(), isReady: () => true })
  return feature.conditions().map(({ code }) => code)
}

function untilEqual(cluster: TestCluster) {
  cluster.until(() => cluster.view('n1').digest() === cluster.view('n2').digest(), 'equal', 500)
}

const versionsOf = (cluster: TestCluster, id: string, node = 'n1') =>
  cluster
    .view(node)
    .history(id)
    .filter(({ field }) => field === 'spec').length

test('old versions go before a write is refused, also at a node that was down', () => {
  const cluster = new TestCluster(['n1', 'n2'])
  for (let job = 0; job < 150; job++) {
    if (job === 40) cluster.powerOff('n2')
    for (let version = 0; version < 8; version++)
      assert.ok(submit(cluster, `job-${job}`, version).ok, `version ${version} of job ${job}`)
  }
  cluster.start('n2')
  untilEqual(cluster)
  assert.equal(conditionsOf(cluster), [])
  for (const node of ['n1', 'n2']) {
    assert.is(versionsOf(cluster, 'job-0', node), 2)
    assert.is(versionsOf(cluster, 'job-149', node), 8)
    assert.is(cluster.view(node).job('job-0').spec.tasks[0].process.command[1], '7')
  }
  const { records } = cluster.view().counts()
  cluster.powerOff('n1')
  cluster.start('n1')
  cluster.settle()
  assert.is(cluster.view().counts().records, records, 'a restart brings none back')
})

test('beside an older agent nothing is trimmed, and a full node warns and still takes controls', () => {
  const cluster = new TestCluster(['n1', 'n2'])
  cluster.changeNode('n2', { trims: false })
  const warnedAt = []
  let written = 0
  while (submit(cluster, `job-${written >> 3}`, written).ok) {
    if (conditionsOf(cluster).includes('state-share-full')) warnedAt.push(written)
    assert.ok(++written < 2000, 'the share has a limit')
  }
  assert.is(Math.round((100 * warnedAt[0]) / written), 80)
  assert.is(versionsOf(cluster, 'job-0'), 8)
  assert.is(submit(cluster, 'one-more', 0).problem.code, 'storage-failed')
  const guard = { ifMatch: null, copies: null }
  for (const command of [
    { type: 'drain-node', member: memberNamed('n2'), draining: true, copies: null },
    { type: 'scale-job', job: 'job-0', count: 1, ...guard },
    { type: 'delete-job', job: 'job-1', ...guard },
  ])
    assert.ok(cluster.request(command).ok, command.type)
  assert.is(submit(cluster, 'job-1', 0).problem?.code, 'storage-failed')

  cluster.changeNode('n2', { trims: true })
  cluster.until(() => submit(cluster, 'one-more', 0).ok, 'the upgrade has made room', 2000)
  untilEqual(cluster)
  const trimOf = () => cluster.view().record(`trim/${memberNamed('n1')}`).body.upTo
  assert.ok(trimOf() > 0)
  cluster.changeNode('n2', { trims: false })
  cluster.until(
    () => submit(cluster, 'later', cluster.agents.now).ok && trimOf() === 0,
    'lifted',
    2000,
  )
})

test.run()
