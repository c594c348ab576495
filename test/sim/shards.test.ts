/** With shards, a few nodes hold the allocations of a job, and its hosts remain the source of truth. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { shardFindings } from '../../sim/checker/shards.ts'
import { follow } from '../../sim/machine/readers.ts'
import { Barrier } from '../../sim/network/network.ts'
import { sameAsFullCores } from './quiet/full-cores.ts'
import { allocationsAt, Cluster, second, tasks, tasksOn } from './sharded-cluster.ts'

const shards = suite('sim/shards')

function idsOf(machines) {
  return machines.map(({ id }) => id).sort()
}

for (const members of [10, 60])
  shards(`among ${members} nodes, only the host and three holders store an allocation`, () => {
    const cluster = new Cluster({ members, holders: 3 })
    cluster.submit({ count: 20 })
    cluster.assertAtRest()
    assert.equal(idsOf(cluster.informed()), idsOf(cluster.holders()))
    const { allocation } = cluster.metrics.work.records
    assert.ok(allocation <= 12 * 20, `${allocation} records`)
  })

shards('in a large cluster, lists and capacity reports share a few broadcasts', () => {
  const cluster = new Cluster({ members: 60, holders: 3, fullCoresOnly: true })
  let probed = 0
  cluster.isLost = (_from, _to, { exchange }) => {
    probed += exchange?.availability.filter(({ committed }) => committed.cpu > 0).length ?? 0
    return false
  }
  cluster.submit({ count: 40 }, 6)
  cluster.assertAtRest()
  const { records } = cluster.metrics.work.broadcasts
  assert.ok(records < 16, `${records} broadcasts`)
  assert.ok(probed < 40 * 60, `${probed} entries in probes`)
  const { availability } = cluster.machines[0].core.parts.placement
  for (const { id, runtime } of cluster.machines)
    assert.is(availability.get(id).committed.cpu, runtime.used().cpu)
})

shards('holders are in different racks, and in each site', () => {
  const labels = (index) => ({ site: index === 7 ? 'edge' : 'main', rack: `r${index % 2}` })
  const cluster = new Cluster({ holders: 3, labels })
  for (let i = 0; i < 20; i++) {
    cluster.submit({ id: `job-${i}`, count: 0 }, 0)
    const places = cluster.holders(`job-${i}`).map(({ labels }) => `${labels.site} ${labels.rack}`)
    assert.equal(places.sort(), ['edge r1', 'main r0', 'main r1'])
  }
})

for (const seconds of [0, 20])
  shards(
    `a job that loses all holders ${seconds} s after its start is rebuilt from its hosts`,
    () => {
      const cluster = new Cluster()
      cluster.submit({ count: 10 }, seconds)
      const holders = cluster.holders()
      const lost = tasksOn(holders)
      for (const machine of holders) machine.powerOff()
      cluster.run(30 * second)
      cluster.assertAtRest()
      assert.is(cluster.metrics.starts.tasks, 10 + lost)
    },
  )

shards('a steward that cannot get the records starts nothing twice, and says so', () => {
  const cluster = new Cluster()
  cluster.submit()
  const holders = cluster.holders()
  const lost = tasksOn(holders)
  cluster.isLost = (_from, _to, { type }) => type === 'shard-sync'
  for (const machine of holders) machine.powerOff()
  cluster.run(30 * second)
  assert.is(cluster.metrics.starts.tasks, 6)
  assert.is.not(cluster.holders()[0].core.view().knowledgeOf('web'), 'complete')
  assert.match(shardFindings(cluster)[0], /^S3/)
  cluster.isLost = () => false
  cluster.run(30 * second)
  cluster.assertAtRest()
  assert.is(cluster.metrics.starts.tasks, 6 + lost)
})

shards('records reach the steward through a holder if the direct link loses them', () => {
  const cluster = new Cluster()
  cluster.submit({ count: 0 }, 0)
  const [steward, holder] = cluster.holders()
  cluster.isLost = (from, to, { type }) =>
    type === 'shard-sync' && to === steward.id && from !== holder.id
  cluster.submit({}, 30)
  cluster.assertAtRest()
})

shards('duplicates stop after a network partition', () => {
  const cluster = new Cluster()
  cluster.submit({ count: 10 })
  const [few, many] = [new Set([0, 1, 2]), new Set([3, 4, 5, 6, 7, 8, 9])]
  const barriers = [new Barrier(few, many), new Barrier(many, few)]
  for (const barrier of barriers) cluster.network.raise(barrier)
  cluster.run(40 * second)
  assert.is(tasksOn(cluster.machines), 20)
  for (const barrier of barriers) cluster.network.lower(barrier)
  const areUnited = () =>
    cluster.machines.every(({ core }) => core.view().counts().members.alive === 10)
  assert.ok(cluster.runUntil(areUnited, 30 * second))
  cluster.run(3 * second)
  assert.is(tasksOn(cluster.machines), 10)
})

shards("no instance stops for a record that its host's list shows to be outdated", () => {
  const cluster = new Cluster({ members: 3, holders: 3 })
  cluster.submit({ count: 1 })
  const host = cluster.up().find((machine) => tasksOn([machine]) === 1)
  const others = cluster.up().filter((machine) => machine !== host)
  host.powerOff()
  cluster.run(40 * second)
  const running = () =>
    others.flatMap(({ runtime }) => runtime.running()).map((it) => it.allocation)
  const [replacement] = running()
  cluster.isLost = (from, to, { type }) => type === 'shard-sync' && [from, to].includes(host.id)
  host.start(others)
  cluster.run(60 * second)
  assert.equal(running(), [replacement])
  cluster.isLost = () => false
  cluster.run(30 * second)
  cluster.assertAtRest()
})

shards('the switch in both directions moves the records and restarts nothing', () => {
  const cluster = new Cluster({ holders: null })
  cluster.submit()
  for (const holders of [2, null, 3, 2]) {
    assert.ok(cluster.setHolders(holders).ok)
    cluster.run(20 * second)
    cluster.assertAtRest()
    assert.is(cluster.informed().length, holders ?? 10)
  }
  assert.is(cluster.metrics.starts.tasks, 6)
})

shards('replicas converge if a host dies between moving its records and listing them', () => {
  const cluster = new Cluster({ holders: null, members: 20 })
  cluster.submit()
  const steward = cluster.up()[0].core.view().stewardOf('web')
  const { member, body } = allocationsAt(cluster.up()[0]).findLast(
    (each) => each.member !== steward,
  )
  const atSteward = () => cluster.byId.get(steward).core.view().record(`alloc/${member}/${body.id}`)
  cluster.up()[0].request({ type: 'set-shard-holders', holders: 2, copies: null }, () => {})
  assert.ok(cluster.runUntil(() => atSteward().shard !== undefined, 20 * second))
  cluster.byId.get(member).powerOff()
  cluster.run(90 * second)
  cluster.assertAtRest()
})

shards('after the switch back, any node finds the losses that a quarantine can rest on', () => {
  const cluster = new Cluster()
  cluster.submit({}, 5)
  const holders = cluster.holders()
  const [victim, ...readers] = cluster.up().filter((it) => tasksOn([it]) && !holders.includes(it))
  victim.powerOff()
  cluster.run(20 * second)
  cluster.setHolders(null)
  cluster.run(90 * second)
  assert.ok(cluster.runUntil(() => readers.every((each) => follow(each, ['web'])), 20 * second))
  for (const reader of readers)
    assert.ok(allocationsAt(reader).some(({ member }) => member === victim.id))
})

shards('a large job stops in waves', () => {
  const cluster = new Cluster()
  const small = [{ ...tasks[0], resources: { cpu: 10, memory: 16 } }]
  cluster.submit({ count: 300, tasks: small }, 15)
  const running = () =>
    cluster.machines
      .flatMap(({ id, core }) => core.view().allocations({ member: id }))
      .filter(({ state }) => state === 'running').length
  const counts = [running()]
  cluster.up()[0].request({ type: 'delete-job', job: 'web', ifMatch: null, copies: null }, () => {})
  for (const ms of [80, 100, 150]) {
    cluster.run(ms * 1000)
    counts.push(running())
  }
  assert.equal(counts, [300, 50, 50, 0])
})

/** Deletes four jobs of 200 instances. Returns whether any still runs after 250 and 750 ms. */
function runAfterDeletion(holders, isChosen) {
  const cluster = new Cluster({ holders, members: 6 })
  const small = [{ ...tasks[0], resources: { cpu: 10, memory: 16 } }]
  const names = Array.from({ length: 24 }, (_, i) => `job-${i}`)
  for (const id of names) cluster.submit({ id, count: 0, tasks: small }, 0)
  const stewards = names.map((job) => cluster.up()[0].core.view().why(job).steward)
  const jobs = names.filter((_, i) => isChosen(stewards, i)).slice(0, 4)
  for (const id of jobs) cluster.submit({ id, count: 200, tasks: small }, 5)
  const running = () =>
    cluster.machines
      .flatMap(({ id, core }) => core.view().allocations({ member: id }))
      .filter(({ state }) => state === 'running').length
  assert.is(running(), 800)
  for (const job of jobs)
    cluster.up()[0].request({ type: 'delete-job', job, ifMatch: null, copies: null }, () => {})
  return [250, 500].map((ms) => {
    cluster.run(ms * 1000)
    return running() > 0
  })
}

const hasBusySteward = (stewards, i) =>
  stewards[i] === stewards.find((one) => stewards.filter((each) => each === one).length >= 4)
const hasOwnSteward = (stewards, i) => stewards.indexOf(stewards[i]) === i

shards('without shards, jobs that are deleted together take turns', () => {
  assert.equal(
    runAfterDeletion(null, () => true),
    [true, false],
  )
})

shards('with shards, only the jobs of one steward take turns', () => {
  assert.equal(runAfterDeletion(2, hasBusySteward), [true, false])
  assert.equal(runAfterDeletion(2, hasOwnSteward), [false, false])
})

const endsOfWait = {
  'its job is submitted again': (cluster) =>
    cluster.submit({ count: 1, tasks: [{ ...tasks[0], resources: { cpu: 1_000_000 } }] }, 0),
  'the deadline of a drain has passed': (cluster, host) =>
    cluster.ask({ type: 'drain-node', member: host.id, draining: true, deadlineMs: 1 }),
}
for (const [name, endWait] of Object.entries(endsOfWait))
  shards(`a stop does not wait for its turn once ${name}`, () => {
    const cluster = new Cluster({ holders: null, members: 6 })
    const small = [{ ...tasks[0], resources: { cpu: 1, memory: 4 } }]
    cluster.submit({ count: 1 }, 2)
    const host = cluster.machines.find(({ runtime }) => runtime.running().length > 0)
    const runsWeb = () => allocationsAt(host).some(({ state }) => state === 'running')
    cluster.submit({ id: 'large', count: 1800, tasks: small }, 8)
    for (const job of ['large', 'web']) {
      cluster.up()[0].request({ type: 'delete-job', job, ifMatch: null, copies: null }, () => {})
      cluster.run(0.15 * second)
    }
    assert.ok(runsWeb())
    endWait(cluster, host)
    assert.not(runsWeb())
    cluster.run(5 * second)
    assert.is(tasksOn(cluster.machines), 0)
  })

shards('a task that exits while its stop is queued is not restarted', () => {
  const cluster = new Cluster({ holders: null, members: 3, config: { stopWaveInstances: 1 } })
  const sleeps = { ...tasks[0], process: { command: ['sleep', '3'] } }
  cluster.submit({ count: 40, tasks: [sleeps] }, 0)
  cluster.ask({ type: 'delete-job', job: 'web', ifMatch: null })
  assert.ok(tasksOn(cluster.machines) > 30)
  const starts = () => cluster.machines.map(({ runtime }) => runtime.counts.started)
  const before = starts()
  cluster.run(10 * second)
  assert.equal(starts(), before)
})

shards('slots that were never placed delay no stop', () => {
  const cluster = new Cluster({ members: 3 })
  const ids = Array.from({ length: 8 }, (_, i) => `job-${i}`)
  const giant = [{ ...tasks[0], resources: { cpu: 1_000_000 } }]
  for (const id of ids) cluster.submit({ id, count: 10_000, tasks: giant }, 0)
  cluster.submit({}, 5)
  const stewardOf = (job) => cluster.up()[0].core.view().why(job).steward
  assert.ok(ids.map(stewardOf).includes(stewardOf('web')))
  for (const job of [...ids, 'web']) cluster.ask({ type: 'delete-job', job, ifMatch: null })
  assert.is(tasksOn(cluster.machines), 0)
})

shards('another holder answers readers while the steward does not', () => {
  const cluster = new Cluster()
  cluster.submit({ count: 3 })
  const [steward, holder] = cluster.holders()
  const outsider = cluster.machines.findLast((machine) => allocationsAt(machine).length === 0)
  const seen = () =>
    [outsider, holder].map(
      (each) => `${each.core.view().knowledgeOf('web')} ${allocationsAt(each).length}`,
    )
  cluster.isLost = (from, _to, { type }) => from === steward.id && /shard|forward/.test(type)
  for (const reader of [outsider, holder]) follow(reader, ['web'])
  cluster.run(3 * second)
  assert.equal(seen(), ['stale 3', 'stale 3'])
  cluster.isLost = () => false
  cluster.run(15 * second)
  assert.equal(seen(), ['complete 3', 'complete 3'])
})

const readers = {
  'a job that needs it': (cluster) => cluster.submit({ id: 'client', needs: ['web'] }),
  preemption: (cluster) => cluster.ask({ type: 'set-preemption', isOn: true }),
  'a lease': (cluster) => cluster.submit({ singleton: true }, 90),
}
for (const [name, addReader] of Object.entries(readers))
  shards(`${name} brings the allocations of a job back to all nodes`, () => {
    const cluster = new Cluster()
    cluster.submit()
    addReader(cluster)
    cluster.run(5 * second)
    cluster.assertAtRest()
    assert.is(cluster.informed().length, 10)
  })

shards(
  'a subscriber follows a job through the loss of its holders, until it loses interest',
  () => {
    const cluster = new Cluster()
    cluster.submit({ count: 2 })
    const reader = cluster.machines.findLast((machine) => allocationsAt(machine).length === 0)
    const knowledge = () => reader.core.view().knowledgeOf('web')
    const running = () => allocationsAt(reader).filter(({ state }) => state === 'running').length
    assert.is(knowledge(), 'unknown')
    follow(reader, ['web'])
    cluster.run(second / 2)
    assert.equal([knowledge(), running()], ['complete', 2])
    for (const machine of cluster.holders()) machine.powerOff()
    assert.ok(cluster.runUntil(() => knowledge() === 'stale', 10 * second, second / 100))
    cluster.run(20 * second)
    cluster.submit({ count: 3 }, 0)
    assert.equal([knowledge(), running()], ['complete', 3])
    cluster.run(420 * second)
    assert.is.not(knowledge(), 'complete')
    assert.equal(idsOf(cluster.informed()), idsOf(cluster.holders()))
  },
)

shards('the setting is refused with one holder, and with an agent that lacks shards', () => {
  const cluster = new Cluster({ holders: null })
  assert.is(cluster.setHolders(1).problem.code, 'invalid')
  const older = cluster.machines[5]
  const { holdsShards: _, ...node } = older.node
  older.receive({ type: 'node-changed', node })
  cluster.run(second)
  older.powerOff()
  cluster.run(10 * second)
  assert.match(cluster.setHolders(3).problem.detail, older.name)
})

shards('quiet members do the same as full cores', () => {
  sameAsFullCores((fullCoresOnly) => {
    const cluster = new Cluster({ members: 60, encode: false, fullCoresOnly })
    cluster.submit()
    for (const machine of cluster.holders()) machine.powerOff()
    cluster.run(30 * second)
    cluster.assertAtRest()
    return { hash: cluster.traceHash(), events: cluster.events }
  })
})

shards('a host answers each uncordon with a list, also if it was not cordoned', () => {
  const cluster = new Cluster()
  cluster.submit()
  const [asked, host] = cluster.up()
  for (const cordoned of [true, false, false]) {
    assert.ok(cluster.ask({ type: 'cordon-node', member: host.id, cordoned }).ok)
    cluster.run(10 * second)
    assert.not(asked.core.view().owesList(host.id))
  }
})

shards.run()
