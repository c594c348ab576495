/** What the names process is told of a cluster. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodePortServices } from '../../../../node/features/discovery/listeners.ts'
import { readNode } from '../../../../node/features/discovery/read-table.ts'

const reading = suite('names/read-table')

reading('a node is there while its agent lives, or is away and has left its tasks running', () => {
  const now = 1_000_000
  const body = { name: 'n1', host: '10.0.0.1', labels: {}, addresses: [], awayUntil: null }
  const isThere = (state: string, awayUntil: number | null) =>
    readNode({ id: 'a', state, body: { ...body, awayUntil } } as never, now) !== undefined
  assert.ok(isThere('alive', null))
  assert.ok(isThere('suspect', null))
  assert.ok(isThere('left', now + 1))
  assert.ok(isThere('down', now + 1))
  assert.not.ok(isThere('down', now))
  assert.not.ok(isThere('left', null))
})

reading('no nodePort is opened where the agent listens', () => {
  const agent = { host: '10.0.0.1', port: 4601 }
  const web = {
    name: 'web',
    address: '',
    ports: { 80: [] },
    nodePorts: { 4600: 80, 4601: 80, 30080: 80 },
  }
  const api = {
    name: 'api',
    address: '',
    ports: { 80: [{ node: 'a', host: '127.0.0.1', port: 4600 }] },
  }
  const table = {
    self: 'a',
    nodes: { a: { name: 'n1', host: agent.host, agent } },
    services: [web],
    api,
  }
  assert.equal(Object.keys(nodePortServices(table as never)[0]!.ports), ['30080'])
  const withIngress = { ...table, ingressPorts: [[30_000, 30_080]] }
  assert.equal(nodePortServices(withIngress as never)[0]!.ports, {})
})

reading.run()
