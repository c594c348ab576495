/** One agent, and short ways to run jobs on it. */
import assert from 'node:assert/strict'
import type { Allocation } from '../../../node/api/allocations.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'

export const patienceMs = 120_000

export async function submit(agent: LocalAgent, id: string, task: object, job: object = {}) {
  const tasks = [{ name: 'main', stopGrace: '1s', ...task }]
  const answer = await agent.request('POST', '/v1/jobs', { id, tasks, ...job })
  assert.ok(answer.ok, await answer.text())
}

async function liveOf(agent: LocalAgent, job: string): Promise<Allocation[]> {
  const { items } = await agent.get<{ items: Allocation[] }>('/v1/allocations')
  return items.filter((each) => each.job === job && !['complete', 'failed'].includes(each.state))
}

export async function healthy(agent: LocalAgent, job: string): Promise<Allocation> {
  const find = async () => (await liveOf(agent, job)).find((each) => each.healthy)
  await until(async () => (await find()) !== undefined, `${job} is healthy`, patienceMs).catch(
    async () => assert.fail(`${job} does not run: ${JSON.stringify(await liveOf(agent, job))}`),
  )
  return (await find())!
}

export async function remove(agent: LocalAgent, ...jobs: string[]): Promise<void> {
  for (const job of jobs) await agent.request('DELETE', `/v1/jobs/${encodeURIComponent(job)}`)
  for (const job of jobs)
    await until(async () => (await liveOf(agent, job)).length === 0, `${job} ends`, patienceMs)
}

export function report(isOk: boolean, text: string): boolean {
  process.stdout.write(`${isOk ? 'ok  ' : 'FAIL'} ${text}\n`)
  return isOk
}
