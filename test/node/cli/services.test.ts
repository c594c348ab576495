import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { TestCluster } from '../api/cluster.ts'
import { serve } from '../api/fixture.ts'
import { runStarling } from './process.ts'

const test = suite('the list of services')

test('an instance counts once if its port is offered twice', async () => {
  const cluster = new TestCluster(['n1'])
  const tasks = [{ name: 'main', process: { command: ['serve'] }, ports: [{ name: 'http' }] }]
  const services = [80, 9001].map((listen) => ({ name: 'web', port: 'http', listen }))
  cluster.submit({ id: 'web', tasks, services })
  const healthy = () =>
    cluster
      .view()
      .service('web')
      ?.endpoints.filter((it) => it.healthy) ?? []
  cluster.until(() => healthy().length === 2, 'both ports are served')
  const api = await serve(cluster, 'n1')
  try {
    const { out } = await runStarling(['services'], { env: { STARLING_API: api.url } })
    assert.match(out, /^web +\S+ +80,9001 +1\/1 +[^\s,]+$/m)
  } finally {
    await api.close()
  }
})

test.run()
