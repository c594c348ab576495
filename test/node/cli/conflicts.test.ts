/** `status` and `conflicts` show a change that lost in a partition, and restore it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { conflictRoutes } from '../../../node/features/conflicts/routes.ts'
import { TestBackend } from '../api/backend.ts'
import { memberNamed, TestCluster } from '../api/cluster.ts'
import { serve, webJob } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const conflicts = suite('conflicts on the command line')

conflicts('status shows a lost scale until it is restored', async () => {
  const cluster = new TestCluster(['n1', 'n2'])
  const scale = { type: 'scale-job', job: 'web', ifMatch: null, copies: 1 } as const
  cluster.submit(webJob())
  cluster.agents.network.cut(memberNamed('n1'), memberNamed('n2'))
  assert.ok(cluster.request({ ...scale, count: 1 }, 'n2').ok)
  assert.ok(cluster.request({ ...scale, count: 2 }, 'n1').ok)
  cluster.agents.network.healAll()
  cluster.until(() => cluster.view().conflicts().length === 1, 'n1 has the conflict')
  const { id } = cluster.view().conflicts()[0]!
  const api = await serve(cluster, 'n1', { routes: conflictRoutes(new TestBackend(cluster, 'n1')) })
  const say = async (words: string) =>
    (await runStarling(words.split(' '), { env: { STARLING_API: api.url } })).out
  assert.match(await say('status web'), id)
  assert.match(await say('status'), 'web lost a change of the count at n2')
  assert.is(await say(`conflicts restore ${id}`), 'lost change restored\n')
  assert.is(cluster.view().job('web')!.count, 1)
  assert.is(await say('conflicts'), 'no conflicts\n')
  await api.close()
  assert.equal(api.failures, [])
})

conflicts.run()
