/** UDP packets between real sockets on the loopback, whose address takes the place of a service's. */
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Balancer } from '../../../../node/features/discovery/balancer.ts'
import { DatagramProxy } from '../../../../node/features/discovery/datagram-proxy.ts'

const datagrams = suite('datagram proxy')
const host = '127.0.0.1'

async function bound(): Promise<Socket> {
  const socket = createSocket('udp4')
  await once(socket.bind(0, host), 'listening')
  return socket
}

/** Answers with its name, and with what it was sent. */
async function instance(node: string) {
  const socket = await bound()
  socket.on('message', (packet, { port, address }) => {
    socket.send(`${node} ${packet}`, port, address)
  })
  return { node, host, port: socket.address().port, socket }
}

datagrams('a client keeps its instance until that leaves the service', async () => {
  const instances = [await instance('a'), await instance('b')]
  const [door, client, other] = [await bound(), await bound(), await bound()]
  const { port } = door.address()
  const balancer = new Balancer()
  const proxy = new DatagramProxy(balancer)
  const offer = (nodes: string, listed = 'ab') => {
    const present = Object.fromEntries([...listed].map((name) => [name, { name, host }]))
    const udpPorts = { [port]: instances.filter(({ node }) => nodes.includes(node)) }
    balancer.update({
      services: [{ name: 'dns', address: host, ports: {}, udpPorts }],
      nodes: present,
    })
    proxy.endLost()
  }
  const ask = async (from: Socket, text: string) => {
    from.send(text, port, host)
    const [answer, { port: source }] = await once(from, 'message')
    assert.is(source, port, 'the answer comes from where the question went')
    return String(answer)
  }
  offer('ab')
  proxy.serve(door, host, port)
  const kept = (await ask(client, '1'))[0]!
  assert.is(await ask(client, '2'), `${kept} 2`)
  const free = kept === 'a' ? 'b' : 'a'
  assert.is(await ask(other, '3'), `${free} 3`, 'another client gets the one with fewer sessions')
  offer(free, free)
  assert.is(await ask(client, 'x'), `${kept} x`, 'only the agent of its node is gone')
  offer(free)
  assert.is(await ask(client, '4'), `${free} 4`)
  offer('')
  for (const socket of [door, client, other, ...instances.map((each) => each.socket)])
    socket.close()
})

datagrams(
  'what cannot be sent to an instance is lost, and the next packet finds another one',
  async () => {
    const good = await instance('a')
    const [door, client] = [await bound(), await bound()]
    const { port } = door.address()
    const balancer = new Balancer()
    const offer = (at: object) => {
      const services = [
        { name: 'dns', address: host, ports: {}, udpPorts: { [port]: [{ ...good, ...at }] } },
      ]
      balancer.update({ services, nodes: {} })
    }
    const proxy = new DatagramProxy(balancer)
    proxy.serve(door, host, port)
    // No program may send to the address for broadcasts, so that fails at once, as without a route.
    offer({ host: '255.255.255.255' })
    client.send('1', port, host)
    await once(door, 'message')
    await new Promise(setImmediate)
    offer({})
    client.send('2', port, host)
    const [answer] = await once(client, 'message')
    assert.is(String(answer), 'a 2')
    proxy.close()
    for (const socket of [door, client, good.socket]) socket.close()
  },
)

datagrams.run()
