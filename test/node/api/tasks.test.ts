/** What tasks may read with their own tokens, and what comes through our own proxy. */
import { request } from 'node:http'
import { text } from 'node:stream/consumers'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { proxySource } from '../../../node/base/proxied.ts'
import { Described } from './described.ts'
import { type Running, startApi, webJob } from './fixture.ts'

const tasks = suite('tasks as clients')
let api: Running
let asTask: { authorization: string }

tasks.before(async () => {
  api = await startApi()
  asTask = { authorization: `Bearer ${api.backend.taskToken}` }
  const env = { PASSWORD: 'hunter2', KEY: { secret: 'shop/key' } }
  const process = { command: ['serve'] }
  const ports = [{ name: 'http' }]
  const labels = { env: 'production' }
  await api.ask('PUT', '/v1/secrets/shop%2Fkey', { value: 'hunter2' })
  await api.ask('POST', '/v1/jobs', webJob({ labels, tasks: [{ name: 'a', process, ports, env }] }))
})

tasks.after(() => api.close())

tasks('a task may read services, jobs and nodes, and nothing else', async () => {
  const { document } = await Described.of(api)
  const allowed: string[] = []
  for (const [path, methods] of Object.entries(document.paths))
    for (const method of Object.keys(methods)) {
      const url = path.replace('{id}', 'web').replace('{name}', 'web')
      const { status } = await api.ask(method.toUpperCase(), url, undefined, asTask)
      if (status !== 403) allowed.push(`${method} ${path}`)
    }
  assert.equal(allowed.sort(), [
    'get /healthz',
    'get /readyz',
    'get /v1/job-schema.json',
    'get /v1/jobs',
    'get /v1/jobs/{id}',
    'get /v1/nodes',
    'get /v1/nodes/{id}',
    'get /v1/services',
    'get /v1/services/http_sd',
    'get /v1/services/{name}',
  ])
})

tasks('answers and refusals are JSON, as for everybody', async () => {
  for (const [path, type] of Object.entries({
    '/v1/jobs': /^application\/json/,
    '/v1/secrets': /^application\/problem\+json/,
  })) {
    const { headers, text: body } = await api.ask('GET', path, undefined, asTask)
    assert.match(headers.get('content-type')!, type)
    assert.type(JSON.parse(body), 'object')
  }
})

tasks('the token of a task that has ended opens nothing', async () => {
  const ended = { authorization: `Bearer task:web.0.1a2b3c4d:main:${'x'.repeat(32)}` }
  assert.is((await api.ask('GET', '/v1/jobs', undefined, ended)).status, 401)
  assert.is((await api.ask('DELETE', '/v1/jobs/web', undefined, ended)).status, 401)
})

tasks('it sees no environment', async () => {
  for (const path of ['/v1/jobs', '/v1/jobs/web']) {
    assert.match((await api.ask('GET', path)).text, 'hunter2')
    const { text: seen } = await api.ask('GET', path, undefined, asTask)
    assert.match(seen, '"labels":{"env":"production"}')
    assert.not.match(seen, 'hunter2')
    assert.not.match(seen, 'shop/key')
  }
})

/** As our proxy passes it on. */
async function passedOn(headers: { [name: string]: string }, path = '/v1/jobs'): Promise<string> {
  const asked = request(`${api.url}${path}`, { localAddress: proxySource, headers })
  const answer = await new Promise<import('node:http').IncomingMessage>((resolve, reject) => {
    asked.once('response', resolve).once('error', reject).end()
  })
  await text(answer)
  return String(answer.statusCode)
}

tasks('what our proxy passes on does not count as coming from this machine', async () => {
  assert.is((await api.ask('GET', '/v1/jobs')).status, 200)
  assert.is(await passedOn({}), '401')
  assert.is(await passedOn({ host: 'localhost' }), '401')
  assert.is(await passedOn({ authorization: 'Bearer other' }), '401')
  assert.is(await passedOn({ ...asTask, host: 'api.starling' }), '200')
  assert.is(await passedOn(asTask, '/v1/secrets'), '403')
})

tasks.run()
