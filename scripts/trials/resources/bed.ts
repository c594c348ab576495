/** One agent, and short ways to run jobs on it. */

import assert from 'node:assert/strict'
import type { Allocation } from '../../../node/api/allocations.ts'
import { type LocalAgent, until } from '../../cluster/cluster.ts'
import { untilAnswer } from '../../cluster/wait.ts'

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
  const isHealthy = (each: Allocation) => each.healthy
  const live = await untilAnswer(
    () => liveOf(agent, job),
    (all) => all.some(isHealthy),
    `${job} is healthy`,
    patienceMs,
  )
  return live.find(isHealthy)!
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
