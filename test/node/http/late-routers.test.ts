import Fastify from 'fastify'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LateRouters } from '../../../node/http/late-routers.ts'

test('a router that could not be built is built again for the next request', async () => {
  const late = new LateRouters(() => Fastify())
  const app = Fastify()
  let attempts = 0
  const mount = (router) => {
    if (++attempts === 1) throw new Error('too many open files')
    router.get('/late', async () => 'here')
  }
  late.serveMisses(app, () => mount)
  const url = await app.listen({ host: '127.0.0.1', port: 0 })
  try {
    const statuses = []
    for (let i = 0; i < 3; i++) statuses.push((await fetch(`${url}/late`)).status)
    assert.equal(statuses, [500, 200, 200])
    assert.is(attempts, 2)
  } finally {
    await app.close()
    await late.close()
  }
})

test.run()
