import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { commandOf } from '../../../protocol/frameworks/changes.ts'
import { holdingsOf, lotOf } from '../../../protocol/frameworks/holdings.ts'
import { Ledger } from '../../../protocol/frameworks/ledger.ts'
import {
  type Operation,
  operationName,
  uuidOfOperation,
} from '../../../protocol/frameworks/operations.ts'
import { put } from '../../../protocol/frameworks/records.ts'
import { changeOf } from '../../../protocol/frameworks/reservation-jobs.ts'
import { reservationsIn } from '../../../protocol/frameworks/reservations.ts'
import { noResources } from '../../../protocol/records/job/resources.ts'
import { type Client, Cluster } from './cluster.ts'

const reservations = suite('frameworks/reservations')
const owner = { role: 'db' }
const roomOf = (cpu: number) => ({ resources: { ...noResources, cpu }, ports: [] })

/** Reserves on the member `b`, which has 4000 millicores, by an operation with the id `key`. */
function reserve(cluster: Cluster, { view, holder }: Client, key: string, cpu: number): void {
  const [ledger, at] = [new Ledger([]), view.time()]
  ledger.add({ key, job: `db/${key}`, member: 'b', owner, madeAt: at }, roomOf(cpu))
  const operation: Operation = {
    ...{ framework: holder.framework.key, id: key, member: 'b', at, awaits: [key] },
    ...{ info: {}, converted: [] },
  }
  const noted = { documents: [put(operationName(operation), operation)], steps: [] }
  cluster.must(view.self, commandOf([changeOf(view, ledger.entries[0]!)!, noted]))
}

reservations('reserved room is offered as one lot, and only to its role and those below it', () => {
  const cluster = new Cluster()
  const quota = { limit: { cpu: 1500, memory: 1000 } }
  cluster.must('a', { type: 'set-quota', folder: 'db', quota, copies: null })
  const maker = cluster.subscribe('a', { roles: ['db'] })
  reserve(cluster, maker, 'one', 1000)
  reserve(cluster, maker, 'two', 500)
  cluster.advance(3000)
  const offered = ['db', 'db/eu', 'dbx'].map((role, i) => {
    const client = cluster.subscribe('c', { id: `f${i}`, roles: [role] })
    cluster.advance(1500)
    const { resources, reserved = [] } = client.offers().find(({ member }) => member === 'b')!
    return [resources.cpu, ...reserved.map((lot) => lot.resources.cpu)]
  })
  assert.equal(offered, [[2500, 1500], [2500, 1500], [2500]])
  const view = cluster.view()
  assert.is(view.quotas().quotas[0]!.used.cpu, 1500)
  const ledger = new Ledger(holdingsOf(view, 'b', reservationsIn(view)))
  assert.is(ledger.take([lotOf(owner, roomOf(1600))]), undefined)
  assert.is(ledger.take([lotOf({ ...owner, principal: 'other' }, roomOf(100))]), undefined)
  const parts = ledger.take([lotOf(owner, roomOf(1200))])!.reserved
  assert.equal([parts.length, parts[0]!.cpu + parts[1]!.cpu], [2, 1200])
})

reservations('of two volumes that are created at once with one id, one stays', () => {
  const cluster = new Cluster()
  reserve(cluster, cluster.subscribe('a', { roles: ['db'] }), 'room', 100)
  cluster.advance(15_000)
  const [volume, madeAt] = [{ id: 'data', size: 0, info: {} }, cluster.view().time()]
  for (const [at, key] of [
    ['a', 'one'],
    ['c', 'two'],
  ] as const) {
    const ledger = new Ledger([])
    ledger.add({ key, job: `db/${key}`, member: 'b', owner, madeAt, volume }, roomOf(0))
    cluster.must(at, commandOf([changeOf(cluster.view(), ledger.entries[0]!)!]))
  }
  cluster.advance(3000)
  assert.equal(
    reservationsIn(cluster.view())
      .map(({ key }) => key)
      .sort(),
    ['one', 'room'],
  )
})

reservations(
  'a reservation that is not admitted fails for good, and the next holder says so again',
  () => {
    const cluster = new Cluster()
    const first = cluster.subscribe('a', { roles: ['db'] })
    reserve(cluster, first, 'fits', 3000)
    cluster.advance(2000)
    reserve(cluster, first, 'late', 3000)
    cluster.advance(15_000)
    const told = (client: Client) =>
      new Set(
        client
          .take('operation')
          .map(
            ({ operation }) =>
              `${operation.id} ${operation.outcome?.state} ${uuidOfOperation(operation)}`,
          ),
      )
    const outcomes = told(first)
    assert.match([...outcomes].join(), /^fits OPERATION_FINISHED \w+,late OPERATION_FAILED \w+$/)
    assert.equal(
      cluster
        .view()
        .jobs()
        .map(({ id }) => id),
      ['db/fits'],
    )
    cluster.agents.kill('a')
    const next = cluster.subscribe('c', { roles: ['db'] })
    cluster.advance(6000)
    assert.equal(told(next), outcomes)
  },
)

reservations.run()
