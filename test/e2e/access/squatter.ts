/** A process of the team `shop` waits for a restart of its agent, and then listens at the port of the API. */
import { once } from 'node:events'
import { connect } from 'node:net'
import * as assert from 'uvu/assert'
import { until } from '../../../scripts/cluster/cluster.ts'
import { run } from '../../../scripts/testbed/client/command-line.ts'
import type { Tokens } from './attacks.ts'
import type { Teams } from './teams.ts'

const patienceMs = 120_000

export async function squat(teams: Teams, { shop, reader }: Tokens): Promise<void> {
  const agent = teams.cluster.agents[1]!
  const port = Number(new URL(agent.api).port)
  const script = `until busybox nc -ll -p ${port} -e sh -c 'cat >&2' 2>&1; do sleep 0.2; done`
  const body = {
    id: 'shop/squatter',
    tasks: [{ name: 'main', process: { command: ['sh', '-c', script] } }],
    constraints: [{ attribute: 'node.name', operator: '=', value: agent.name }],
  }
  assert.is((await teams.ask(shop, 'POST /v1/jobs', { body })).status, 201)
  const logs = async () =>
    (
      await teams
        .ask(shop, 'GET /v1/jobs/shop%2Fsquatter/logs', { agent: 1 })
        .catch(() => undefined)
    )?.text ?? ''
  await until(async () => /in use/.test(await logs()), 'it tries the port', patienceMs)
  await agent.kill()
  await until(() => isTaken(port), 'it has the port', patienceMs)
  const { err } = await run('ps', { STARLING_API: agent.api, STARLING_TOKEN: reader })
  assert.match(err, 'a task has taken that port')
  agent.start()
  await until(async () => /a knock/.test(await logs()), 'the agent is back', patienceMs)
  assert.not.match(await logs(), reader)
  assert.match(agent.log(), `had the agent's port ${port}`)
}

/** What is sent here shows that the log would have a token, too. */
function isTaken(port: number): Promise<boolean> {
  return once(connect(port, '127.0.0.1').end('a knock\n').resume(), 'close').then(
    () => true,
    () => false,
  )
}
