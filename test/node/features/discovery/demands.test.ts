/** The first client of a sharded service waits for the agent. The loopback takes the place of the virtual IP. */
import { createSocket, type Socket } from 'node:dgram'
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { text } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Balancer } from '../../../../node/features/discovery/balancer.ts'
import { DatagramProxy } from '../../../../node/features/discovery/datagram-proxy.ts'
import { Forwarder } from '../../../../node/features/discovery/dns/forwarder.ts'
import { DnsServer } from '../../../../node/features/discovery/dns/server.ts'
import { rulesFor } from '../../../../node/features/discovery/kernel-rules.ts'
import { ServiceProxy } from '../../../../node/features/discovery/proxy.ts'
import type { NameTable } from '../../../../node/features/discovery/table.ts'
import { usualRange } from '../../../../protocol/discovery/address-range.ts'

const test = suite('names/demands')
const host = '127.0.0.1'

/** Without the port of an instance, the service and its job are unknown. */
function tableWith(listen: number, port?: number): NameTable {
  const ports = { [listen]: port ? [{ node: 'a', host, port, portName: 'http' }] : [] }
  return {
    services: [{ name: 'web', address: host, ports, udpPorts: ports }],
    slots: [],
    resolvers: { '': host },
    nodes: { a: { name: 'a', host } },
    jobs: port ? { web: { 0: { node: 'a', ports: { http: port } } } } : {},
    ...(!port && { demands: { web: 'unknown', 'job:web': 'unknown' } }),
  }
}

function askingBalancer(listen: number, port: number): Balancer {
  const balancer: Balancer = new Balancer(() =>
    setImmediate().then(() => balancer.update(tableWith(listen, port))),
  )
  balancer.update(tableWith(listen))
  return balancer
}

async function bound(): Promise<Socket> {
  const socket = createSocket('udp4').unref()
  await once(socket.bind(0, host), 'listening')
  return socket
}

test('DNS gives the virtual IP at once, and instances or SERVFAIL after the lookup', async () => {
  let found: number | undefined
  const asked = new Set<string>()
  const server: DnsServer = new DnsServer(new Forwarder(usualRange), async (subject) => {
    asked.add(await setImmediate(subject))
    server.update(tableWith(80, found))
  })
  const socket = await bound()
  server.serveUdp(socket, host)
  const resolver = new Resolver()
  resolver.setServers([`${host}:${socket.address().port}`])
  const srv = (name: string): Promise<unknown> => {
    server.update(tableWith(80))
    return resolver.resolveSrv(name).then(
      ([first]) => first!.port,
      ({ code }) => code,
    )
  }
  const names = [
    'web',
    '_http._tcp.web.service.starling',
    '0.web.job.starling',
    '_web._tcp.marathon.mesos',
  ]
  assert.is(await srv('none.service.starling'), 'ENOTFOUND')
  assert.equal(await resolver.resolve4('web'), [host])
  for (const name of names) assert.is(await srv(name), 'ESERVFAIL', name)
  found = 8000
  for (const name of names) assert.is(await srv(name), found, name)
  assert.equal([...asked], ['web', 'job:web'])
})

test('the first connection is not refused', async () => {
  const servers = [createServer({ pauseOnConnect: true }), createServer((each) => each.end('here'))]
  for (const server of servers) await once(server.listen(0, host).unref(), 'listening')
  const [listen, port] = servers.map((server) => (server.address() as AddressInfo).port)
  const proxy = new ServiceProxy(askingBalancer(listen!, port!))
  servers[0]!.on('connection', (client) => void proxy.accept(client))
  assert.is(await text(connect(listen!, host)), 'here')
})

test('the first datagram is not lost', async () => {
  const [front, back, client] = [await bound(), await bound(), await bound()]
  const listen = front.address().port
  const proxy = new DatagramProxy(askingBalancer(listen, back.address().port))
  proxy.serve(front, host, listen)
  client.send('first', listen, host)
  assert.is(String((await once(back.ref(), 'message'))[0]), 'first')
  back.close()
  proxy.close()
})

test('the kernel leaves an idle service to the proxy, which reports its use', () => {
  const table = tableWith(80, 8000)
  assert.equal(
    [rulesFor(table).size, rulesFor({ ...table, demands: { web: 'idle' } }).size],
    [1, 0],
  )
})

test.run()
