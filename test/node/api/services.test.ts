import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { meantService, noService } from '../../../node/api/services/find-service.ts'
import type { ServiceView } from '../../../protocol/contract/service.ts'
import type { JobView } from '../../../protocol/contract/view.ts'
import { TestCluster } from './cluster.ts'
import { serve, webJob } from './fixture.ts'

const services = suite('services')

services('the answer says where it came from, and the nearest instances come first', async () => {
  const cluster = new TestCluster(['n1', 'n2', 'n3'])
  const zones = { n1: 'b', n2: 'a', n3: 'b' }
  for (const [name, zone] of Object.entries(zones)) cluster.changeNode(name, { labels: { zone } })
  const api = await serve(cluster, 'n3')
  await api.ask('POST', '/v1/jobs', webJob({ count: 3 }))
  const { json } = await api.ask('GET', '/v1/services/web')
  const nodes = json.endpoints.map((each: { node: string }) => each.node)
  assert.equal(
    [json.source, json.completeness, ...nodes],
    ['replica', 'complete', 'n3', 'n1', 'n2'],
  )
  await api.close()
})

services('who watches one gets it at once, and after each change', async () => {
  const cluster = new TestCluster(['n1', 'n2'])
  const api = await serve(cluster, 'n1')
  await api.ask('POST', '/v1/jobs', webJob({ count: 1 }))
  assert.is((await api.ask('GET', '/v1/services/other?watch')).status, 404)
  const left = new AbortController()
  const answer = await fetch(`${api.url}/v1/services/web?watch`, { signal: left.signal })
  assert.match(answer.headers.get('content-type')!, /^text\/event-stream/)
  const counts: number[] = []
  let text = ''
  for await (const chunk of answer.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk
    const events = [...text.matchAll(/^event: service\ndata: (.*)\n\n/gm)]
    if (events.length === counts.length) continue
    counts.push(JSON.parse(events.at(-1)![1]!).endpoints.length)
    if (counts.length === 1) await api.ask('POST', '/v1/jobs/web/scale', { count: 2 })
    if (counts.length === 2) break
  }
  left.abort()
  assert.equal(counts, [1, 2])
  await api.close()
  assert.equal(api.failures, [])
})

services('Prometheus gets its targets', async () => {
  const cluster = new TestCluster(['n1'])
  const api = await serve(cluster, 'n1')
  await api.ask('POST', '/v1/jobs', webJob({ count: 1 }))
  const { headers, json } = await api.ask('GET', '/v1/services/http_sd')
  assert.match(headers.get('content-type')!, /^application\/json/)
  const [{ targets, labels }] = json
  assert.match(targets[0], /^127\.0\.0\.1:\d+$/)
  assert.is(labels.__meta_starling_service, 'web')
  assert.is(labels.__meta_starling_tags, ',,')
  await api.close()
})

/** The parts of a service that its names depend on. */
function named(name: string, address: string): ServiceView {
  return { name, address, ports: [80], udpPorts: [], isSticky: false, endpoints: [] }
}

services('a service is found by all its names, and whoever names none hears what there is', () => {
  const all = [
    named('web', '10.96.1.1'),
    named('shop/web', '10.96.1.2'),
    named('shop/db', '10.96.1.3'),
  ]
  const meant: [string, string][] = [
    ['web', 'web'],
    ['web.default.svc', 'web'],
    ['shop/web', 'shop/web'],
    ['web.shop', 'shop/web'],
    ['web.shop.service.starling.', 'shop/web'],
    ['http://web.shop.svc.cluster.local:80/', 'shop/web'],
    ['10.96.1.3:5432', 'shop/db'],
    ['new', 'new'],
  ]
  const known = {
    serviceNames: () => all.map(({ name }) => name).sort(),
    address: (name: string) => all.find((each) => each.name === name)?.address,
  }
  for (const [text, name] of meant) assert.is(meantService(known, text), name, text)
  const offering = (names: string[]) =>
    ({ spec: { id: 'shop/cart', services: names.map((name) => ({ name })) } }) as JobView
  const jobs: { [id: string]: JobView } = { 'shop/cart': offering(['db']), idle: offering([]) }
  const view = { ...known, job: (id: string) => jobs[id] }
  const hints: [string, string][] = [
    ['shop', 'no service shop, but the folder shop/ has shop/db, shop/web'],
    ['db', 'no service db, but there is shop/db'],
    ['shop/cart', 'no service shop/cart, but the job shop/cart offers shop/db'],
    ['idle', 'no service idle, but there is a job idle: add `services` to its file to define one'],
    ['new', 'no service new'],
  ]
  for (const [text, hint] of hints) assert.is(noService(view, text).message, hint)
})

services('a service without instances is there, an unknown one is not', async () => {
  const cluster = new TestCluster(['n1'])
  const api = await serve(cluster, 'n1')
  await api.ask('POST', '/v1/jobs', webJob({ count: 0 }))
  const { json } = await api.ask('GET', '/v1/services/web')
  assert.equal(json.endpoints, [] as ServiceView['endpoints'])
  assert.is((await api.ask('GET', '/v1/services/other')).status, 404)
  await api.close()
})

services.run()
