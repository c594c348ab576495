/** Tasks are told where others are reached, also those that do not run at the moment. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { endpointsFor, peersOf } from '../../../../node/tasks/services/peers.ts'
import { memberNamed } from '../../api/cluster.ts'

const test = suite('peers')

type View = Parameters<typeof peersOf>[0]

const ports = { raft: 7001, http: 8001 }

/** Three slots with volumes. The instance of slot 1 has just ended, and slot 2 is to start where its volume is now. */
function viewOf(count: number): View {
  const volume = (slot: number, node: string, state: string) => ({
    ...{ job: 'shop/db', slot, member: memberNamed(node), state, isOfNode: false },
    ports: { raft: 7000 + slot },
  })
  const allocation = (slot: number, node: string, state: string) => ({
    member: memberNamed(node),
    body: { slot, state, ports },
  })
  const services = [
    { name: 'db', port: 'raft' },
    { name: 'db', port: 'http' },
  ]
  const job = { id: 'shop/db', count, spec: { services } }
  const view = {
    node: (member: string) => ({ body: { host: `host-${member.slice(-2)}` } }),
    hostOf: ({ member }: { member: string }) => `host-${member.slice(-2)}`,
    meshSetting: () => undefined,
    job: () => job,
    jobIds: () => [job.id],
    specs: () => job,
    allocations: () => [allocation(0, 'n0', 'running'), allocation(1, 'n1', 'ended')],
    volumes: () => [
      volume(1, 'n1', 'free'),
      volume(2, 'n2', 'left-behind'),
      volume(2, 'n3', 'free'),
      volume(0, 'n0', 'in-use'),
    ],
  }
  return view as unknown as View
}

const hostOf = (node: string) => `host-${memberNamed(node).slice(-2)}`
const whole = `${hostOf('n0')}:7001,${hostOf('n1')}:7001,${hostOf('n3')}:7002`

test('a slot that does not run is named by the place of its volume and its stable ports', () => {
  assert.equal(peersOf(viewOf(3), 'shop/db'), { raft: whole, http: `${hostOf('n0')}:8001` })
  assert.is(peersOf(viewOf(1), 'shop/db').raft, `${hostOf('n0')}:7001`, 'the job has one slot now')
})

test('a task finds all instances of a service in its folder, by the first port that has the name', () => {
  const asking = (text: string) => ({ files: [{ path: 'a', text }] }) as never
  const found = endpointsFor(viewOf(3), 'shop/web', asking('{starling.endpoints.db}'))
  assert.equal(found, { db: whole })
  assert.equal(endpointsFor(viewOf(3), 'shop/web', asking('$ENDPOINTS_DB')), { db: whole })
  assert.equal(endpointsFor(viewOf(3), 'shop/web', asking('{starling.service.db}')), {})
  assert.equal(endpointsFor(viewOf(3), 'web', asking('{starling.endpoints.db}')), {})
})

test.run()
