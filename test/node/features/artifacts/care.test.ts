/** Which nodes keep a file, and which files leave a disk that is short. */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ArtifactCare, namedIn, surplus } from '../../../../node/features/artifacts/care.ts'
import { isKeptBy } from '../../../../node/features/artifacts/kept-copies.ts'
import { carersOf, isCarer } from '../../../../node/features/artifacts/peers.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import type { VolumeView } from '../../../../protocol/contract/volume-view.ts'
import { TestBackend } from '../../api/backend.ts'
import { memberNamed } from '../../api/cluster.ts'
import { gateOf } from '../../gate.ts'
import { type Node, type Nodes, startNodes, startSource } from './nodes.ts'

const care = suite('care for artifacts')

function careOf({ cluster }: Nodes, node: Node, now = Date.now): ArtifactCare {
  return new ArtifactCare({
    ...node,
    now,
    view: () => cluster.view(node.name),
    gate: gateOf(cluster.agents, new TestBackend(cluster, node.name)),
    isKeptBy: (member, sha256) => isKeptBy(node.cluster, member, sha256),
  })
}

async function keepAt({ artifacts }: Node, text: string): Promise<string> {
  const sha256 = createHash('sha256').update(text).digest('hex')
  await artifacts.accept(sha256, {
    size: text.length,
    content: Readable.from([Buffer.from(text)]),
    from: 'a test',
  })
  return sha256
}

care('three nodes get a file that a job names, and one more after a loss', async () => {
  const names = ['n1', 'n2', 'n3', 'n4', 'n5']
  const [nodes, source] = [
    await startNodes(names, names),
    await startSource(Buffer.from('content')),
  ]
  const { sha256, url } = source
  const artifacts = [{ sha256, source: url }]
  nodes.cluster.submit({
    id: 'web',
    count: 0,
    tasks: [{ name: 'main', process: { command: ['serve'] }, artifacts }],
  })
  const look = async () => {
    for (const node of nodes.all) await careOf(nodes, node).reconcile()
    const found = await Promise.all(nodes.all.map(({ store }) => store.find(sha256)))
    return names.filter((_, i) => found[i] !== undefined)
  }
  const kept = await look()
  assert.is(kept.length, 3)
  assert.equal(await look(), kept, 'nothing more happens while all are there')
  nodes.cluster.powerOff(kept[0]!)
  assert.is((await look()).length, 4)
  assert.is(source.requests, 1)
  source.close()
  await nodes.close()
})

care('a snapshot is removed soon after its volume has a newer one', async () => {
  const nodes = await startNodes(['n1', 'n2'], [])
  const node = nodes.all[0]!
  const keep = (text: string) => keepAt(node, text)
  const [old, base, next] = [await keep('old'), await keep('base'), await keep('next')]
  const [ofUnknown, pushed] = [await keep('of a forgotten volume'), await keep('pushed')]
  const { cluster } = nodes
  cluster.leaveVolumes('db', 2)
  const [a, b] = cluster.view().volumes()
  const copied = ({ id, member }: VolumeView, archives: string[]): void => {
    cluster.agents.tell(member, {
      type: 'volume-copied',
      volume: id,
      outcome: { at: cluster.agents.now, archives },
    })
    cluster.settle()
  }
  copied(a, [base, old])
  copied(b, [ofUnknown])
  let aheadMs = 0
  const care = careOf(nodes, node, () => Date.now() + aheadMs)
  const keptAfter = async (minutes: number): Promise<string[]> => {
    aheadMs = minutes * 60_000
    await care.reconcile()
    return (await node.store.list()).map(({ sha256 }) => sha256).sort()
  }
  const all = await keptAfter(0)
  copied(a, [base, next])
  cluster.apply({
    type: 'delete-volume',
    member: b.member,
    volume: b.id,
    isForced: false,
    copies: null,
  })
  cluster.powerOff('n2')
  assert.equal(await keptAfter(10), all, 'the other side of a partition may fail over to it')
  cluster.start('n2')
  cluster.settle()
  assert.equal(await keptAfter(1), all, 'not all nodes know of the newer one yet')
  assert.equal(await keptAfter(10), [base, next, ofUnknown, pushed].sort())
  await nodes.close()
})

care('the last copy of a pushed file is fetched before its machine goes', async () => {
  const nodes = await startNodes(['n1', 'n2', 'n3'], [])
  const [own, going, other] = nodes.all
  const [last, shared] = [await keepAt(going, 'last'), await keepAt(going, 'shared')]
  await keepAt(other, 'shared')
  const artifacts = [last, shared, 'f'.repeat(64)].map((sha256) => ({
    sha256,
    destination: sha256,
  }))
  nodes.cluster.submit({
    id: 'web',
    count: 0,
    tasks: [{ name: 'main', process: { command: ['serve'] }, artifacts }],
  })
  await careOf(nodes, own).evacuate(going.cluster.self)
  const kept = await own.store.list()
  await nodes.close()
  assert.equal(
    kept.map(({ sha256 }) => sha256),
    [last],
  )
})

care('each member knows by itself whether it cares for a file', () => {
  const members = Array.from({ length: 50 }, (_, i) => memberNamed(`n${i}`))
  const found = members.filter((member) => isCarer(member, 'abc', members, 3))
  assert.equal(new Set(found), new Set(carersOf('abc', members).slice(0, 3)))
})

care('a job names the files of the version that runs, and of the one that comes', () => {
  const version = (sha256: string) => ({
    tasks: [{ artifacts: [{ sha256 }] }, { docker: { archive: `${sha256} image` } }, {}],
  })
  const jobs = [{ spec: version('new'), activeSpec: version('old') }] as unknown as JobView[]
  const named = [...namedIn(jobs).keys()].sort()
  assert.equal(named, ['new', 'new image', 'old', 'old image'])
})

const gib = 2 ** 30
const file = (sha256: string, gibs: number, usedAt: number) => {
  return { sha256, path: '', bytes: gibs * gib, usedAt }
}
const files = [file('new', 4, 3), file('old', 4, 1), file('middle', 4, 2)]

const rows: [what: string, free: number, total: number, removed: string[]][] = [
  ['a large disk keeps all', 500, 1000, []],
  ['no more than a tenth of the disk', 50, 100, ['old']],
  ['the oldest, if the disk is nearly full', 0, 1000, ['old']],
  ['as many as it takes', 2, 60, ['old', 'middle']],
]
for (const [what, free, total, removed] of rows)
  care(`of what no job names: ${what}`, () => {
    const room = { free: free * gib, total: total * gib }
    assert.equal(
      surplus(files, room).map(({ sha256 }) => sha256),
      removed,
    )
  })

care.run()
