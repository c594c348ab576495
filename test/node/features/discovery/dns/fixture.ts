/** A small cluster, and clients that ask for its names. */
import { decode, encode, type Packet, type RecordType } from '@dnsquery/dns-packet'
import * as assert from 'uvu/assert'
import { Responder } from '../../../../../node/features/discovery/dns/responder.ts'
import type { NameTable } from '../../../../../node/features/discovery/table.ts'

const many = Array.from({ length: 200 }, (_, i) => `many${i}`)
const on = (node: string) => ({ node, ports: { http: 2000 } })
const instance = { node: 'a', host: '10.0.0.1', port: 2000, portName: 'http' }

export const table: NameTable = {
  self: 'a',
  services: [
    {
      name: 'web',
      address: '10.96.1.2',
      ports: { 80: [instance, { node: 'b', host: 'fd00::2', port: 2001, weight: 3 }] },
    },
    { name: 'shop/db', address: '10.96.1.3', ports: { 5432: [] }, aliases: ['db.example.com'] },
    {
      name: 'log',
      address: '10.96.1.5',
      ports: {},
      udpPorts: { 514: [{ ...instance, portName: 'log' }] },
    },
    { name: 'shop/eu/db', address: '10.96.1.4', ports: { 5432: [] } },
    { name: 'shop/my-db', address: '10.96.1.9', ports: { 5432: [] } },
    { name: 'com/github', address: '10.96.1.6', ports: { 443: [] } },
    {
      name: 'shop/pg',
      address: '10.96.1.7',
      ports: { 5432: [instance] },
      members: {
        'pg-0': { address: '10.104.1.0', isHealthy: true },
        'pg-1': { address: '10.104.1.1', isHealthy: false },
      },
    },
  ],
  aliases: { 'shop/site': 'web.default.svc.cluster.local', 'shop/loop': 'loop' },
  slots: [],
  resolvers: { '': '10.96.0.10', shop: '10.96.3.3' },
  nodes: {
    a: { name: 'N1.rack', host: '10.0.0.1', zone: 'z1', apiPort: 4600 },
    b: { name: 'n2', host: 'fd00::2', zone: 'z2' },
    ...Object.fromEntries(many.map((name, i) => [name, { name, host: `10.0.${i}.9` }])),
  },
  jobs: {
    web: { 0: on('a') },
    'shop/cart': { 1: on('b') },
    kafka: {
      0: { ...on('a'), address: '10.104.0.0' },
      1: { node: '', ports: {}, address: '10.104.0.1' },
    },
    many: Object.fromEntries(many.map((id, i) => [i, on(id)])),
  },
}

export const responder = new Responder(table)

export function query(name: string, type: RecordType = 'A', more: Partial<Packet> = {}): Buffer {
  const questions = [{ name, type }]
  return Buffer.from(encode({ type: 'query', id: 7, flags: 256, questions, ...more }))
}

/** What the client sees, or undefined if there is no reply. `elsewhere`: others have to be asked. */
export function reply(bytes: Buffer, folder = '', isUdp = true): Packet | 'elsewhere' | undefined {
  const answer = responder.answer(bytes, folder, isUdp)
  if (answer === undefined) return undefined
  return Buffer.isBuffer(answer) ? decode(answer) : 'elsewhere'
}

/** The data of the answers, or how the reply says that there are none. */
export function ask(name: string, type: RecordType = 'A', folder = ''): string {
  const packet = reply(query(name, type), folder)
  if (packet === undefined || packet === 'elsewhere') return String(packet)
  assert.is(packet.id, 7)
  const found = packet.answers!.map((answer) => {
    assert.is(answer.name, name, 'the answer is about the name as it was asked for')
    if (answer.type !== 'SRV') return String(answer.data)
    const { priority, weight, target, port } = answer.data
    return `${priority} ${weight} ${target}:${port}`
  })
  const isEmpty = packet.rcode === 'NOERROR' && found.length === 0
  return found.sort().join() || (isEmpty ? 'no data' : packet.rcode!)
}
