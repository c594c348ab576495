/** A task fails, its node is lost, and all other nodes restart. A new node still says what happened. */
import { randomBytes } from 'node:crypto'
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Failures } from '../../node/api/cluster/failure-counts.ts'
import type { History } from '../../node/features/history/shapes.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'
import { run, said, starling } from '../../scripts/testbed/client/command-line.ts'
import { untilAgreed } from '../../scripts/testbed/client/shapes.ts'

const history = suite('e2e/event-history')
const boundMs = 40_000
const password = randomBytes(12).toString('hex')
let cluster: LocalCluster
const agent = (i: number): LocalAgent => cluster.agents[i]!
const read = async (i: number, query: string): Promise<History['items']> =>
  (await agent(i).get<History>(`/v1/history?${query}`)).items
const onDisk = (i: number): string =>
  globSync(join(agent(i).data, 'history/*.jsonl'))
    .map((file) => readFileSync(file, 'utf8'))
    .join('')

async function failures(i: number): Promise<number> {
  const { periods } = await agent(i).get<Failures>('/v1/failures?since=7d')
  return periods.reduce((sum, period) => sum + period.failures, 0)
}

async function submit(
  id: string,
  script: string,
  fields: object,
  ofTask: object = {},
): Promise<void> {
  const env = { PASSWORD: { secret: 'shop/db' } }
  const tasks = [{ name: 'main', env, process: { command: ['sh', '-c', script] }, ...ofTask }]
  const constraints = [{ attribute: 'node.name', operator: '=', value: 'n3' }]
  await said(agent(0), 'run -', JSON.stringify({ id, constraints, tasks, ...fields }))
}

async function failureOf(job: string): Promise<History['items'][number]> {
  const query = `type=task-failed&job=${job}`
  await until(async () => (await read(0, query)).length > 0, `a failure of ${job}`, boundMs)
  return (await read(0, query))[0]!
}

history.before(async () => {
  cluster = new LocalCluster({ agents: 3 })
  for (let i = 0; i < 3; i++) await cluster.add()
  await cluster.fill()
  await said(agent(0), 'secret set shop/db', password)
  await untilAgreed(cluster.agents)
})
history.after(() => cluster?.stop())

history('a failure keeps its last lines, without secrets and tokens', async () => {
  await submit('shop/report', 'echo "no login with $PASSWORD $STARLING_TOKEN"; exit 3', {
    type: 'batch',
    restart: { attempts: 0 },
  })
  const checks = [{ type: 'command', command: ['false'], interval: '200ms', grace: '1s' }]
  await submit('shop/stuck', 'echo waiting; exec sleep 600', {}, { checks })
  assert.equal((await failureOf('shop/report')).lines, ['no login with [redacted] [redacted]'])
  assert.equal((await failureOf('shop/stuck')).lines, ['waiting'])
  for (const job of ['report', 'stuck']) await agent(0).request('DELETE', `/v1/jobs/shop%2F${job}`)
})

history('no lines are kept if the task had an earlier value of a secret', async () => {
  const trigger = join(cluster.directory, 'fail-now')
  await submit(
    'shop/late',
    `echo "$PASSWORD"; until [ -e ${trigger} ]; do sleep 0.1; done; exit 1`,
    {
      type: 'batch',
      restart: { attempts: 0 },
    },
  )
  await until(
    async () => (await read(2, 'job=shop/late')).some(({ state }) => state === 'running'),
    'its start',
    boundMs,
  )
  for (const value of ['second', 'third']) await said(agent(2), 'secret set shop/db', value)
  writeFileSync(trigger, '')
  const { lines, linesMissing } = await failureOf('shop/late')
  assert.equal([lines, linesMissing], [undefined, 'secret-changed'])
})

history('the history survives the loss of that node and a crash of all others', async () => {
  await agent(2).killMachine()
  await until(() => [0, 1].every((i) => onDisk(i).includes('"state":"down"')), 'the death', boundMs)
  const counted = await failures(0)
  assert.ok(counted >= 3)
  await said(agent(0), 'nodes forget n3 --yes')
  const told = async (i: number): Promise<string[]> =>
    (await read(i, ''))
      .filter(({ type, node }) =>
        node === 'n3' ? type !== 'member-changed' : type === 'job-changed',
      )
      .map(({ at, type }) => `${at} ${type}`)
  const before = await told(0)
  await Promise.all([agent(0).kill(), agent(1).kill()])
  for (const i of [0, 1]) agent(i).start()
  await cluster.add()
  await cluster.whole()
  for (const i of [0, 3]) assert.equal((await told(i)).sort(), before.sort())
  assert.is(await failures(3), counted)
  const { out, err } = await starling(agent(3), 'events --since 1h30m --node n3')
  assert.is(out.match(/n3 is down/g)?.length, 1)
  assert.is(out.match(/n3 joined/g)?.length, 1)
  assert.match(err, 'no agent that answered has a record of this time')
  assert.match(await said(agent(3), 'events --job shop/report'), '    | no login with [redacted]')
  assert.match(await said(agent(3), 'events --job shop/'), '    | no login with [redacted]')
  assert.match((await starling(agent(3), 'events --job report')).err, 'no events match')
  assert.is(await said(agent(3), 'events --until 1h'), '')
  for (const i of [0, 1, 2, 3]) assert.not.match(onDisk(i), password)
})

history('a folder token sees only its own jobs', async () => {
  const seenBy = async (folder: string): Promise<string> => {
    const token = (await said(agent(3), `token --role read --folder ${folder}`)).trim()
    return (await run('events', { STARLING_API: agent(3).api, STARLING_TOKEN: token })).out
  }
  assert.match(await seenBy('shop'), 'no login')
  const other = await seenBy('bank')
  assert.match(other, 'n3 is down')
  assert.not.match(other, /shop|no login/)
})

history(
  'a task that fails while its agent is down gets its event when the agent is back',
  async () => {
    const trigger = join(cluster.directory, 'fail-unseen')
    await submit(
      'shop/unseen',
      `until [ -e ${trigger} ]; do sleep 0.1; done; rm ${trigger}; echo bye; exit 4`,
      { constraints: [{ attribute: 'node.name', operator: '=', value: 'n4' }] },
    )
    const runs = async () =>
      (await read(0, 'job=shop/unseen')).some(({ state }) => state === 'running')
    await until(
      async () => (await runs()) && agent(3).taskAllocations().length === 1,
      'only it runs',
      boundMs,
    )
    await agent(3).kill()
    writeFileSync(trigger, '')
    await until(() => agent(3).taskPids().length === 0, 'its end', boundMs)
    agent(3).start()
    await cluster.whole()
    assert.equal((await failureOf('shop/unseen')).lines, ['bye'])
    await agent(0).request('DELETE', '/v1/jobs/shop%2Funseen')
  },
)

history.run()
