/** What the proxies count, and how they let a client wait for a job that sleeps. */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { meteredOf } from '../../../../node/features/autoscale/traffic/metered.ts'
import { Meters, type Traffic } from '../../../../node/features/autoscale/traffic/meters.ts'
import { Balancer } from '../../../../node/features/discovery/balancer.ts'
import { rulesFor } from '../../../../node/features/discovery/kernel-rules.ts'
import { ServiceProxy } from '../../../../node/features/discovery/proxy.ts'
import type { Instance } from '../../../../node/features/discovery/table.ts'
import { Front } from '../../../../node/features/ingress/proxy/front.ts'
import { Router } from '../../../../node/features/ingress/proxy/router.ts'
import type { EndpointView } from '../../../../protocol/contract/service.ts'
import { until } from '../../../../scripts/cluster/cluster.ts'
import { freePorts } from '../../../../scripts/cluster/ports.ts'
import { ask, seenIn } from '../../../../scripts/testbed/ingress/clients.ts'
import { at, listening, mirror, rule } from '../../../../scripts/testbed/ingress/instances.ts'

const proxies = suite('node/features/autoscale/proxies')
const boundMs = 30_000
const metered = { shares: { web: 1 }, waitMs: boundMs }

function metering() {
  let told: Traffic = []
  const meters = new Meters((traffic) => {
    told = traffic
  })
  const hasOpen = (open: number) =>
    until(() => (told[0]?.open ?? 0) === open, `${open} are open`, boundMs)
  return { meters, hasOpen }
}

proxies(
  'the ingress holds a request with its body until an instance is there, but not for ever',
  async () => {
    const { meters, hasOpen } = metering()
    const [port] = (await freePorts(1)) as [number]
    const router = new Router({ tlsPort: 443, meters })
    const front = new Front((exchange) => router.serve(exchange))
    await front.listen(at(port), undefined)
    const route = (more: object) =>
      router.update(
        {
          nodes: {},
          streams: [],
          secureHosts: [],
          rules: [{ ...rule('*', []), metered, ...more }],
        },
        '',
      )
    route({ targets: [], metered: { ...metered, waitMs: 1 } })
    assert.is((await ask(port, 'a/')).status, 503)
    route({ targets: [] })
    const answer = ask(port, 'a/', { method: 'POST', body: 'order' })
    await hasOpen(1)
    route(rule('*', [await mirror('woken')]))
    assert.is(seenIn(await answer).bytes, 5)
    await hasOpen(0)
    await front.drain()
  },
)

proxies('the address of a service holds a connection, and counts each request in it', async () => {
  const { meters, hasOpen } = metering()
  const balancer = new Balancer()
  const proxy = new ServiceProxy(balancer, meters)
  const options = { allowHalfOpen: true, pauseOnConnect: true }
  const { host, port } = await listening(
    createServer(options, (client) => void proxy.accept(client)),
  )
  const offer = (...instances: Instance[]) =>
    balancer.update({
      nodes: {},
      services: [{ name: 'web', address: host, ports: { [port]: instances }, metered }],
    })
  offer()
  const client = connect(port, host)
  client.write('first')
  await hasOpen(1)
  offer(await listening(createServer((socket) => socket.pipe(socket))))
  assert.is(String(await once(client, 'data')), 'first')
  for (const word of ['second', 'third']) {
    client.write(word)
    await once(client, 'data')
  }
  assert.is(meters.of(metered).requests, 3)
  client.end()
  await hasOpen(0)
})

proxies('the kernel passes on nothing that has to be counted', () => {
  const service = {
    name: 'web',
    address: '10.96.0.9',
    ports: { 80: [{ node: 'b', host: '10.0.0.2', port: 1 }] },
  }
  const sizeFor = (more: object) =>
    rulesFor({ self: 'a', nodes: {}, services: [{ ...service, ...more }] }).size
  assert.equal([sizeFor({}), sizeFor({ metered })], [1, 0])
})

proxies('jobs of one service count their shares, and one that sleeps counts as an instance', () => {
  const endpoints = ['old', 'old', 'new'].map(
    (job) => ({ job, healthy: true, weight: 1 }) as EndpointView,
  )
  assert.equal(meteredOf([[{ endpoints }, 1]]), {})
  assert.equal(meteredOf([[{ endpoints, scaled: { old: 0, asleep: 9 } }, 0.5]]), {
    metered: { shares: { old: 0.25, asleep: 0.125 }, waitMs: 9 },
  })
})

proxies.run()
