/** The rules of a node follow the records of the cluster, and change no more than they must. */
import { spawnSync } from 'node:child_process'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandsFor, type NftTable } from '../../../node/features/host-state/nft-table.ts'
import { tableFor } from '../../../node/features/network-policy/rules.ts'
import { Workloads } from '../../../node/features/network-policy/workloads.ts'
import { usualRange } from '../../../protocol/discovery/address-range.ts'
import { compileFilter } from '../../../protocol/network-policy/filter.ts'
import { hasNft } from '../../e2e/beds/firewall.ts'
import { MeshCluster, second, service } from '../../protocol/mesh/cluster.ts'
import { skipIf } from '../../skip.ts'

const rules = suite('features/network-policy')
const isolating = (folder: string, isolation: object | null = {}) =>
  ({ type: 'set-isolation', folder, isolation, copies: 1 }) as const
const policy = { match: [], egress: [{ peers: [{ folder: 'blog' }], ports: [{ name: 'http' }] }] }
const setting = {
  type: 'set-network-policy',
  folder: 'shop',
  name: 'out',
  policy,
  copies: 1,
} as const

function meshed() {
  const cluster = new MeshCluster(['a', 'b'])
  cluster.set()
  cluster.advance(10 * second)
  for (const id of ['shop/db', 'blog/web'])
    cluster.submit(service(id, { type: 'system', count: undefined }))
  const workloads = new Workloads(cluster.view(), async () => () => ({}))
  /** Resolves with the table of the node a, once the cluster has settled. */
  const table = async (): Promise<NftTable> => {
    cluster.advance(10 * second)
    await workloads.update()
    return tableFor({
      mesh: cluster.view().meshSetting()!,
      block: cluster.view().blockOf('a')!,
      blocks: workloads.blocks.all(),
      services: usualRange,
      links: 'stvtest',
      probePort: 4602,
      isRestricting: workloads.isRestricting,
      filter: compileFilter(workloads.folders()),
      resolvers: [],
      processes: [],
    })
  }
  return { cluster, workloads, table }
}

rules('a restriction needs the mesh, unless it is restored from a backup', () => {
  const cluster = new MeshCluster(['a'])
  assert.equal([cluster.ask(isolating('shop')).ok, cluster.ask(setting).ok], [false, false])
  assert.ok(cluster.ask({ ...isolating('shop'), isRestored: true }).ok)
  cluster.submit(service('shop/db', { count: 1 }))
  cluster.advance(5 * second)
  assert.equal(cluster.running('shop/db'), [])
  assert.match(JSON.stringify(cluster.view().why('shop/db')), 'network-policy-unenforced')
})

rules('wrong names and unknown fields are refused', () => {
  const { cluster } = meshed()
  const wrong = [
    isolating('default'),
    isolating('Shop'),
    isolating('shop', { allow: ['a b'] }),
    isolating('shop', { deny: [] }),
    isolating('shop', null),
    { ...setting, name: 'a/b' },
    {
      ...setting,
      policy: { match: [], egress: [{ peers: Array(64).fill({}), ports: Array(17).fill({}) }] },
    },
    { ...setting, policy: { match: [], ingress: [{ peers: [{ cidr: '1.2.3.4/8; flush' }] }] } },
    { ...setting, policy: { match: [], ingress: [{ ports: [{ port: 90, endPort: 80 }] }] } },
  ]
  assert.equal(
    wrong.filter((command) => cluster.ask(command).ok),
    [],
  )
})

rules('a new caller adds one element, and an unrelated change adds nothing', async () => {
  const { cluster, workloads, table } = meshed()
  assert.is((await table()).sets.get('incoming')!.elements.size, 0)
  cluster.ask(isolating('shop'))
  const before = await table()
  const [own] = cluster.running('shop/db').filter(({ member }) => member === 'a')
  assert.equal([...before.sets.get('incoming')!.elements.keys()], [own!.body.address])
  cluster.ask({ type: 'set-variables', changes: { a: 'b' }, copies: 1 })
  assert.not(await workloads.update())
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'b' }]
  cluster.submit(service('shop/cron', { count: 1, services: [], constraints }))
  const commands = commandsFor('inet t', before, await table())
  const { address } = cluster.running('shop/cron')[0]!.body
  assert.match(commands, new RegExp(`^add element inet t g_\\w+ \\{ ${address} \\}\\n$`))
})

rules('the instances of a deleted job keep their rules until they have ended', async () => {
  const { cluster, workloads, table } = meshed()
  cluster.submit(service('vault', { count: 2, network: { ingress: [] } }))
  cluster.ask(isolating('shop'))
  await table()
  cluster.ask({ type: 'delete-job', job: 'vault', ifMatch: null, copies: 1 })
  await workloads.update()
  const held = () => workloads.folders().find(({ name }) => name === '')?.workloads[0]
  assert.equal([held()?.instances.length, held()?.restrictions.ingress], [2, [[]]])
  await table()
  assert.is(held(), undefined)
})

const withNft = skipIf(
  hasNft && process.getuid?.() === 0 ? undefined : 'it needs root and nft',
  rules,
)

withNft('each update leaves the same table in the kernel as a new start', async () => {
  const { cluster, table } = meshed()
  const tables = [await table()]
  const changes = [isolating('shop'), setting, isolating('shop', { allow: ['blog'] })]
  for (const command of [...changes, isolating('shop', null), { ...setting, policy: null }]) {
    assert.ok(cluster.ask(command).ok)
    tables.push(await table())
  }
  const listed = (...batches: string[]): string[] => {
    const script = 'for batch; do echo "$batch" | nft -f - || exit; done; nft -j list ruleset'
    const { stdout, stderr } = spawnSync('unshare', ['--net', 'sh', '-c', script, 'sh', ...batches])
    assert.is(String(stderr), '')
    const objects: object[] = JSON.parse(String(stdout)).nftables
    return objects.map((each) => JSON.stringify(each).replace(/"handle":\d+/, '')).sort()
  }
  for (let i = 1; i < tables.length; i++) {
    const fresh = (at: number) => commandsFor('inet t', undefined, tables[at]!)
    assert.equal(
      listed(fresh(i - 1), commandsFor('inet t', tables[i - 1], tables[i]!)),
      listed(fresh(i)),
    )
  }
})

rules.run()
