/** The command line finds the local token, and follows it when the agent is restarted. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { hostsOf, noteLocalAccess } from '../../../../node/api/auth/local-token.ts'
import { Client } from '../../../../node/client/client.ts'

const local = suite('the local token')

local('an API on all addresses is also that of the loopback, and no other is', () => {
  assert.equal(hostsOf('http://0.0.0.0:4600'), ['0.0.0.0:4600', '127.0.0.1:4600'])
  assert.equal(hostsOf('http://10.0.0.1:4600'), ['10.0.0.1:4600'])
})

local('a request that meets the next agent is sent again with its token', async () => {
  const data = mkdtempSync(join(tmpdir(), 'starling-local-'))
  process.env.STARLING_DATA = data
  const note = (token: string) => noteLocalAccess(data, { token, hosts: [api.host], keyFile: '' })
  const heard: unknown[] = []
  const server = createServer(({ headers: { authorization } }, response) => {
    heard.push(authorization)
    note('new')
    response.writeHead(authorization === 'Bearer new' ? 200 : 401).end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const api = new URL(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  try {
    note('old')
    await new Client(api, undefined).get('/v1/jobs')
    await new Client(api, 'given').get('/v1/jobs').catch(() => undefined)
    assert.equal(heard, ['Bearer old', 'Bearer new', 'Bearer given'])
  } finally {
    server.close().closeAllConnections()
    rmSync(data, { recursive: true })
  }
})

local.run()
