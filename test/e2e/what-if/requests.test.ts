/** Real agents predict with a simulator of their own, for one client at a time, and nothing happens to the cluster. */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Written } from '../../../node/api/shapes.ts'
import type { ShownQuota } from '../../../node/features/quotas/routes.ts'
import type { Prediction, PredictionLine } from '../../../node/features/what-if/shapes.ts'
import { type LocalAgent, LocalCluster, until } from '../../../scripts/cluster/cluster.ts'
import { said, says, starling } from '../../../scripts/testbed/client/command-line.ts'
import {
  isRunning,
  type JobShape,
  nodes,
  runningOf,
  sleeper,
  untilAgreed,
} from '../../../scripts/testbed/client/shapes.ts'
import { Described } from '../../node/api/described.ts'

const whatIf = suite('e2e/what-if/requests')
let cluster: LocalCluster
const patienceMs = 60_000
const agent = (i: number) => cluster.agents[i - 1]!

whatIf.before(async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  const web = sleeper('web', 6, { cpu: 500, memory: 128 })
  assert.ok((await agent(1).request('POST', '/v1/jobs', web)).ok)
  await until(() => isRunning(agent(2), 'web', 6), 'web runs', patienceMs)
  await untilAgreed(cluster.agents)
})

whatIf.after(() => cluster.stop())

const ask = (of: LocalAgent, changes: readonly object[]) =>
  of.request('POST', '/v1/what-if', { changes })
const kill = (...nodes: string[]) => ({ type: 'kill', nodes })

whatIf('lines tell the progress and then the result, as the API describes them', async () => {
  const answer = await ask(agent(1), [kill('n2')])
  const text = await answer.text()
  const json: PredictionLine[] = text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))
  const described = new Described(await agent(1).get('/openapi.json'))
  const { status, headers } = answer
  described.check('POST', '/v1/what-if', { status, headers, text, json })
  const last = json.pop()!
  assert.ok(json.length > 0 && json.every(({ progress }) => progress !== undefined))
  const lost = (await runningOf(agent(1), 'web')).filter(({ node }) => node === 'n2')
  assert.ok(lost.length > 0)
  assert.equal(
    last.result!.moves.map(({ slot, from }) => `${slot} ${from}`),
    lost.map(({ slot }) => `${slot} n2`),
  )
})

whatIf(
  'a lost node, another like it, and a job that fits nowhere; all stays as it is',
  async () => {
    const file = JSON.stringify(sleeper('huge', 1, { cpu: 5000 }))
    const words = 'what-if --kill n3 --add 2:like=n3 --scale web=8 --deploy - --json'
    const told: Prediction = JSON.parse(await said(agent(2), words, file))
    assert.equal(
      told.steps.map(({ what }) => what),
      ['as it is', 'kill n3', 'add 2 nodes', 'scale web to 8', 'deploy huge'],
    )
    assert.equal([told.capacity.before.nodes, told.capacity.after.nodes], [3, 4])
    assert.is(told.capacity.after.capacity.cpu, 16_000)
    assert.equal(
      told.waiting.map(({ job, slots }) => [job, slots]),
      [['huge', [0]]],
    )
    assert.match(told.waiting[0]!.because, /cpu/)
    const { items: jobs } = await agent(2).get<{ items: JobShape[] }>('/v1/jobs')
    assert.equal(
      jobs.map(({ id, count }) => `${id} ${count}`),
      ['web 6'],
    )
    assert.ok((await nodes(agent(2))).every(({ state }) => state === 'alive'))
  },
)

whatIf('what is not there is named, with what is', async () => {
  const changes = [kill('n9'), { type: 'scale', job: 'wbe', count: 2 }]
  const answer = await ask(agent(1), changes)
  const { errors } = (await answer.json()) as { errors: object[] }
  assert.is(answer.status, 422)
  assert.equal(errors, [
    {
      path: 'changes[0].nodes[0]',
      message: 'there is no node n9 in the cluster; it has n1, n2, n3',
    },
    { path: 'changes[1].job', message: 'there is no job wbe in the cluster; it has web' },
  ])
  const { code, err } = await starling(agent(1), 'what-if --add 0:like=n1')
  assert.is(code, 2)
  assert.match(err, /the count must be from 1 to/)
})

whatIf('an agent predicts for one client; when that goes, the simulator ends', async () => {
  const client = new AbortController()
  const first = await fetch(`${agent(1).api}/v1/what-if`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ changes: [kill('n1'), kill('n2')] }),
    signal: client.signal,
  })
  assert.is(first.status, 200)
  assert.is(simulatorsOf(agent(1)).length, 1)
  const second = await ask(agent(1), [kill('n2')])
  assert.is(second.status, 503)
  assert.match(
    ((await second.json()) as { detail: string }).detail,
    /is already running a prediction/,
  )
  client.abort()
  await until(() => simulatorsOf(agent(1)).length === 0, 'the simulator has ended', patienceMs)
  await says(agent(1), 'what-if --kill n2', /^\d instances? would move\. The cluster/)
  const left = readdirSync(agent(1).data).filter((name) => name.startsWith('what-if'))
  assert.equal(left, [])
})

whatIf('a bare number of CPUs gets a warning, as in a quota', async () => {
  const warning = 'cpu: 4 means 4/1000 of a core. If you meant whole cores, write 4000.'
  const { code, err } = await starling(agent(2), 'what-if --add 1:cpu=4,memory=1Gi')
  assert.equal([code, err], [0, `warning: add 1 node: ${warning}\n`])
  const warningsOf = async (quota: object): Promise<unknown> => {
    const answer = await agent(2).request('PUT', '/v1/quotas/shop', quota)
    assert.is(answer.status, 200)
    return ((await answer.json()) as Written).warnings
  }
  assert.is(await warningsOf({ limit: { cpu: '4 cores' }, share: { cpu: 0 } }), undefined)
  assert.equal(await warningsOf({ limit: { cpu: 4 }, share: { cpu: '4' } }), [
    `limit.${warning}`,
    `share.${warning}`,
  ])
  assert.equal((await agent(2).get<ShownQuota>('/v1/quotas/shop')).limit, { cpu: 4 })
})

/** The processes that this agent has started for predictions. */
function simulatorsOf({ pid }: LocalAgent): string[] {
  const children = `/proc/${pid}/task/${pid}/children`
  if (!existsSync(children)) return []
  const pids = readFileSync(children, 'utf8').trim().split(' ')
  return pids.filter((child) => commandOf(child).includes('/sim/main.'))
}

function commandOf(pid: string): string {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8')
  } catch {
    return ''
  }
}

whatIf.run()
