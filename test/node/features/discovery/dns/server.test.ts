/** The DNS server with real sockets on the loopback, whose address takes the place of a resolver's. */

import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { type AddressInfo, connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decode, encode } from '@dnsquery/dns-packet'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Forwarder, resolversOf } from '../../../../../node/features/discovery/dns/forwarder.ts'
import { readFrames, toFrame } from '../../../../../node/features/discovery/dns/frames.ts'
import { DnsServer } from '../../../../../node/features/discovery/dns/server.ts'
import { AddressRange, usualRange } from '../../../../../protocol/discovery/address-range.ts'
import { freePorts } from '../../../../../scripts/cluster/ports.ts'
import { query, table } from './fixture.ts'

const serving = suite('DNS server')
const host = '127.0.0.1'
const directory = mkdtempSync(join(tmpdir(), 'starling-dns-'))
serving.after(() => rmSync(directory, { recursive: true }))

async function bound(at = host, port = 0): Promise<Socket> {
  const socket = createSocket('udp4')
  await once(socket.bind(port, at), 'listening')
  return socket
}

/** The machine has these resolvers, and systemd-resolved the others. */
function filesWith(resolvers: string, ofResolved = '') {
  const [file, resolved] = ['machine', 'resolved'].map((name) => join(directory, name))
  writeFileSync(file!, resolvers)
  writeFileSync(resolved!, ofResolved)
  return { file: file!, resolved: resolved! }
}

async function serverWith(resolvers: string, port?: number) {
  const server = new DnsServer(new Forwarder(usualRange, filesWith(resolvers), port))
  server.update({ ...table, resolvers: { '': host } })
  const socket = await bound()
  server.serveUdp(socket, host)
  const client = await bound()
  const ask = async (...question: Parameters<typeof query>) => {
    client.send(query(...question), socket.address().port, host)
    const [bytes] = await once(client, 'message')
    return decode(bytes)
  }
  const close = () => {
    for (const each of [client, socket]) each.close()
  }
  return { server, socket, ask, close }
}

serving('other names are passed on to the resolvers of the machine', async () => {
  const other = await bound()
  other.on('message', (bytes, { port, address }) => {
    const answer = Buffer.from(bytes)
    answer[2]! |= 0x80
    answer[3] = 5
    // Who does not know the new id of the query is not believed.
    other.send(Buffer.concat([Buffer.from([0, 0]), answer.subarray(2)]), port, address)
    other.send(answer, port, address)
  })
  const { ask, close } = await serverWith(`nameserver ${host}\n`, other.address().port)
  const { id, rcode } = await ask('example.com')
  assert.equal([id, rcode], [7, 'REFUSED'])
  other.close()
  close()
})

serving('the next resolver is asked if one is silent or cannot help', async () => {
  const asked: string[] = []
  const rcodes = { '127.0.0.3': undefined, '127.0.0.2': 2, [host]: 3 }
  const first = await bound(host)
  const { port } = first.address()
  const others = [await bound('127.0.0.2', port), await bound('127.0.0.3', port), first]
  for (const other of others)
    other.on('message', (bytes, client) => {
      const at = other.address().address as keyof typeof rcodes
      asked.push(at)
      const rcode = rcodes[at]
      if (rcode === undefined) return
      bytes[3] = rcode
      other.send(bytes, client.port, client.address)
    })
  const machine = Object.keys(rcodes).map((each) => `nameserver ${each}\n`)
  const { ask, close } = await serverWith(machine.join(''), port)
  for (const name of ['one.example', 'two.example'])
    assert.is((await ask(name)).rcode, 'NXDOMAIN', name)
  assert.equal(asked, [...Object.keys(rcodes), '127.0.0.2', host])
  for (const other of others) other.close()
  close()
})

serving('all silent resolvers are asked last', async () => {
  const asked: string[] = []
  const live = await bound()
  const { port } = live.address()
  const others = [await bound('127.0.0.2', port), await bound('127.0.0.3', port), live]
  const addresses = others.map((each) => each.address().address)
  for (const other of others)
    other.on('message', (bytes, client) => {
      asked.push(other.address().address)
      if (other === live) other.send(bytes, client.port, client.address)
    })
  const machine = addresses.map((each) => `nameserver ${each}\n`)
  const { ask, close } = await serverWith(machine.join(''), port)
  for (const name of ['one.example', 'two.example']) await ask(name)
  for (const other of others) other.close()
  close()
  assert.equal(asked, [...addresses, host])
})

serving('an alias has the whole answer of its target, and is denied only with it', async () => {
  const [truncated, failed, noSuchName] = [1 << 9, 2, 3]
  const answer = (bytes: Buffer, isUdp: boolean): Buffer => {
    const { id, questions } = decode(bytes)
    const { name, type } = questions![0]!
    const flags =
      { 'failed.test': failed, 'gone.test': noSuchName }[name] ?? (isUdp ? truncated : 0)
    const records =
      type === 'TXT'
        ? [{ name, type, data: Array(4).fill('x'.repeat(200)) }]
        : Array.from({ length: 60 }, (_, i) => ({ name, type, data: `192.0.2.${i}` }))
    const answers = flags === 0 ? records : []
    return Buffer.from(encode({ type: 'response', id, flags, questions, answers } as never))
  }
  const [port] = (await freePorts(1)) as [number]
  const byUdp = await bound(host, port)
  byUdp.on('message', (bytes, from) => byUdp.send(answer(bytes, true), from.port, from.address))
  const byTcp = createServer((client) =>
    readFrames(client, (bytes) => client.end(toFrame(answer(bytes, false)))),
  )
  await once(byTcp.listen(port, host), 'listening')
  const { server, ask, close } = await serverWith(`nameserver ${host}\n`, port)
  const aliases = { big: 'big.test', failed: 'failed.test', gone: 'gone.test' }
  server.update({ ...table, aliases, resolvers: { '': host } })
  const replies = [
    await ask('big'),
    await ask('big', 'TXT'),
    await ask('failed'),
    await ask('gone'),
  ]
  byUdp.close()
  byTcp.close()
  close()
  assert.equal(
    replies.map(({ rcode, flag_tc, answers }) => [rcode, flag_tc, answers!.length]),
    [
      ['NOERROR', true, 30],
      ['NOERROR', true, 0],
      ['SERVFAIL', false, 0],
      ['NXDOMAIN', false, 0],
    ],
  )
})

serving('a name without a dot can be one of the search list of the machine', async () => {
  const other = await bound()
  const asked: string[] = []
  other.on('message', (bytes, { port, address }) => {
    const { id, questions } = decode(bytes)
    const { name } = questions![0]!
    asked.push(name)
    const isThere = name === 'files.second.example'
    const answers = isThere ? [{ name, type: 'A', ttl: 9, data: '192.0.2.7' } as const] : []
    const flags = isThere ? 0 : 3
    other.send(encode({ type: 'response', id, flags, questions, answers }), port, address)
  })
  const machine = `nameserver ${host}\nsearch first.example second.example.\n`
  const { ask, close } = await serverWith(machine, other.address().port)
  const [found, gone, service] = [await ask('Files'), await ask('lost'), await ask('web')]
  assert.equal(
    found.answers!.map(({ name, data }) => [name, data]),
    [['Files', '192.0.2.7']],
  )
  assert.equal([gone.rcode, service.answers!.length], ['NXDOMAIN', 1])
  const expected = ['files', 'lost'].flatMap((name) => [
    `${name}.first.example`,
    `${name}.second.example`,
  ])
  assert.equal(asked, expected)
  other.close()
  close()
})

serving('without a resolver, or a way to it, it says that it has failed', async () => {
  // No program may send to the address for broadcasts, so that fails at once, as without a route.
  for (const resolvers of ['', 'nameserver 255.255.255.255\n']) {
    const { ask, close } = await serverWith(resolvers)
    assert.is((await ask('example.com')).rcode, 'SERVFAIL')
    close()
  }
})

serving('a forged packet from port 0 does no harm', async () => {
  const { socket, ask, close } = await serverWith('')
  const forged = { address: host, port: 0, family: 'IPv4', size: 0 } as const
  socket.emit('message', query('web.service.starling'), forged)
  assert.is((await ask('web.service.starling')).answers!.length, 1)
  close()
})

serving('by TCP a client can ask several times', async () => {
  const { server, close } = await serverWith('')
  const door = createServer((client) => server.serveTcp(client)).listen(0, host)
  await once(door, 'listening')
  const client = connect((door.address() as AddressInfo).port, host)
  const names = ['many.job.starling', 'web.service.starling']
  const bytes = Buffer.concat(names.map((name) => toFrame(query(name))))
  client.write(bytes.subarray(0, 5))
  client.write(bytes.subarray(5))
  const counts: number[] = []
  await new Promise<void>((resolve) => {
    readFrames(client, (reply) => {
      if (counts.push(decode(reply).answers!.length) === names.length) resolve()
    })
  })
  assert.equal(counts, [200, 1])
  client.destroy()
  door.close()
  close()
})

serving('a client that asks and asks, and reads nothing, is cut off', async () => {
  const { server, close } = await serverWith('')
  const door = createServer((client) => server.serveTcp(client)).listen(0, host)
  await once(door, 'listening')
  const client = connect((door.address() as AddressInfo).port, host).on('error', () => undefined)
  const cut = new Promise((resolve) => client.once('close', resolve))
  const question = toFrame(query('many.job.starling'))
  const asks = setInterval(() => client.write(Buffer.alloc(1000 * question.length, question)), 10)
  await cut
  clearInterval(asks)
  door.close()
  close()
})

serving('nobody is asked who would ask us', async () => {
  const ours = 'nameserver 10.96.0.10\n'
  const others = 'search lan\nnameserver 192.0.2.1\n# nameserver 1.1.1.1\nnameserver fe80::1%eth0\n'
  const resolved = 'nameserver 127.0.0.53\n'
  const table: [string, string, string[]][] = [
    [ours + others, '', ['192.0.2.1', 'fe80::1%eth0']],
    [resolved, others, ['127.0.0.53']],
    [resolved, ours + others, ['192.0.2.1', 'fe80::1%eth0']],
  ]
  for (const [machine, behind, expected] of table)
    assert.equal(await resolversOf(filesWith(machine, behind), usualRange), expected)
  const files = filesWith('nameserver 100.64.0.10\nnameserver 10.110.0.2\n')
  assert.equal(await resolversOf(files, new AddressRange('100.64.0.0/12')), ['10.110.0.2'])
})

serving.run()
