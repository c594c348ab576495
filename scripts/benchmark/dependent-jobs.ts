/**
 * What it costs that jobs wait for each other: as many short jobs run independently, as a fan, in which all wait for
 * the first, and as a chain, in which each waits for the one before. All are submitted in the same way, eight at a
 * time. Independent ones may run at the same time, and those of a chain cannot. So a chain keeps up only if the next
 * job begins as fast as the cluster gets through one.
 */

import { type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import { untilPrecisely } from '../cluster/wait.ts'
import { atMost, type Figure } from './figure.ts'

type Shape = 'independent' | 'fan' | 'chain'

const atOnce = 8
const patienceMs = 600_000

export async function benchDependentJobs(jobs: number): Promise<Figure[]> {
  const independent = await onNewCluster('independent', jobs)
  const figures: Figure[] = [
    { name: `${jobs} independent short jobs`, value: independent, unit: 's' },
  ]
  for (const shape of ['fan', 'chain'] as const) {
    const seconds = await onNewCluster(shape, jobs)
    const name = `${jobs} short jobs in a ${shape}, by the time of independent ones`
    const note = `${seconds.toFixed(1)} s`
    figures.push(atMost(1.2, { name, value: seconds / independent, unit: '×', note }))
  }
  return figures
}

/** On a shared cluster later shapes would pay for the records of earlier ones, and gain from their compiled code. */
async function onNewCluster(shape: Shape, jobs: number): Promise<number> {
  const cluster = await LocalCluster.start({ agents: 5 })
  try {
    await secondsFor(cluster.agents, shape, 'warm', 100)
    return await secondsFor(cluster.agents, shape, shape, jobs)
  } finally {
    await cluster.stop()
  }
}

/** From the first submission until all jobs are complete. */
async function secondsFor(
  agents: readonly LocalAgent[],
  shape: Shape,
  folder: string,
  jobs: number,
): Promise<number> {
  const ids = Array.from({ length: jobs }, (_, i) => `${folder}/${i}-job`)
  const awaited = (i: number): string | undefined =>
    i === 0 || shape === 'independent' ? undefined : ids[shape === 'fan' ? 0 : i - 1]
  const startedAt = performance.now()
  await forEach(ids, (id, i) => submit(agents[i % agents.length]!, id, awaited(i)))
  await untilPrecisely(() => areComplete(agents[0]!, ids), `${folder} ends`, patienceMs, 250)
  return (performance.now() - startedAt) / 1000
}

async function submit(agent: LocalAgent, id: string, after: string | undefined): Promise<void> {
  const tasks = [{ name: 'main', process: { command: ['true'] } }]
  const waits = after === undefined ? {} : { after: { jobs: [after] } }
  await ask(agent, 'POST', '/v1/jobs', { id, type: 'batch', tasks, ...waits })
}

/** A list of all jobs keeps the agent from its work, so it is asked for only once the last one is complete. */
async function areComplete(agent: LocalAgent, ids: readonly string[]): Promise<boolean> {
  const last = await agent.get<{ state?: string }>(`/v1/jobs/${encodeURIComponent(ids.at(-1)!)}`)
  if (last.state !== 'complete') return false
  const { items } = await agent.get<{ items: { id: string; state: string }[] }>(
    '/v1/jobs?brief=true&limit=10000',
  )
  const complete = items.filter(({ id, state }) => ids.includes(id) && state === 'complete')
  return complete.length === ids.length
}

async function forEach<T>(
  items: readonly T[],
  act: (item: T, i: number) => Promise<void>,
): Promise<void> {
  let next = 0
  const worker = async () => {
    for (let i = next++; i < items.length; i = next++) await act(items[i]!, i)
  }
  await Promise.all(Array.from({ length: atOnce }, worker))
}

async function ask(agent: LocalAgent, method: string, path: string, body?: object): Promise<void> {
  const answer = await agent.request(method, path, body)
  if (!answer.ok) throw new Error(`${answer.status}: ${await answer.text()}`)
}
