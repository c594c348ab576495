/** Reservations and persistent volumes of Mesos. */
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Any, Bed } from './bed.ts'
import { launching, taskOf } from './executors.ts'
import { Framework, scalar } from './framework.ts'
import { ask } from './operator.ts'

const mine = { role: 'db', reservation: { labels: { labels: [{ key: 'for', value: 'one' }] } } }
const cpus = (value: number) => scalar('cpus', value, mine)
const [memory, disk] = [scalar('mem', 64, mine), scalar('disk', 10, mine)]
const volume = {
  ...disk,
  disk: { persistence: { id: 'one' }, volume: { container_path: 'data', mode: 'RW' } },
}

function operation(id: string, type: string, resources: object[]) {
  const field = type.endsWith('RESERVE') ? 'resources' : 'volumes'
  return { id: { value: id }, type, [type.toLowerCase()]: { [field]: resources } }
}

function outcomeOf(framework: Framework, id: string): Promise<Any> {
  return framework.gets(
    ({ update_operation_status: update }) =>
      update?.status.operation_id.value === id && update.status,
  )
}

function reservedIn({ resources }: Any, name: string): Any {
  return resources.find((each: Any) => each.name === name && each.role === 'db')
}

export function testReservations(door: Test, bedOf: () => Bed): void {
  door(
    'a reservation and its volume outlive tasks and frameworks, until they are given back',
    async () => {
      const bed = bedOf()
      const first = await new Framework(bed.api).subscribe({ name: 'first', role: 'db' })
      const offer = await first.offer()
      const { begin } = offer.resources.find(({ ranges }: Any) => ranges).ranges.range[0]
      const ports = {
        name: 'ports',
        type: 'RANGES',
        ranges: { range: [{ begin, end: begin }] },
        ...mine,
      }
      const resources = [cpus(0.5), memory, volume, ports]
      const warning = await first.accept(
        offer,
        operation('reserve', 'RESERVE', [cpus(0.5), memory, disk, ports]),
        operation('create', 'CREATE', [volume]),
        operation('greedy', 'RESERVE', [cpus(1000)]),
        launching(
          taskOf(offer, 'write', 'write', { resources, command: { value: 'echo 5 > data/code' } }),
        ),
      )
      assert.match(warning!, 'does not contain cpus:1000')
      assert.is((await outcomeOf(first, 'greedy')).state, 'OPERATION_ERROR')
      const { state, uuid, agent_id, operation_id, converted_resources } = await outcomeOf(
        first,
        'create',
      )
      assert.equal([state, converted_resources[0].disk], ['OPERATION_FINISHED', volume.disk])
      const { operations } = await ask(bed, 'GET_OPERATIONS')
      const listed = operations.find(({ info }: Any) => info.id.value === 'create')
      assert.equal([listed.framework_id, listed.latest_status.state], [first.id, state])
      const [slave] = (await bed.must('GET /slaves')).slaves
      const kept = { cpus: 0.5, mem: 64, disk: 10, gpus: 0, ports: `[${begin}-${begin}]` }
      assert.equal(
        [slave.reserved_resources, slave.unreserved_resources.cpus, slave.resources.cpus],
        [{ db: kept }, 3.5, 4],
      )
      assert.ok(await ask(bed, 'GET_STATE'))
      await first.call('ACKNOWLEDGE_OPERATION_STATUS', { agent_id, operation_id, uuid: uuid.value })
      await first.call('RECONCILE_OPERATIONS', { operations: [{ operation_id }] })
      await first.gets((each) => each.update_operation_status?.status.state === 'OPERATION_UNKNOWN')
      await first.status('write', 'TASK_FINISHED')
      await first.call('TEARDOWN')

      const next = await new Framework(bed.api).subscribe({ name: 'next', role: 'db' })
      const again = await next.offer((each) => reservedIn(each, 'disk'))
      assert.equal(reservedIn(again, 'ports').ranges, ports.ranges)
      const command = { value: 'exit $(cat data/code)' }
      await next.accept(
        again,
        launching(
          taskOf(again, 'read', 'read', { resources: [cpus(0.1), memory, volume], command }),
        ),
        operation('early', 'DESTROY', [volume]),
        operation('part', 'UNRESERVE', [cpus(0.3)]),
      )
      assert.is((await outcomeOf(next, 'early')).message, 'Persistent volumes in use')
      assert.match((await next.status('read', 'TASK_FAILED')).message, 'status 5')
      const last = await next.offer(
        (each) => reservedIn(each, 'disk') && reservedIn(each, 'cpus')?.scalar.value === 0.2,
      )
      await next.accept(
        last,
        operation('destroy', 'DESTROY', [volume]),
        operation('rest', 'UNRESERVE', [cpus(0.2), memory, disk, ports]),
      )
      assert.is((await outcomeOf(next, 'rest')).state, 'OPERATION_FINISHED')
      const isOfRole = ({ id, job = id }: Any) => /^db\/(volume|reservation)-/.test(job)
      await bed.until('GET /v1/volumes', ({ items }) => !items.some(isOfRole))
      await bed.until('GET /v1/jobs', ({ items }) => !items.some(isOfRole))
      await next.call('TEARDOWN')
    },
  )

  door('the id of a volume is free again once an operator has cleaned it up', async () => {
    const bed = bedOf()
    const framework = await new Framework(bed.api).subscribe({ name: 'again', role: 'db' })
    const offer = await framework.offer()
    const resources = [cpus(0.1), memory, volume]
    await framework.accept(
      offer,
      operation('reserve', 'RESERVE', [cpus(0.1), memory, disk]),
      operation('create', 'CREATE', [volume]),
      launching(taskOf(offer, 'use', 'use', { resources, command: { value: 'touch data/x' } })),
    )
    await framework.status('use', 'TASK_FINISHED')
    const isOfRole = ({ id, job = id }: Any) => /^db\/(volume|reservation)-/.test(job)
    const stopAll = async () => {
      for (const { id } of (await bed.must('GET /v1/jobs')).items.filter(isOfRole))
        await bed.must(`DELETE /v1/jobs/${encodeURIComponent(id)}`)
      await bed.until('GET /v1/jobs', ({ items }) => !items.some(isOfRole))
    }
    // The operator's changes may rescind an offer while its acceptance is on the way.
    const create = async (id: string): Promise<Any> => {
      const fresh = await framework.offer((each) => !reservedIn(each, 'cpus'))
      const reserving = operation(`${id}-disk`, 'RESERVE', [disk])
      await framework.accept(fresh, reserving, operation(id, 'CREATE', [volume]))
      const outcome = await outcomeOf(framework, id)
      const isRescinded = framework.events.some(
        (it) => it.rescind?.offer_id.value === fresh.id.value,
      )
      return isRescinded ? await create(`${id}-again`) : outcome
    }
    await stopAll()
    const refused = await create('early')
    assert.match(refused.message, 'has left its data')
    for (const { id } of (await bed.must('GET /v1/volumes')).items.filter(isOfRole))
      await bed.must(`DELETE /v1/volumes/${encodeURIComponent(id)}`)
    await bed.until('GET /v1/volumes', ({ items }) => !items.some(isOfRole))
    const late = await create('late')
    assert.is(late.state, 'OPERATION_FINISHED', late.message)
    await stopAll()
    await framework.call('TEARDOWN')
  })
}
