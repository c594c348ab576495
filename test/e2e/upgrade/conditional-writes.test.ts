/** Leases and ConfigMaps are safe as locks at each stage of an upgrade from 5cfa0ea0, which has no quorum writes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { program } from '../../../scripts/cluster/checkout.ts'
import { LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { buildCommit, hasCommit } from '../../../scripts/cluster/earlier-commit.ts'
import { agree } from '../../../scripts/testbed/client/shapes.ts'
import { skipIf } from '../../skip.ts'
import { ask, boundMs, done, soon } from '../kubernetes/client.ts'

const release = '5cfa0ea0'
const upgrade = skipIf(
  hasCommit(release) ? undefined : `the history of this checkout lacks the commit ${release}`,
  suite('e2e/upgrade/conditional-writes'),
)
/** The steward depends on the namespace. With so many, old and new agents are nearly always both among them. */
const namespaces = Array.from({ length: 12 }, (_, i) => `team-${i}`)
const kinds = [
  { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', root: '/apis', plural: 'leases' },
  { apiVersion: 'v1', kind: 'ConfigMap', root: '/api', plural: 'configmaps' },
]

let built: string
let cluster: LocalCluster
const agreed = () => until(() => agree(cluster.running), 'the replicas are equal', boundMs)

upgrade.before(async () => {
  built = mkdtempSync(join(tmpdir(), 'starling-release-'))
  cluster = await LocalCluster.start({ agents: 3, program: buildCommit(release, built) })
  for (const name of namespaces) {
    const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name } }
    await done(cluster.agents[0]!, 'POST', '/api/v1/namespaces', namespace)
  }
})

upgrade.after(async () => {
  await cluster?.stop()
  rmSync(built, { recursive: true, force: true })
})

/** All agents get the same request at once. Returns what the only winner has got. */
async function race(method: string, path: string, objectOf: (holder: string) => object) {
  const answers = await Promise.all(
    cluster.agents.map((agent) => ask(agent, method, path, objectOf(agent.name))),
  )
  const statuses = answers.map(({ status }) => status)
  assert.equal(statuses.toSorted().slice(1), [409, 409], `${method} ${path}: ${statuses}`)
  const winner = statuses.findIndex((status) => status < 300)
  assert.ok(winner >= 0, `${method} ${path}: ${statuses}`)
  return { agent: cluster.agents[winner]!, object: answers[winner]!.body }
}

for (const stage of [1, 2, 3])
  upgrade(`with ${stage} of 3 agents upgraded, each race has one winner`, async () => {
    const next = cluster.agents[stage - 1]!
    await next.terminate()
    next.program = program
    next.start()
    await cluster.whole()
    await agreed()
    for (const agent of cluster.agents)
      await soon(agent, '/api/v1/namespaces', ({ items }) => items)
    for (const namespace of namespaces)
      for (const { apiVersion, kind, root, plural } of kinds) {
        const all = `${root}/${apiVersion}/namespaces/${namespace}/${plural}`
        const name = `lock-${stage}`
        const lock = (holder: string, resourceVersion?: string) => ({
          apiVersion,
          kind,
          metadata: { name, resourceVersion, annotations: { holder } },
        })
        const created = await race('POST', all, lock)
        const { resourceVersion } = created.object.metadata
        const taken = await race('PUT', `${all}/${name}`, (by) => lock(`${by}+`, resourceVersion))
        const read = await done(taken.agent, 'GET', `${all}/${name}`)
        assert.is(read.metadata.annotations.holder, `${taken.agent.name}+`)
      }
  })

upgrade.run()
