/** The gate for automatic deletions, and the limits of its log. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ControllerSet } from '../../../node/base/controller/controller-set.ts'
import { mustRunControllers } from '../../../node/compat/kubernetes/store/acting.ts'
import { expiryController } from '../../../node/features/deletions/expiry.ts'
import { type Deletion, DeletionGate } from '../../../node/features/deletions/gate.ts'
import { copyBytesMax } from '../../../node/features/deletions/log.ts'
import { versionsOf } from '../../../node/features/deletions/versions.ts'
import { VirtualTimers } from '../../../scripts/testbed/worlds/virtual-timers.ts'
import { TestBackend } from '../api/backend.ts'
import { memberNamed, nameOf, TestCluster } from '../api/cluster.ts'

const test = suite('automatic deletions')
const subject = { kind: 'thing', name: 'größe', reason: 'it is unused' }
const reversible = { quorum: 'all-but-one' }

class Scene {
  readonly cluster: TestCluster
  readonly gate: DeletionGate
  readonly timers = new VirtualTimers()
  questions = 0
  deleted = 0
  onQuestion = () => {}

  constructor(...names: string[]) {
    this.cluster = new TestCluster(names)
    this.gate = new DeletionGate({
      backend: new TestBackend(this.cluster, 'n1'),
      timers: this.timers,
      logger: { info() {} },
      versionsAt: (member, hashes) => {
        this.questions++
        this.onQuestion()
        return versionsOf(this.cluster.view(nameOf(member)), hashes)
      },
    })
  }

  /** Resolves with whether one of them waits. */
  async delete(...all: Partial<Deletion>[]): Promise<boolean> {
    const base = { ...subject, isStillDue: () => true, carryOut: async () => this.deleted++ }
    const results = Promise.all(all.map((each) => this.gate.delete([{ ...base, ...each }])))
    for (;;) {
      const done = await Promise.race([this.timers.advance(500), results])
      if (done !== undefined) return done.some(Boolean)
    }
  }

  kill(name: string): void {
    this.cluster.agents.kill(memberNamed(name))
    this.cluster.until(
      () => this.cluster.view().memberState(memberNamed(name)) === 'down',
      'it is down',
    )
  }

  async expire(): Promise<string[]> {
    const set = new ControllerSet({ warn: assert.unreachable }, this.timers)
    set.run(expiryController(this.gate, () => this.cluster.view()))
    for (let i = 0; i < 20; i++) await this.timers.advance(10_000)
    set.stop()
    return this.gate.log.entries().map(({ name }) => name)
  }
}

test('a freeze during a proof does not delay the next one', async () => {
  const scene = new Scene('n1', 'n2')
  scene.onQuestion = () => scene.timers.freeze(600_000)
  await scene.delete({})
  scene.onQuestion = () => {}
  const before = scene.timers.now()
  assert.is(await scene.delete({}), false)
  assert.ok(scene.timers.now() - before < 60_000)
})

test('concurrent deletions share a proof, and each is checked after it', async () => {
  const scene = new Scene('n1', 'n2', 'n3')
  await scene.delete(...Array(50).fill({ isRoutine: true }), {
    isStillDue: () => scene.questions === 0,
  })
  assert.equal([scene.questions, scene.deleted, scene.gate.log.ids()], [2, 50, []])
})

test('one dead node of three stops only what needs all nodes, and two stop everything', async () => {
  const scene = new Scene('n1', 'n2', 'n3')
  scene.kill('n3')
  assert.equal([await scene.delete(reversible), await scene.delete({})], [false, true])
  scene.kill('n2')
  assert.ok(await scene.delete(reversible))
  assert.is(scene.deleted, 1)
  assert.match(scene.gate.waiting()[0]!.waitsFor, 'n2, n3')
})

test('a node that lacks a write of this one holds back what needs all nodes', async () => {
  const scene = new Scene('n1', 'n2', 'n3')
  const { cluster } = scene
  cluster.apply({ type: 'set-variables', changes: { a: '1' }, copies: null })
  cluster.agents.network.partition([memberNamed('n3')], ['n1', 'n2'].map(memberNamed))
  cluster.request({ type: 'set-variables', changes: { a: null }, copies: 1 })
  assert.equal([await scene.delete({}), await scene.delete(reversible)], [true, false])
})

test('a copy is encrypted, and is kept only if its object went', async () => {
  const scene = new Scene('n1')
  const copy = () => 'password'.repeat(40_000)
  await scene.delete({ copy }, { copy, carryOut: async () => false })
  const { log } = scene.gate
  assert.equal(
    log.entries().map((entry) => [entry.name, log.copyOf(entry) === copy()]),
    [['größe', true]],
  )
  assert.not.match(JSON.stringify(scene.cluster.view().documents()), 'password')
})

test('a deletion that keeps failing stores one copy', async () => {
  const scene = new Scene('n1')
  const failing = { copy: () => 'x', carryOut: () => Promise.reject(new Error('refused')) }
  for (let i = 0; i < 3; i++) assert.is(await scene.delete(failing).catch(String), 'Error: refused')
  assert.is(scene.gate.log.ids().length, 1)
})

test('an entry expires after a day, but a copy waits for a missing node', async () => {
  const scene = new Scene('n1', 'n2')
  const { cluster } = scene
  await scene.delete({ name: 'plain' }, { name: 'copied', copy: () => 'x' })
  assert.is((await scene.expire()).length, 2)
  for (const name of ['n1', 'n2']) cluster.agents.kill(memberNamed(name))
  cluster.agents.network.advance(25 * 3_600_000)
  cluster.agents.start(memberNamed('n1'))
  cluster.agents.advance(30_000)
  assert.equal(await scene.expire(), ['copied'])
  cluster.start('n2')
  cluster.until(() => cluster.agents.areEqual(), 'they have merged')
  assert.equal(await scene.expire(), [])
  assert.equal(cluster.view().documents(), [])
})

test('the oldest copy makes room', async () => {
  const scene = new Scene('n1')
  await scene.delete({ name: 'old', copy: () => 'x' })
  await scene.delete({ name: 'new', copy: () => 'x'.repeat(copyBytesMax) })
  assert.equal(await scene.expire(), ['new'])
})

test('only documents of Kubernetes start its controllers', () => {
  const cluster = new TestCluster(['n1'])
  const starts = [
    'mesos:used',
    'mesos/a/b',
    'dcos:app:a',
    'backup:status',
    'deleted:1',
    'shop/web',
  ].filter((name) => {
    const documents = [{ name, body: { text: '' } }]
    cluster.apply({ type: 'write-together', documents, steps: [], copies: null })
    return mustRunControllers(cluster.view())
  })
  assert.equal(starts, ['shop/web'])
})

test.run()
