import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startApi, webJob } from '../api/fixture.ts'

const hold = suite('an agent that starts')

hold(
  'answers its monitoring at once, and other requests only when it has its records',
  async () => {
    const { promise: begun, resolve: begin } = Promise.withResolvers<void>()
    const api = await startApi(['n1'], { begun })
    try {
      const asked = api.ask('GET', '/v1/jobs/web')
      for (const path of ['/healthz', '/v1/cluster'])
        assert.is((await api.ask('GET', path)).status, 200)
      const job = { spec: webJob(), mode: 'create', ifMatch: null, copies: null } as const
      await api.backend.request({ type: 'submit-job', ...job })
      begin()
      assert.is((await asked).status, 200)
    } finally {
      await api.close()
    }
  },
)

hold.run()
