/** An inferred port never changes what the file declares. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { check } from '../../../../protocol/base/schema.ts'
import { submittedJobSchema } from '../../../../protocol/placement/job/submission.ts'
import { askedBy } from '../../../../protocol/routing/wishes.ts'
import { translated } from './project.ts'

const test = suite('compose inferred ports')
const rule = { 'traefik.http.routers.web.rule': 'Host(`shop.test`)' }
const routed = { build: '.', expose: ['80'], healthcheck: { test: 'true' }, labels: rule }
const many = Array.from({ length: 40 }, (_, i) => 9000 + i)

function webOf(fields: object, others: object = {}, source: string = 'listen(9229)') {
  const services = { web: { ...routed, ...fields }, db: { image: 'postgres' }, ...others }
  const { jobs, notes } = translated({
    'compose.yaml': JSON.stringify({ services }),
    Dockerfile: 'FROM scratch',
    'debug.js': source,
  })
  const spec = check(submittedJobSchema, jobs.find(({ service }) => service === 'web')!.job).value
  const targets = askedBy(spec).map(({ service }) => service?.port)
  return { spec, targets, warnings: notes.map(({ text }) => text).join('\n') }
}

for (const [what, fields] of Object.entries({
  'an exposed port': {},
  'a published port': { expose: [], ports: ['80'] },
  'the only TCP port': { expose: ['53/udp', '80'] },
  'the port of the image': { expose: [], image: 'nginx' },
  'the port of a Traefik service': {
    labels: { ...rule, 'traefik.http.services.Zoo.loadbalancer.server.scheme': 'h2c' },
  },
}))
  test(`a route keeps ${what}`, () => {
    const { spec, targets } = webOf(fields)
    assert.equal([targets, spec.update.order], [['tcp-80'], 'start-first'])
    assert.ok(spec.services.some(({ port }) => port === 'tcp-9229'))
  })

test('a route of a service in a shared network keeps its port', () => {
  const guest = { image: 'app', network_mode: 'service:web', restart: 'always', labels: rule }
  assert.equal(webOf({ labels: {} }, { guest }).targets, ['tcp-80'])
})

test('no label is added unless a route needs it', () => {
  const named = { ...rule, 'traefik.http.services.a.loadbalancer.server.port': '9229' }
  const foreign = { ...rule, 'traefik.http.routers.web.service': 'api@internal' }
  const disabled = { ...rule, 'traefik.enable': 'false' }
  for (const [labels, source] of [[rule, ''], [named], [foreign], [disabled], [{}]]) {
    const names = Object.keys(webOf({ labels }, {}, source).spec.labels)
    assert.equal(names.filter((it) => it.startsWith('traefik.')).sort(), Object.keys(labels).sort())
  }
})

test('a lost route causes a warning', () => {
  assert.match(webOf({ expose: ['80', '81'] }).warnings, /gives no route.*server\.port/)
})

test('the limits drop inferred ports first', () => {
  const client = { image: 'app', command: many.map((port) => `web:${port}`) }
  const networks = { default: { aliases: ['a', 'b', 'c'] } }
  const { spec } = webOf({ image: 'nginx', expose: ['81'], networks }, { client })
  for (const port of ['tcp-80', 'tcp-81'])
    assert.is(spec.services.filter((each) => each.port === port).length, 4, port)
})

test.run()
