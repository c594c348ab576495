/** Three real relays on loopback: `hub` can be dialled, and `a` and `b` cannot. UDP sockets stand for WireGuard. */
import { randomBytes } from 'node:crypto'
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { credentialsOf } from '../../../../../node/features/mesh/credentials.ts'
import { Peers } from '../../../../../node/features/mesh/tunnel/peers.ts'
import { Relay } from '../../../../../node/features/mesh/tunnel/relay.ts'
import { until } from '../../../../../scripts/cluster/cluster.ts'
import { freePorts } from '../../../../../scripts/cluster/ports.ts'
import { needsLinux, skipIf } from '../../../../skip.ts'

const relay = skipIf(needsLinux, suite('mesh/relay'))
const withinMs = 20_000
let nodes: { [name: string]: Awaited<ReturnType<typeof makeNode>> }

async function makeNode(self: string, number: number, relayPort: number) {
  const wireGuard = createSocket('udp4')
  await once(wireGuard.bind(0, '127.0.0.1'), 'listening')
  const got: string[] = []
  wireGuard.on('message', (bytes, { address }) => got.push(`${bytes} from ${address}`))
  const { privateKey, tls, key, certificate } = credentialsOf(randomBytes(32))
  const block = `10.112.${number}.0/24`
  const { port } = wireGuard.address()
  const reach = {
    endpoints: [`127.0.0.1:${port}`],
    offersRelay: self === 'hub',
    ...(self !== 'hub' && { relays: ['hub'] }),
  }
  const peers = new Peers(self)
  const own = { self, block, privateKey, tls, port, relayPort, listenHost: '127.0.0.1' }
  const relay = new Relay({ kind: 'wireguard', cidr: '10.112.0.0/12', mtu: 1280, ...own }, peers)
  await relay.setReach(reach)
  const peer = { ...reach, block, key, certificate, relayPort, isPresent: true }
  const send = (to: string, text: string) => {
    const [host, at] = relay.route(to, relay.choices(to)[0]).split(':')
    wireGuard.send(text, Number(at), host)
  }
  return { self, wireGuard, got, peers, relay, reach, peer, send }
}

/** Packets may be lost, so this sends until one has arrived. */
async function arrives(from: string, to: string, text: string) {
  const hasArrived = () => {
    for (const node of Object.values(nodes)) node.relay.tick()
    nodes[from]!.send(to, text)
    return nodes[to]!.got.some((each) => each.startsWith(text))
  }
  await until(hasArrived, `${text} arrives`, withinMs, 100)
}

relay.before.each(async () => {
  const ports = await freePorts(3)
  const all = await Promise.all(['hub', 'a', 'b'].map((self, i) => makeNode(self, i, ports[i]!)))
  nodes = Object.fromEntries(all.map((node) => [node.self, node]))
  for (const node of all)
    for (const other of all) if (other !== node) node.peers.set(other.self, other.peer)
})

relay.after.each(() => {
  for (const node of Object.values(nodes)) {
    node.relay.close()
    node.wireGuard.close()
  }
})

relay('carries packets both ways, from the loopback address of their sender', async () => {
  await arrives('a', 'b', 'there')
  await arrives('b', 'a', 'back')
  await arrives('hub', 'a', 'near')
  assert.is(nodes.b!.got[0], 'there from 127.112.1.2')
  assert.is(nodes.a!.got[0], 'back from 127.112.2.2')
  assert.equal(nodes.hub!.got, [])
  assert.is(nodes.b!.relay.via('a'), 'hub')
})

relay('refuses a node whose certificate is not in its record', async () => {
  const { hub, a, b } = nodes
  hub!.peers.set('a', { ...a!.peer, certificate: 'another' })
  a!.send('hub', 'forged')
  a!.send('b', 'forged')
  await arrives('b', 'hub', 'marker')
  hub!.peers.set('a', a!.peer)
  await arrives('a', 'b', 'admitted')
  assert.not.match([...hub!.got, ...b!.got].join(), 'forged')
})

relay('sends nothing to a relay with another certificate', async () => {
  const { hub, a } = nodes
  a!.peers.set('hub', { ...hub!.peer, certificate: 'another' })
  a!.send('hub', 'secret')
  await arrives('b', 'hub', 'marker')
  a!.peers.set('hub', hub!.peer)
  await arrives('a', 'hub', 'admitted')
  assert.not.match(hub!.got.join(), 'secret')
})

relay('a node that offers no relay takes only its own packets', async () => {
  const { hub, a, b } = nodes
  await arrives('a', 'b', 'before')
  await hub!.relay.setReach({ ...hub!.reach, offersRelay: false })
  a!.send('b', 'refused')
  await arrives('a', 'hub', 'marker')
  await arrives('hub', 'b', 'own')
  assert.not.match(b!.got.join(), 'refused')
})

relay.run()
