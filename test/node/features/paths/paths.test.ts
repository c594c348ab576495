/** The paths between nodes: which agents are asked, and what the map and the doctor make of the answers. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { MapNode, NetworkMap, NodePath, Way } from '../../../../node/api/network-map.ts'
import { notesOn } from '../../../../node/client/path-words.ts'
import { planMap } from '../../../../node/console/network/plan.ts'
import { diagnose } from '../../../../node/features/doctor/diagnose.ts'
import { meshFacts } from '../../../../node/features/doctor/mesh-facts.ts'
import { sampleOf } from '../../../../node/features/paths/gather.ts'
import { MeshCluster, second, service } from '../../../protocol/mesh/cluster.ts'

const paths = suite('paths between nodes')

const node = (id: string, more: Partial<MapNode> = {}): MapNode => ({
  id,
  name: id,
  alive: true,
  ...more,
})
const path = (from: string, to: string, tunnel: Way): NodePath => ({
  from,
  to,
  agent: { kind: 'direct' },
  tunnel,
})
const mapOf = (nodes: MapNode[], all: NodePath[] = []): NetworkMap => ({
  nodes,
  paths: all,
  answered: 32,
  silent: [],
})

/** A thousand nodes in the cloud, and two in each of some shops behind NAT. */
function manyNodes(shops: number): MapNode[] {
  const inShop = (i: number) => node(`s${i}`, { site: `shop${i >> 1}`, relays: ['c0'] })
  return [
    ...Array.from({ length: 1000 }, (_, i) => node(`c${i}`, { site: 'cloud' })),
    ...Array.from({ length: 2 * shops }, (_, i) => inShop(i)),
  ]
}

paths('the sample of a large cluster has each site, and no node that is down', () => {
  const nodes = [node('down', { alive: false }), ...manyNodes(20)]
  const sample = sampleOf(nodes, 'c999')
  const sites = new Set(nodes.filter(({ id }) => sample.includes(id)).map(({ site }) => site))
  assert.equal(
    [sample.length, sample[0], sites.size, sites.has(undefined)],
    [32, 'c999', 21, false],
  )
})

paths(
  'the map of a large cluster has a point for each site, and its lines show the worst path',
  () => {
    const map = mapOf(manyNodes(2), [
      path('c1', 's0', { kind: 'direct', latencyMs: 10 }),
      path('s1', 'c2', { kind: 'none' }),
      path('s0', 's2', { kind: 'relayed', via: 'c0', latencyMs: 30 }),
      path('c1', 'c2', { kind: 'direct', isMtuFaulty: true }),
    ])
    const { points, lines } = planMap(map)
    assert.equal(
      points.map(({ name, isBehindNat, isOnlyRelay, hasFault }) => [
        name,
        isBehindNat,
        isOnlyRelay,
        hasFault,
      ]),
      [
        ['cloud', false, true, true],
        ['shop0', true, false, false],
        ['shop1', true, false, false],
      ],
    )
    assert.equal(lines, [
      { ends: [1, 2], grade: 'relayed', latencyMs: 30 },
      { ends: [0, 1], grade: 'none', latencyMs: 10 },
    ])
    assert.equal(notesOn(map), [
      'c0 is the only relay for s0, s1, s2, s3.',
      'The paths are a sample: 32 of 1,004 live nodes were asked.',
    ])
  },
)

paths('the map has at most twelve points, and leaves no node out', () => {
  const { points } = planMap(mapOf(manyNodes(100)))
  assert.equal([points.length, points.flatMap(({ nodes }) => nodes).length], [12, 1200])
})

function causes(cluster: MeshCluster, all: NodePath[] = []): string[] {
  const view = cluster.view()
  const facts = { nodes: view.nodes(), isLocked: true, paths: all }
  return diagnose({ ...facts, ...meshFacts(view, view.allocations()) }).map(
    ({ cause, node: name = '' }) => `${cause} ${name}`.trim(),
  )
}

paths('the doctor finds missing paths, MTU faults, a late start and nodes without the mesh', () => {
  const cluster = new MeshCluster(['a', 'b', 'c'])
  cluster.stuck.add('c')
  cluster.set()
  cluster.advance(5 * second)
  assert.equal(causes(cluster), [])
  cluster.advance(30 * second)
  assert.equal(causes(cluster), ['mesh-starting'])
  cluster.reports.set('c', undefined)
  cluster.advance(5 * second)
  const faulty = [
    path('a', 'b', { kind: 'none' }),
    path('b', 'a', { kind: 'direct', isMtuFaulty: true }),
  ]
  assert.equal(causes(cluster, faulty), ['mesh-unavailable c', 'mesh-no-path b', 'mesh-mtu a'])
})

paths('the doctor warns of unpublished ports on a public address until the mesh is on', () => {
  const hosts = { a: '10.0.0.1', b: '198.51.100.2' }
  const cluster = new MeshCluster(['a', 'b'], { nodeOf: (member) => ({ host: hosts[member] }) })
  const submit = (id: string, value: string, port: object = {}) => {
    const constraints = [{ attribute: 'node.name', operator: '=', value }]
    cluster.submit(service(id, { count: 1, constraints }, { ports: [{ name: 'http', ...port }] }))
    cluster.advance(5 * second)
  }
  submit('inside', 'a')
  submit('shop', 'b', { public: true })
  assert.equal(causes(cluster), [])
  submit('db', 'b')
  assert.equal(causes(cluster), ['public-task-ports'])
  cluster.set()
  assert.equal(causes(cluster), [])
})

paths.run()
