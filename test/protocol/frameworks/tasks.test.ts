/** The updates of tasks, and what becomes of frameworks whose streams end. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandOf } from '../../../protocol/frameworks/changes.ts'
import { forgetting } from '../../../protocol/frameworks/keeper.ts'
import { frameworkTimes } from '../../../protocol/frameworks/limits.ts'
import { put, taskName, tasksIn } from '../../../protocol/frameworks/records.ts'
import { Cluster } from './cluster.ts'

const tasks = suite('protocol/frameworks/tasks')

const whole = (id: string, end: string) => [`${id} STARTING`, `${id} RUNNING`, `${id} ${end}`]

/** The task `one` runs on b, and a holds the stream. */
function running(more: Parameters<Cluster['subscribe']>[1] = {}) {
  const cluster = new Cluster()
  const client = cluster.subscribe('a', more)
  client.launch('one', 'b')
  cluster.advance(3000)
  assert.equal(client.updates(), ['one STARTING', 'one RUNNING'])
  return { cluster, client, isRunning: () => cluster.agents.tasks().length > 0 }
}

tasks('an update comes again until it is acknowledged, and the next holder goes on with it', () => {
  const cluster = new Cluster()
  const first = cluster.subscribe('a')
  first.acknowledges = false
  first.launch('one', 'b', { command: ['crash', '100', '0'] })
  cluster.advance(13_000)
  const sent = first.take('update').map(({ status }) => status)
  assert.equal(sent, [sent[0], sent[0]])
  first.holder.acknowledge(first.view, 'one', 'f'.repeat(32))
  cluster.advance(1000)
  assert.equal(first.updates(), [], 'another uuid means nothing')
  first.holder.acknowledge(first.view, 'one', sent[0]!.uuid!)
  cluster.advance(1000)
  const [unacknowledged] = first.take('update')
  cluster.agents.kill('a')
  const second = cluster.subscribe('c')
  cluster.advance(8000)
  assert.equal(
    second.events.find(({ type }) => type === 'update'),
    unacknowledged,
  )
  assert.equal(second.updates(), ['one RUNNING', 'one FINISHED'])
})

tasks(
  'of two tasks with one id from both sides of a partition, that of the newer stream stays',
  () => {
    const cluster = new Cluster()
    const old = cluster.subscribe('a')
    cluster.advance(2000)
    cluster.agents.network.partition(['a'], ['b', 'c'])
    cluster.advance(15_000)
    const next = cluster.subscribe('b')
    next.launch('one', 'c')
    cluster.advance(1000)
    old.launch('one', 'a')
    cluster.advance(8000)
    assert.is(cluster.agents.tasks().length, 2)
    cluster.agents.network.healAll()
    cluster.advance(30_000)
    assert.equal(
      cluster.agents.tasks(() => 'one'),
      ['one@c'],
    )
    assert.equal(next.updates(), ['one STARTING', 'one RUNNING'])
  },
)

tasks('an agent that is cut off calls no task unknown, and answers after the cut', () => {
  const cluster = new Cluster()
  const first = cluster.subscribe('b')
  cluster.advance(2000)
  cluster.agents.network.partition(['a'], ['b', 'c'])
  first.launch('one', 'c')
  cluster.advance(20_000)
  const second = cluster.subscribe('a')
  second.holder.reconcile([{ id: 'one' }])
  cluster.advance(8000)
  assert.equal(second.updates(), [])
  cluster.agents.network.healAll()
  cluster.advance(20_000)
  assert.ok(second.updates().includes('(one RUNNING)'))
})

tasks('a task ends as its program does, and its id is free once that is acknowledged', () => {
  const cluster = new Cluster()
  const client = cluster.subscribe('a')
  for (const [code, end] of [
    ['3', 'FAILED'],
    ['0', 'FINISHED'],
  ] as const) {
    client.launch('one', 'b', { command: ['crash', '10', code] })
    assert.ok(client.holder.task('one'))
    cluster.advance(4000)
    assert.equal(client.updates(), whole('one', end))
    assert.not.ok(client.holder.task('one'))
  }
  client.holder.reconcile([{ id: 'one' }, { id: 'two' }, { id: 'three', member: 'b' }])
  cluster.advance(1000)
  assert.equal(client.updates(), ['(one FINISHED)', '(two UNKNOWN)', '(three GONE)'])
  assert.is(cluster.agents.starts.length, 2)
  const view = cluster.view()
  assert.equal(forgetting(view, tasksIn(view)), [])
  const later = { ...view, time: () => view.time() + frameworkTimes.completedMs }
  cluster.must('a', commandOf(forgetting(later, tasksIn(view))))
  assert.equal(view.jobIds(), [])
  assert.equal(
    view.documents('mesos:').map(({ name }) => name.split(':')[1]),
    ['framework', 'used'],
  )
})

tasks('a task is killed by its framework, or by somebody who stops its job', () => {
  const { cluster, client, isRunning } = running({ capabilities: ['TASK_KILLING_STATE'] })
  client.holder.kill({ id: 'one' }, { at: 1 })
  client.launch('two', 'c')
  cluster.advance(3000)
  assert.equal(client.updates().sort(), [
    'one KILLED',
    'one KILLING',
    'two RUNNING',
    'two STARTING',
  ])
  const { job } = client.holder.task('two')!
  cluster.must('b', { type: 'delete-job', job, ifMatch: null, copies: null })
  cluster.advance(3000)
  assert.equal(client.updates(), ['two KILLED'])
  assert.not.ok(isRunning())
})

tasks('a task that is not admitted is dropped with the reason, and never starts later', () => {
  const cluster = new Cluster()
  const client = cluster.subscribe('a')
  client.launch('one', 'b', { cpu: 3000 })
  cluster.advance(1000)
  client.launch('two', 'b', { cpu: 3000 })
  cluster.advance(frameworkTimes.admissionMs + 3000)
  const { status } = client.take('update').at(-1)!
  assert.is(status.state, 'TASK_DROPPED')
  assert.match(status.message!, 'cpu: needs 3000, 1000 free')
  client.holder.kill({ id: 'one' }, { at: 1 })
  cluster.advance(10_000)
  assert.equal([client.updates(), cluster.agents.starts.length], [['one KILLED'], 1])
})

tasks('the task of a member that stays away is gone, and is stopped when that comes back', () => {
  const { cluster, client, isRunning } = running()
  const quota = { limit: { cpu: 500 } }
  cluster.must('a', { type: 'set-quota', folder: 'shop', quota, copies: 3 })
  cluster.agents.kill('b')
  cluster.advance(frameworkTimes.agentGraceMs - 2000)
  assert.equal(client.updates(), [])
  cluster.advance(8000)
  assert.equal(client.updates(), ['one GONE'])
  assert.equal(client.take('member-lost'), [{ type: 'member-lost', member: 'b' }])
  assert.is(cluster.view().quotas().quotas[0]!.used.cpu, 0)
  cluster.start('b')
  cluster.advance(8000)
  assert.equal([client.updates(), isRunning()], [[], false])
})

tasks('the task of a member that has left is gone within seconds', () => {
  const { cluster, client } = running({ checkpoints: true })
  cluster.agents.tell('b', { type: 'leave-requested', keepTasks: false })
  cluster.advance(frameworkTimes.catchUpMs + 7000)
  assert.equal(client.updates(), ['one GONE'])
})

tasks('a framework that knows of partitions keeps such a task', () => {
  const { cluster, client, isRunning } = running({ capabilities: ['PARTITION_AWARE'] })
  cluster.agents.kill('b')
  cluster.advance(frameworkTimes.agentGraceMs + 6000)
  client.holder.reconcile([])
  cluster.advance(1000)
  cluster.start('b')
  cluster.advance(8000)
  assert.equal(client.updates(), ['(one UNREACHABLE)', '(one UNREACHABLE)', '(one RUNNING)'])
  assert.ok(isRunning())
  cluster.agents.powerOff('b')
  cluster.advance(frameworkTimes.agentGraceMs + 6000)
  cluster.must('a', { type: 'forget-node', member: 'b', copies: null })
  cluster.advance(3000)
  assert.equal(client.updates(), ['(one UNREACHABLE)', 'one GONE'])
})

tasks('a new subscription ends the older stream, and failover_timeout ends the framework', () => {
  const { cluster, client, isRunning } = running()
  const second = cluster.subscribe('c', { failoverMs: 20_000 })
  cluster.advance(2000)
  assert.equal(client.take('error'), [{ type: 'error', message: 'Framework failed over' }])
  second.close()
  cluster.advance(18_000)
  assert.ok(isRunning() && cluster.framework()!.disconnectedAt)
  cluster.advance(6000)
  assert.ok(!isRunning() && cluster.framework()!.removedAt)
})

tasks('a framework whose holder has died has ten minutes, also without a failover_timeout', () => {
  const { cluster, isRunning } = running({ failoverMs: 0 })
  cluster.agents.kill('a')
  cluster.advance(frameworkTimes.cutOffMs, 2000)
  assert.ok(isRunning())
  cluster.advance(30_000, 2000)
  assert.ok(!isRunning() && cluster.framework('b')!.removedAt)
})

tasks(
  'a holder that is cut off harms nothing of a framework that has gone to another agent',
  () => {
    const { cluster, client, isRunning } = running({ failoverMs: 0 })
    client.acknowledges = false
    for (const other of ['b', 'c']) cluster.agents.network.cut('a', other)
    cluster.advance(5000)
    const second = cluster.subscribe('c', { failoverMs: 0 })
    cluster.advance(frameworkTimes.agentTimeoutMs + 20_000, 1000)
    assert.is(client.updates()[0], 'one GONE', 'nobody listens to this')
    client.close()
    cluster.advance(5000)
    cluster.agents.network.healAll()
    cluster.advance(40_000, 1000)
    assert.ok(cluster.agents.areEqual() && isRunning())
    assert.equal(cluster.framework(), JSON.parse(JSON.stringify(second.holder.framework)))
    assert.equal([second.updates(), second.take('error')], [[], []])
  },
)

/** The streams at a and c begin on two sides of a network partition. The one at c has the later time. */
function concurrentStreams() {
  const cluster = new Cluster()
  cluster.agents.network.partition(['a'], ['b', 'c'])
  cluster.advance(20_000)
  const earlier = cluster.subscribe('a')
  cluster.advance(2000)
  return { cluster, earlier, later: cluster.subscribe('c') }
}

tasks('of two concurrent streams, the later one stays', () => {
  const { cluster, earlier, later } = concurrentStreams()
  cluster.agents.network.healAll()
  cluster.advance(60_000)
  assert.equal(earlier.take('error'), [{ type: 'error', message: 'Framework failed over' }])
  assert.equal(later.take('error'), [])
  assert.is(cluster.framework()!.stream.member, 'c')
})

tasks('the later of two concurrent streams stays, although it was taken for dead', () => {
  const { cluster, earlier, later } = concurrentStreams()
  cluster.agents.network.healAll()
  cluster.agents.network.partition(['a', 'b'], ['c'])
  cluster.advance(60_000)
  assert.equal(earlier.take('error'), [])
  cluster.agents.network.healAll()
  cluster.advance(60_000)
  assert.equal([earlier.take('error').length, later.take('error').length], [1, 0])
  assert.is(cluster.framework()!.stream.member, 'c')
})

tasks(
  'a contested stream ends also without a quorum, so that its scheduler subscribes again',
  () => {
    const cluster = new Cluster({}, ['a', 'b'])
    cluster.agents.network.partition(['a'], ['b'])
    cluster.advance(20_000)
    const earlier = cluster.subscribe('a')
    cluster.advance(2000)
    cluster.subscribe('b')
    cluster.agents.network.healAll()
    while (cluster.framework()!.stream.member === 'a') cluster.advance(250)
    cluster.agents.kill('b')
    cluster.advance(frameworkTimes.contestMs + 1000)
    assert.is(earlier.take('error').length, 1)
  },
)

for (const count of [2, 12])
  tasks(`a stream that was replaced ${count} times ends at once, although no other is open`, () => {
    const { cluster, client } = running()
    cluster.agents.network.partition(['a'], ['b', 'c'])
    cluster.advance(20_000)
    for (let i = 0; i < count; i++) cluster.subscribe('c').close()
    cluster.advance(3000)
    cluster.agents.network.healAll()
    while (cluster.framework()!.stream.member === 'a') cluster.advance(250)
    assert.equal(client.take('error'), [{ type: 'error', message: 'Framework failed over' }])
  })

// A wrong clock can make the only stream of a framework look like the earlier one.
for (const restarts of [true, false])
  tasks(`a concurrent stream that has died ends no other (restarts: ${restarts})`, () => {
    const { cluster, earlier } = concurrentStreams()
    cluster.agents.kill('c')
    if (restarts) cluster.start('c')
    cluster.agents.network.healAll()
    cluster.advance(60_000)
    assert.equal(earlier.take('error'), [])
    assert.is(cluster.framework('b')!.stream.member, 'a')
    earlier.launch('one', 'b')
    cluster.advance(3000)
    assert.equal(earlier.updates(), ['one STARTING', 'one RUNNING'])
  })

tasks('a stream with malformed predecessors does not stop the holder', () => {
  const { cluster, client } = running()
  const { framework } = client.holder
  const stream = { ...framework.stream, id: 'other', since: framework.stream.since + 1, earlier: 7 }
  const documents = [put(`mesos:framework:${framework.key}`, { ...framework, stream })]
  cluster.must('a', commandOf([{ documents, steps: [] }]))
  cluster.advance(1000)
  assert.is(cluster.framework(), undefined)
})

tasks('a document under a name that is not its own is not changed without end', () => {
  const cluster = new Cluster({}, ['a'])
  const { framework } = cluster.subscribe('a').holder
  const other = { ...framework, key: 'other', stream: { ...framework.stream, id: 'gone' } }
  cluster.must('a', commandOf([{ documents: [put('mesos:framework:stray', other)], steps: [] }]))
  cluster.advance(30_000)
  const digest = cluster.view().digest()
  cluster.advance(3000)
  assert.is(cluster.view().digest(), digest)
})

tasks('a task whose report can have no name holds up the reports of no other', () => {
  const { cluster, client } = running()
  const task = { ...tasksIn(cluster.view())[0]!, key: 'k'.repeat(219), id: 'long' }
  cluster.must('a', commandOf([{ documents: [put(taskName(task), task)], steps: [] }]))
  cluster.advance(1000)
  client.launch('two', 'b')
  cluster.advance(3000)
  assert.equal(client.updates(), ['two STARTING', 'two RUNNING'])
})

tasks.run()
