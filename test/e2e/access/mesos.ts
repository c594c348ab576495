/** A framework of Mesos has what its token allows, at the agent that holds its stream and at any other. */
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { Framework, scalar } from '../dcos/framework.ts'
import type { Tokens } from './attacks.ts'
import type { Teams } from './teams.ts'

export async function tryFrameworks(teams: Teams, { plain, reader }: Tokens): Promise<void> {
  const line = 'POST /api/v1/scheduler'
  const subscribing = (token: string, info: { role?: string; id?: object }) => {
    const subscribe = { framework_info: { user: '', name: 'f', ...info } }
    return teams.ask(token, line, { body: { type: 'SUBSCRIBE', framework_id: info.id, subscribe } })
  }
  const open = (authorization: string, info: object) =>
    new Framework(teams.cluster.agents[0]!.api, { authorization }).subscribe(info)
  const own = await open(`Basic ${btoa(`f:${plain}`)}`, { name: 'f' })
  const other = await open(`Bearer ${teams.owner}`, { name: 'f', role: 'bank' })
  assert.match((await subscribing(reader, {})).text, 'needs the role submit')
  for (const info of [{ role: 'bank' }, { id: other.id }])
    assert.match((await subscribing(plain, info)).text, 'bank/f/ is outside that scope')

  const atSecond = (of: Framework, call: object) =>
    teams.ask(plain, line, {
      ...{ agent: 1, body: { framework_id: of.id, ...call } },
      headers: { 'mesos-stream-id': of.streamId },
    })
  assert.is((await atSecond(other, { type: 'TEARDOWN' })).status, 403)
  const { id, agent_id } = await own.offer()
  const task = (name: string, command: object, more: object = {}) => ({
    ...{
      name,
      task_id: { value: name },
      agent_id,
      command,
      resources: [scalar('cpus', 0.01)],
      ...more,
    },
  })
  const container = { type: 'DOCKER', docker: { image: 'a', network: 'BRIDGE' } }
  const variables = [{ name: 'A', type: 'SECRET', secret: { reference: { name: 'bank/key' } } }]
  const task_infos = [
    task('process', { value: 'id' }),
    task('fetch', { value: 'id', uris: [{ value: 'http://127.0.0.1:1/a' }] }, { container }),
    task('secret', { value: 'id', environment: { variables } }, { container }),
  ]
  const accept = { offer_ids: [id], operations: [{ type: 'LAUNCH', launch: { task_infos } }] }
  assert.is((await atSecond(own, { type: 'ACCEPT', accept })).status, 202)
  for (const { name } of task_infos)
    assert.is((await own.status(name, 'TASK_ERROR')).reason, 'REASON_TASK_UNAUTHORIZED')
  assert.is((await atSecond(own, { type: 'TEARDOWN' })).status, 202)
  await tryOperators(teams, { plain, reader }, other)
  const isNoted = async () =>
    (await teams.must('GET /v1/audit?who=alice&folder=shop/f')).json.items.some(
      ({ node, status }: { node: string; status: number }) => node === 'n2' && status === 202,
    )
  await until(isNoted, 'the audit log has the calls', 60_000)
}

async function tryOperators(
  teams: Teams,
  { plain, reader }: Pick<Tokens, 'plain' | 'reader'>,
  other: Framework,
) {
  const ask = (token: string, body: object) => teams.ask(token, 'POST /api/v1', { body })
  for (const type of ['GET_STATE', 'GET_ROLES']) {
    assert.match((await ask(teams.owner, { type })).text, 'bank')
    const { status, text } = await ask(reader, { type })
    assert.equal([status, text.includes('bank')], [200, false], type)
  }
  const teardown = { type: 'TEARDOWN', teardown: { framework_id: other.id } }
  assert.match((await ask(reader, teardown)).text, 'needs the role submit')
  assert.match((await ask(plain, teardown)).text, 'No framework found')
  assert.is((await ask(teams.owner, teardown)).status, 200)
  await other.gets(({ error }) => error?.message === 'Framework has been removed')
}
