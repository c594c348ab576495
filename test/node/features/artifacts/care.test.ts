/** Which nodes keep a file, and which files leave a disk that is short. */
import { createHash } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ArtifactCare, namedIn, surplus } from '../../../../node/features/artifacts/care.ts'
import { carersOf, isCarer } from '../../../../node/features/artifacts/peers.ts'
import type { JobView } from '../../../../protocol/contract/view.ts'
import { memberNamed } from '../../api/cluster.ts'
import { startNodes, startSource } from './nodes.ts'

const care = suite('care for artifacts')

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
    for (const node of nodes.all) {
      const jobs = () => nodes.cluster.view(node.name).jobs()
      await new ArtifactCare({ ...node, jobs }).reconcile()
    }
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
  const nodes = await startNodes(['n1'], [])
  const node = nodes.all[0]!
  const keep = async (text: string): Promise<string> => {
    const sha256 = createHash('sha256').update(text).digest('hex')
    await node.artifacts.put(sha256, Buffer.from(text))
    return sha256
  }
  const [old, base, next] = [await keep('old'), await keep('base'), await keep('next')]
  const [ofUnknown, pushed] = [await keep('of a forgotten volume'), await keep('pushed')]
  let volumes = [
    { id: 'a', archives: [base, old] },
    { id: 'b', archives: [ofUnknown] },
  ]
  let isInMajority = false
  const care = new ArtifactCare({
    ...node,
    jobs: () => [],
    archives: () => volumes.flatMap(({ archives }) => archives),
    volumes: () => volumes,
    isInMajority: () => isInMajority,
  })
  const keptAfter = async (minutes: number): Promise<string[]> => {
    await care.reconcile(Date.now() + minutes * 60_000)
    return (await node.store.list()).map(({ sha256 }) => sha256).sort()
  }
  const all = await keptAfter(0)
  volumes = [{ id: 'a', archives: [base, next] }]
  assert.equal(await keptAfter(10), all, 'the other side of a partition may fail over to it')
  isInMajority = true
  assert.equal(await keptAfter(1), all, 'not all nodes know of the newer one yet')
  assert.equal(await keptAfter(10), [base, next, ofUnknown, pushed].sort())
  await nodes.close()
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
