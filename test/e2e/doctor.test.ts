/** What the doctor says when nodes are absent. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Report } from '../../node/features/doctor/rules/facts.ts'
import { type LocalAgent, LocalCluster, until } from '../../scripts/cluster/cluster.ts'

const doctor = suite('e2e/doctor')
const patienceMs = 60_000
let cluster: LocalCluster

doctor.after.each(() => cluster?.stop())

async function findings(agent: LocalAgent, cause: string): Promise<Report['findings']> {
  return (await agent.get<Report>('/v1/doctor')).findings.filter((each) => each.cause === cause)
}

doctor('a join address whose node was stopped cleanly is no problem', async () => {
  cluster = await LocalCluster.start({ agents: 2 })
  const [first, second] = cluster.agents as [LocalAgent, LocalAgent]
  await first.terminate()
  await until(() => second.log().includes(`cannot join ${first.peer}`), 'it tries', patienceMs)
  assert.equal(await findings(second, 'cannot-join'), [])
})

doctor('a singleton and a volume that wait for a down node are named', async () => {
  cluster = await LocalCluster.start({ agents: 1 })
  const first = cluster.agents[0]!
  const tasks = [{ name: 'main', process: { command: ['sleep', '3600'] } }]
  const run = async (job: { id: string; [field: string]: unknown }) => {
    const answer = await first.request('POST', '/v1/jobs', { ...job, tasks })
    assert.is(answer.status, 201, await answer.text())
    const runs = async () =>
      (await first.get<{ running: number }>(`/v1/jobs/${job.id}`)).running > 0
    await until(runs, `${job.id} runs`, patienceMs)
  }
  await run({ id: 'store', volumes: [{ name: 'data', size: 1 }] })
  const second = await cluster.add()
  await cluster.whole()
  await run({ id: 'only', singleton: true })
  const knowsVoter = async () =>
    (await second.get<{ items: { name: string; votes?: boolean }[] }>('/v1/nodes')).items.some(
      ({ name, votes }) => name === first.name && votes,
    )
  await until(knowsVoter, 'the second node knows the voters', patienceMs)
  await first.killMachine()
  for (const [cause, words] of [
    ['no-quorum', /singleton job only is waiting for n1/],
    ['volume-absent', /job store is waiting for n1/],
  ] as const) {
    await until(async () => (await findings(second, cause)).length > 0, cause, patienceMs)
    assert.match((await findings(second, cause))[0]!.say, words)
  }
})

doctor('a job that becomes a singleton and waits for a stopped node is named', async () => {
  cluster = await LocalCluster.start({ agents: 3 })
  const [first, , third] = cluster.agents as [LocalAgent, LocalAgent, LocalAgent]
  const job = { id: 'only', tasks: [{ name: 'main', process: { command: ['sleep', '3600'] } }] }
  assert.is((await first.request('POST', '/v1/jobs', job)).status, 201)
  await third.terminate()
  const answer = await first.request('PUT', '/v1/jobs/only', { ...job, singleton: true })
  assert.is(answer.status, 200, await answer.text())
  const namesNode = async () =>
    (await findings(first, 'singleton-waits')).some(({ say }) => /job only .*n3 may/.test(say))
  await until(namesNode, 'the doctor names the stopped node', patienceMs)
  third.start()
  const isQuiet = async () => (await findings(first, 'singleton-waits')).length === 0
  await until(isQuiet, 'the finding ends', patienceMs)
})

doctor.run()
