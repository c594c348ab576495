/**
 * What jobs that are over cost: five agents run short jobs that are submitted, end and are deleted, and the resident
 * memory of each agent is compared with what it was after the first of them.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import { residentMiB } from '../cluster/resident.ts'
import { untilPrecisely } from '../cluster/wait.ts'
import { atMost, type Figure } from './figure.ts'

/** Jobs that fill the caches and the young generation of the heap. They do not count. */
const firstJobs = 300
const atOnce = 8
const patienceMs = 60_000
/** By then nothing of the last jobs is on its way, and a calm agent has collected its garbage, both times. */
const restMs = 75_000

export async function benchShortJobs(jobs: number): Promise<Figure[]> {
  const cluster = await LocalCluster.start({ agents: 5 })
  try {
    await runAll(cluster.agents, 0, firstJobs)
    const before = await resident(cluster.agents)
    await runAll(cluster.agents, firstJobs, jobs)
    const after = await resident(cluster.agents)
    const growth = after.map((value, i) => value - before[i]!)
    return [
      atMost(10, {
        name: `${jobs} short jobs: growth of an agent's memory after the first ${firstJobs}, most`,
        value: Math.max(...growth),
        unit: 'MiB',
        note: `${rounded(growth, 1)}; at the end ${rounded(after, 0)}`,
      }),
    ]
  } finally {
    await cluster.stop()
  }
}

async function resident(agents: readonly LocalAgent[]): Promise<number[]> {
  await sleep(restMs)
  return agents.map((agent) => residentMiB(agent.pid))
}

/** Each job is submitted at another agent than the one before. */
async function runAll(agents: readonly LocalAgent[], first: number, end: number): Promise<void> {
  let next = first
  const worker = async () => {
    for (let i = next++; i < end; i = next++) await runOne(agents[i % agents.length]!, `short-${i}`)
  }
  await Promise.all(Array.from({ length: atOnce }, worker))
}

async function runOne(agent: LocalAgent, id: string): Promise<void> {
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  await expectOk(agent.request('POST', '/v1/jobs', { id, type: 'batch', tasks }))
  const isComplete = async () =>
    (await agent.get<{ state: string }>(`/v1/jobs/${id}`)).state === 'complete'
  await untilPrecisely(isComplete, `${id} ends`, patienceMs, 100)
  await expectOk(agent.request('DELETE', `/v1/jobs/${id}`))
}

async function expectOk(answer: Promise<Response>): Promise<void> {
  const response = await answer
  if (!response.ok) throw new Error(`${response.status}: ${await response.text()}`)
}

function rounded(values: readonly number[], digits: number): string {
  return values.map((each) => each.toFixed(digits)).join(', ')
}
