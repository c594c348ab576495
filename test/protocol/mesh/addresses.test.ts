/** Allocations get their mesh addresses at admission, and a rolling update replaces those that are outdated. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kinds } from '../../../protocol/records/kinds.ts'
import { blockAround, nodeAddressIn } from '../../../protocol/records/mesh-range.ts'
import { Machine, node, spec, task } from '../worlds/machine.ts'
import { MeshCluster, second, service } from './cluster.ts'

const addresses = suite('protocol/mesh/addresses')

const members = ['a', 'b', 'c']
const update = { minHealthyTime: '1s' }
const pinnedTo = (value: string) => [{ attribute: 'node.name', operator: '=', value }]
const withoutPorts = { services: [] }

function meshOn(): MeshCluster {
  const cluster = new MeshCluster(members)
  cluster.set()
  cluster.advance(5 * second)
  return cluster
}

function assertOnMesh(cluster: MeshCluster, job: string, count: number, isOn = true): void {
  const running = cluster.running(job)
  assert.is(running.length, count, `${job} runs ${running.length} instances`)
  for (const { member, body } of running) {
    const block = isOn ? cluster.view().blockOf(member)! : undefined
    assert.is(body.host, block && nodeAddressIn(block), body.id)
    assert.is(body.address && blockAround(body.address), block, body.id)
  }
}

/** Each job with the number of its slots that must stay healthy. */
const jobs: readonly (readonly [name: string, fields: object, least: number, task?: object])[] = [
  ['plain', {}, 3],
  ['stop-first', { update: { ...update, order: 'stop-first' } }, 2],
  ['singleton', { singleton: true }, 2],
  ['volume', { volumes: [{ name: 'data', size: 1 }] }, 2],
  ['stable', {}, 2, { ports: [{ name: 'http', stable: true }] }],
  ['fixed', {}, 2, { ports: [{ name: 'http', host: 8080 }] }],
  ['unique', { constraints: [{ attribute: 'node.name', operator: 'unique' }] }, 3],
  ['large', { update: { ...update, minHealthy: 2 } }, 2, { resources: { cpu: 3000 } }],
  ['system', { type: 'system', count: 1 }, 2],
]

for (const [name, fields, least, ofTask] of jobs)
  addresses(`a job of the kind ${name} rolls on and off, and keeps ${least} of 3 healthy`, () => {
    const cluster = new MeshCluster(members)
    cluster.submit(service('web', fields, ofTask))
    cluster.advance(30 * second)
    assertOnMesh(cluster, 'web', 3, false)
    for (const isOn of [true, false]) {
      const before = cluster.agents.starts.length
      assert.ok(cluster.set({ isOn }).ok)
      cluster.advance(90 * second, () => {
        const { healthy } = cluster.view().job('web')!
        assert.ok(healthy >= least, `${healthy} are healthy`)
      })
      assertOnMesh(cluster, 'web', 3, isOn)
      assert.is(cluster.agents.starts.length - before, 3, 'each instance is replaced once')
      assert.equal(cluster.view().meshUse(), { meshed: isOn ? 3 : 0, plain: isOn ? 0 : 3 })
      const hosts = cluster
        .view()
        .service('web')!
        .endpoints.map(({ host }) => host)
      assert.equal(
        new Set(hosts),
        new Set(cluster.running('web').map(({ member, body }) => body.host ?? member)),
      )
    }
  })

addresses('a running batch is left to finish, and keeps the mesh in use', () => {
  const cluster = meshOn()
  cluster.submit({ ...service('work', withoutPorts), type: 'batch', update: undefined })
  cluster.advance(5 * second)
  cluster.set({ isOn: false })
  cluster.advance(30 * second)
  assertOnMesh(cluster, 'work', 3)
  assert.equal([cluster.view().meshUse().meshed, cluster.view().meshOutdated()], [3, []])
  const refused = cluster.set({ cidr: '10.200.0.0/16' })
  assert.is(!refused.ok && refused.problem.code, 'exists')
})

addresses('the instances of a paused rollout get addresses, and keep their version', () => {
  const cluster = new MeshCluster(members)
  const canary = { update: { ...update, canary: 1 } }
  cluster.submit(service('web', canary))
  cluster.advance(10 * second)
  cluster.submit(
    service('web', canary, { process: { command: ['sleep', '2000'], ownAddress: true } }),
  )
  cluster.advance(10 * second)
  const before = cluster.agents.running('web')
  cluster.set()
  cluster.advance(60 * second, () => assert.ok(cluster.view().job('web')!.healthy >= 3))
  assertOnMesh(cluster, 'web', before.length)
  assert.equal(cluster.agents.running('web'), before)
})

addresses(
  'the old instances of a paused rollout get addresses once their nodes can give them',
  () => {
    const cluster = meshOn()
    const canary = { update: { ...update, canary: 1 } }
    for (const member of members) cluster.reports.set(member, {})
    cluster.advance(second)
    cluster.submit(service('web', canary))
    cluster.advance(10 * second)
    cluster.submit(
      service('web', canary, { process: { command: ['sleep', '2000'], ownAddress: true } }),
    )
    cluster.advance(10 * second)
    const before = cluster.agents.running('web')
    cluster.reports.clear()
    cluster.advance(60 * second, () => assert.ok(cluster.view().job('web')!.healthy >= 3))
    assertOnMesh(cluster, 'web', before.length)
    assert.equal(cluster.agents.running('web'), before)
  },
)

const volume = { name: 'data', size: 1 }

for (const [what, before, after] of [
  ['shares its volume', { volumes: [volume] }, { volumes: [{ ...volume, sharedAs: 'web' }] }],
  ['ends a singleton', { singleton: true }, {}],
] as const)
  addresses(`an update that ${what} goes on although the old instance lacks an address`, () => {
    const cluster = meshOn()
    for (const member of members) cluster.reports.set(member, {})
    cluster.advance(second)
    cluster.submit(service('web', { count: 1, ...before }))
    cluster.advance(30 * second)
    cluster.submit(service('web', { count: 1, ...after }, { resources: { cpu: 1_000_000 } }))
    cluster.reports.clear()
    cluster.advance(5 * second)
    cluster.submit(service('web', { count: 1, ...after }, { env: { NEW: '1' } }))
    cluster.advance(120 * second)
    assertOnMesh(cluster, 'web', 1)
    assert.is(cluster.view().job('web')!.deployment!.state, 'successful')
  })

addresses('no instance gets a mesh address before all nodes have their tunnels', () => {
  const cluster = new MeshCluster(members)
  cluster.submit(service('web'))
  cluster.stuck.add('c')
  cluster.set()
  cluster.advance(second)
  cluster.submit(service('late'))
  cluster.advance(60 * second)
  assertOnMesh(cluster, 'web', 3, false)
  assert.equal(cluster.view().meshAwaits(), ['c'])
  assert.equal(cluster.refusals('late'), {
    a: 'mesh-starting',
    b: 'mesh-starting',
    c: 'mesh-starting',
  })
  cluster.stuck.clear()
  cluster.advance(20 * second)
  assertOnMesh(cluster, 'web', 3)
  assertOnMesh(cluster, 'late', 3)
  const events = cluster.told.flatMap(({ at, notification }) =>
    at === 'b' && notification.type === 'mesh-changed' ? notification.state : [],
  )
  assert.equal(events, ['on', 'ready'])
})

addresses('while the start waits, a job that was there before still replaces its instances', () => {
  const cluster = new MeshCluster(members)
  const unique = [{ attribute: 'node.name', operator: 'max-per', value: '2' }]
  cluster.submit(service('web', { count: 4, constraints: unique }))
  cluster.advance(10 * second)
  cluster.stuck.add('c')
  cluster.set()
  cluster.advance(10 * second)
  assert.ok(cluster.running('web').some(({ member }) => member === 'b'))
  cluster.agents.powerOff('b')
  cluster.advance(30 * second)
  assert.not.ok(cluster.view().isMeshReady())
  assertOnMesh(cluster, 'web', 4, false)
})

addresses(
  'a node that joins starts nothing in clear, and is not asked before it has its tunnel',
  () => {
    const cluster = meshOn()
    const { agents } = cluster
    cluster.submit(service('each', { type: 'system', count: 1 }))
    cluster.submit(service('web', { count: 4 }, { resources: { cpu: 3000 } }))
    cluster.advance(15 * second)
    const before = agents.starts.length
    cluster.stuck.add('d')
    agents.start('d')
    cluster.advance(20 * second)
    assert.is(agents.starts.length, before)
    const waits = cluster.told.flatMap(({ notification }) =>
      notification.type === 'slot-waiting' ? notification.cause.code : [],
    )
    assert.not(waits.includes('declined'))
    cluster.stuck.clear()
    cluster.advance(20 * second)
    for (const job of ['web', 'each']) assertOnMesh(cluster, job, 4)
  },
)

addresses(
  'a node that knows of a claim, but not yet of the setting, declines jobs with ports',
  () => {
    const machine = new Machine()
    machine.start()
    const block = { cidr: '10.112.0.0/24', claimedAt: 1, generation: 0 }
    machine.put(kinds.node.key('m2'), node({ block }), 'm2')
    machine.putJob(spec({ tasks: [task({ ports: [{ name: 'http' }] })] }))
    assert.is(machine.place().cause?.code, 'mesh-starting')
  },
)

addresses('a forced start waits for a stuck node only for a while', () => {
  const cluster = new MeshCluster(members)
  cluster.stuck.add('a')
  cluster.set({ isForced: true })
  cluster.advance(25 * second)
  assert.not.ok(cluster.view().isMeshReady())
  cluster.advance(10 * second)
  assert.ok(cluster.view().isMeshReady())
})

addresses('a node that cannot run the mesh takes only jobs without ports', () => {
  const cluster = new MeshCluster(members)
  cluster.reports.set('b', { lacks: ['wg'] }).set('c', undefined)
  cluster.advance(second)
  const refused = cluster.set()
  assert.match(
    !refused.ok && refused.problem.detail,
    /b lacks the wg program.*c lacks a newer version/,
  )
  assert.ok(cluster.set({ isForced: true }).ok)
  cluster.submit(
    service('web', { constraints: [{ attribute: 'node.name', operator: '!=', value: 'a' }] }),
  )
  cluster.submit(service('client', { ...withoutPorts, constraints: pinnedTo('b') }, { ports: [] }))
  cluster.submit(service('each', { type: 'system', count: 1 }))
  cluster.advance(20 * second)
  assert.equal(cluster.refusals('web'), {
    a: 'constraint-unmet',
    b: 'mesh-unavailable',
    c: 'mesh-unavailable',
  })
  assert.is(cluster.view().why('web')!.cause?.code, 'mesh-unavailable')
  assertOnMesh(cluster, 'client', 3, false)
  assertOnMesh(cluster, 'each', 1)
})

addresses(
  'the restart of an agent replaces nothing, although its tunnel is not reported for a while',
  () => {
    const cluster = meshOn()
    cluster.submit(service('web'))
    cluster.submit(service('each', { type: 'system', count: 1 }))
    cluster.advance(10 * second)
    const starts = cluster.agents.starts.length
    for (const member of members) cluster.stuck.add(member)
    cluster.advance(30 * second)
    cluster.stuck.clear()
    cluster.advance(10 * second)
    assert.is(cluster.agents.starts.length, starts)
  },
)

addresses('a process gets an address only if it asks, and only on a node that can give one', () => {
  const cluster = meshOn()
  cluster.reports.set('b', {})
  cluster.advance(second)
  cluster.submit(service('plain', {}, { process: { command: ['sleep', '1000'] } }))
  cluster.submit(service('asks', { constraints: pinnedTo('b') }))
  cluster.advance(10 * second)
  for (const { body } of [...cluster.running('plain'), ...cluster.running('asks')])
    assert.equal([body.host !== undefined, body.address], [true, undefined])
  cluster.reports.clear()
  cluster.advance(20 * second)
  assertOnMesh(cluster, 'asks', 3)
})

addresses('a full block declines, and an address that was just freed is used last', () => {
  const cluster = new MeshCluster(['a'])
  cluster.agents.start('a', { cpu: 100_000, memory: 100_000 })
  cluster.advance(second)
  assert.ok(cluster.set().ok)
  const used = () => cluster.running('web').map(({ body }) => body.address)
  const scale = (count: number) => {
    cluster.ask({ type: 'scale-job', job: 'web', count, ifMatch: null, copies: 1 })
    cluster.advance(15 * second)
  }
  cluster.submit(service('web', { count: 2 }))
  cluster.advance(15 * second)
  const freed = used()[1]
  scale(1)
  scale(252)
  assert.not.ok(used().includes(freed))
  scale(254)
  assert.equal([used().length, new Set(used()).size, used().includes(freed)], [253, 253, true])
  const codes = cluster.told.flatMap(({ notification }) =>
    notification.type === 'slot-waiting' && 'error' in notification.cause
      ? notification.cause.error
      : [],
  )
  assert.ok(codes.includes('mesh-block-full'), codes.join())
})

addresses('a job under a network policy runs only where that is enforced', () => {
  const cluster = new MeshCluster(['a', 'b'])
  const process = { command: ['sleep', '1000'] }
  cluster.reports.set('b', { hasAddresses: true })
  cluster.submit(service('web', { constraints: pinnedTo('b') }, { process }))
  cluster.set()
  cluster.advance(30 * second)
  const before = cluster.running('web').map(({ body }) => body.id)
  cluster.submit(service('web', { network: { ingress: [] } }, { process }))
  cluster.advance(30 * second)
  assertOnMesh(cluster, 'web', 3)
  for (const { member, body } of cluster.running('web'))
    assert.ok(member === 'a' && !before.includes(body.id))
  const refused = cluster.set({ isOn: false })
  assert.match(!refused.ok && refused.problem.detail, /the `network` of the job web/)
})

const wrongRanges = [
  ['10.112.0.1/12', /begins at its first address/],
  ['fd00::/64', /IPv4 network/],
  ['10.112.0.0/25', /between \/10 and \/24/],
  ['10.0.0.0/8', /between \/10 and \/24/],
  ['8.8.0.0/16', /public addresses/],
  ['10.100.0.0/16', /range of the services/],
  ['10.0.0.0/16', /10\.0\.0\.1, an address of the node/],
  ['10.200.0.0/24', /room for 1 of the 2 nodes/],
] as const

addresses('a range that cannot work is refused', () => {
  const cluster = new MeshCluster(['a', 'b'], { isOneMachine: true })
  for (const [cidr, why] of wrongRanges) {
    const reply = cluster.set({ cidr })
    assert.match(reply.ok ? 'accepted' : reply.problem.detail, why)
  }
  assert.not.ok(cluster.set({ mtu: 100 }).ok)
  assert.is(cluster.view().meshSetting(), undefined)
})

addresses('agents on one machine are refused, because only one of them could run it', () => {
  const cluster = new MeshCluster(['a', 'b'], { isOneMachine: true })
  const reply = cluster.set()
  assert.match(reply.ok ? 'accepted' : reply.problem.detail, 'only one agent')
  assert.is(cluster.view().meshSetting(), undefined)
})

addresses('the range can be changed once it is not in use, and other values stay', () => {
  const cluster = meshOn()
  assert.ok(cluster.set({ mtu: 1400 }).ok && cluster.view().isMeshReady())
  cluster.set({ isOn: false })
  assert.ok(cluster.set({ cidr: '10.200.0.0/16' }).ok)
  cluster.advance(5 * second)
  assert.is(cluster.view().meshSetting()!.mtu, 1400)
  for (const member of members) assert.match(cluster.view().blockOf(member)!, /^10\.200\./)
})

addresses.run()
