/** `secrets` and `vars ls` have one row for each Kubernetes object, however many records it takes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { kubernetesDoor } from '../../../node/compat/kubernetes/mount.ts'
import { variableRoutes } from '../../../node/features/variables/routes.ts'
import { TestBackend } from '../api/backend.ts'
import { TestCluster } from '../api/cluster.ts'
import { serve } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const test = suite('large objects on the command line')

test('the tables leave out the parts, and JSON has all records', async () => {
  const cluster = new TestCluster(['n1'])
  const backend = new TestBackend(cluster, 'n1')
  const plugins = [kubernetesDoor(backend, assert.unreachable).serve]
  const api = await serve(cluster, 'n1', { routes: variableRoutes(backend), plugins })
  const say = async (words: string): Promise<string> =>
    (await runStarling(words.split(' '), { env: { STARLING_API: api.url } })).out
  const namesIn = (table: string): string[] => table.match(/^[a-z]\S+/gm) ?? []
  try {
    for (const plural of ['secrets', 'configmaps'])
      for (const [name, length] of Object.entries({ large: 2 ** 20, medium: 40_000 })) {
        const object = { metadata: { name }, data: { a: 'YWJj'.repeat(length / 4) } }
        const { status } = await api.ask('POST', `/api/v1/namespaces/default/${plural}`, object)
        assert.is(status, 201)
      }
    await say('vars set gone.configmap.part-1=x mine=x mine.part-1=x')
    assert.equal(namesIn(await say('secrets')), ['large.secret', 'medium.secret'])
    const variables = await say('vars ls')
    const own = ['mine', 'mine.part-1']
    const objects = ['large.configmap', 'medium.configmap']
    assert.equal(namesIn(variables), ['gone.configmap.part-1', ...objects, ...own])
    assert.match(variables, /medium.configmap +\(a ConfigMap in 3 parts\)/)
    const { items } = JSON.parse(await say('secrets --json'))
    assert.is(items.length, cluster.view().secrets().length)
  } finally {
    await api.close()
  }
})

test.run()
