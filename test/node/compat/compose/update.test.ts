import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { translated } from './project.ts'

const test = suite('compose updates')
const routed = {
  image: 'app',
  expose: ['80'],
  healthcheck: { test: 'true', interval: '5s', retries: 3 },
  labels: { 'traefik.http.routers.web.rule': 'Host(`shop.test`)' },
}

function jobOf(fields: object, around = {}, top = {}) {
  const file = { services: { web: { ...routed, ...fields } }, volumes: { data: {} }, ...top }
  return translated(JSON.stringify(file), around).jobs[0]!.job
}

for (const [what, fields, order] of [
  ['a route and a check', {}, 'start-first'],
  ['a read-only host path', { volumes: ['/etc/ssl:/ssl:ro'] }, 'start-first'],
  ['no route', { labels: {} }, 'stop-first'],
  ['no check', { healthcheck: undefined }, 'stop-first'],
  ['a volume', { volumes: ['data:/data'] }, 'stop-first'],
  ['a host path', { volumes: ['/srv:/data'] }, 'stop-first'],
  ['a fixed port', { ports: ['8080:80'] }, 'stop-first'],
  ['a GPU', { gpus: 'all' }, 'stop-first'],
  ['its own order', { deploy: { update_config: { order: 'stop-first' } } }, 'stop-first'],
] as const)
  test(`a service with ${what} has ${order}`, () => assert.is(jobOf(fields).update.order, order))

test('the check sets the deadline, unless the file or an older agent prevents it', () => {
  assert.is(jobOf({}).update.readyDeadline, '20s')
  assert.is(jobOf({}, { hasOlderAgents: true }).update.readyDeadline, undefined)
  const update = { healthyDeadline: '90s', canary: 1, autoPromote: true }
  assert.equal(jobOf({ 'x-starling': { update } }).update, {
    order: 'start-first',
    minHealthyTime: '2s',
    ...update,
  })
})

for (const [name, held, chosen] of [
  ['shop/key', {}, 'shop/key'],
  ['shop/key', { 'shop-key': ['shop/web'], 'shop/key': [] }, 'shop-key'],
  ['key', {}, 'key'],
  ['key', { 'shop/key': [] }, 'shop/key'],
  ['key', { key: [], 'shop/key': [] }, 'key'],
  ['key', { key: [], 'shop/key': ['shop/web'] }, 'shop/key'],
] as const)
  test(`the external secret ${name} is ${chosen} among ${JSON.stringify(held)}`, () => {
    const around = { secrets: new Map(Object.entries(held)) }
    const job = jobOf({ secrets: ['s'] }, around, { secrets: { s: { external: true, name } } })
    assert.match(JSON.stringify(job), `{starling.secret.${chosen}}`)
  })

test.run()
