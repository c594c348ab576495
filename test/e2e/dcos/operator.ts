/** The operator's API of Mesos. The trial `mesos` has it with the tasks of real frameworks. */
import { once } from 'node:events'
import { get } from 'node:http'
import { json } from 'node:stream/consumers'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  codecOf,
  jsonType,
  type MediaType,
  protobufType,
} from '../../../node/compat/mesos/wire/codec.ts'
import { recordsIn } from '../../../node/compat/mesos/wire/recordio.ts'
import { until } from '../../../scripts/cluster/cluster.ts'
import { type Any, type Bed, patienceMs, sleeping } from './bed.ts'

const [calls, responses, events] = ['Call', 'Response', 'Event'].map((name) =>
  codecOf<Any>(`master.${name}`),
) as Any[]

function post({ api }: Bed, call: object, type: MediaType): Promise<Response> {
  const headers = { 'content-type': type, accept: type }
  return fetch(`${api}/api/v1`, { method: 'POST', headers, body: calls.encode(call, type) })
}

/** The answer has to have all that the schema requires. */
export async function ask(
  bed: Bed,
  type: string,
  part?: object,
  as: MediaType = protobufType,
): Promise<Any> {
  const answer = await post(bed, { type, [type.toLowerCase()]: part }, as)
  assert.is(answer.status, 200, type)
  return responses.decode(await answer.bytes(), as)[type.toLowerCase()]
}

async function follow(bed: Bed) {
  const answer = await post(bed, { type: 'SUBSCRIBE' }, protobufType)
  const heard: Any[] = []
  const collect = async () => {
    for await (const record of recordsIn(answer.body as Any))
      heard.push(events.decode(record, protobufType))
  }
  collect().catch(() => {})
  return heard
}

export function testOperator(test: Test, bedOf: () => Bed): void {
  test('an operator of Mesos follows a task, and reads its log', async () => {
    const bed = bedOf()
    const heard = await follow(bed)
    await bed.must('PUT /v1/quotas/watched', { limit: { cpu: 1500 }, weight: 2 })
    await bed.deploy('POST /v2/apps', sleeping('/watched/app', { cmd: 'echo größe; sleep 3600' }))
    const { id } = (await bed.app('watched/app')).tasks[0]
    const path = `/${id}/main/stdout`
    await bed.until(`GET /files/read?path=${path}&offset=0`, ({ data }) => data === 'größe\n')
    assert.equal(await ask(bed, 'READ_FILE', { path, offset: 2, length: 2 }), {
      size: 8,
      data: btoa('\xc3\xb6'),
    })
    const { file_infos } = await ask(bed, 'LIST_FILES', { path: `/${id}/main` })
    assert.equal(
      file_infos.map(({ size }: Any) => size),
      [8, 0],
    )
    const [task] = (await bed.must(`GET /tasks?task_id=${id}`)).tasks
    assert.equal(
      [task.state, task.framework_id, task.resources.cpus],
      ['TASK_RUNNING', 'marathon', 0.01],
    )
    const role = (await bed.must('GET /mesos/master/roles')).roles.find(
      ({ name }: Any) => name === 'watched',
    )
    assert.equal(
      [role.weight, role.quota.limit, role.quota.consumed.cpus],
      [2, { cpus: 1.5 }, 0.01],
    )
    const states = () =>
      heard
        .map(({ task_added, task_updated }) => task_added?.task ?? task_updated?.status)
        .flatMap((each) => (each?.task_id.value === id ? each.state : []))
    await until(() => states().includes('TASK_RUNNING'), 'the stream tells of the task', patienceMs)
    await bed.deploy('DELETE /v2/apps/watched/app')
    await until(() => states().at(-1) === 'TASK_KILLED', 'the stream tells of its end', patienceMs)
    assert.is(heard[0].subscribed.get_state.get_agents.agents[0].agent_info.id.value, task.slave_id)
  })

  test('each reading call of Mesos answers in both forms, and the others say what to use', async () => {
    const bed = bedOf()
    const steady = [
      'HEALTH',
      'VERSION',
      'FLAGS',
      'LOGGING_LEVEL',
      'MASTER',
      'WEIGHTS',
      'EXECUTORS',
      'MAINTENANCE_STATUS',
      'MAINTENANCE_SCHEDULE',
    ]
    for (const name of steady)
      assert.equal(
        await ask(bed, `GET_${name}`),
        await ask(bed, `GET_${name}`, undefined, jsonType),
      )
    for (const name of ['STATE', 'AGENTS', 'FRAMEWORKS', 'TASKS', 'ROLES', 'QUOTA', 'METRICS'])
      for (const as of [protobufType, jsonType] as const)
        assert.ok(await ask(bed, `GET_${name}`, undefined, as))
    const figures = await bed.must('GET /metrics/snapshot')
    assert.equal([figures['master/cpus_total'], figures['master/slaves_active']], [4, 1])
    const refused = async (call: object) => {
      const { status, text } = await bed.ask('POST /mesos/api/v1', call)
      return `${status} ${text}`
    }
    assert.match(await refused({ type: 'DRAIN_AGENT' }), /^501 .*starling drain/)
    assert.match(await refused({ type: 'READ_FILE' }), /^400 .*Expecting 'read_file'/)
    assert.match(await refused({ type: 'NEWER' }), /^400 .*Expecting 'type'/)
  })

  test('clients of Mesos and of Kubernetes share their paths', async () => {
    const bed = bedOf()
    const [nameless] = await once(get(`${bed.api}/version`), 'response')
    assert.is(((await json(nameless)) as Any).version, '1.11.0')
    assert.is((await bed.must('GET /version')).version, undefined)
    assert.is((await bed.must('GET /api/v1')).kind, 'APIResourceList')
    const { status, headers } = await fetch(`${bed.api}/master/redirect`, { redirect: 'manual' })
    assert.equal([status, headers.get('location')], [307, bed.api.replace('http:', '')])
  })
}
