/** A version of a job crashes every agent that reads it. They are started again, as systemd would. */
import { execFileSync } from 'node:child_process'
import { bugExitCode } from '../../../node/base/errors.ts'
import { program } from '../../cluster/checkout.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'

const patienceMs = 90_000
const withBug = { NODE_OPTIONS: `--import=${new URL('./bug.mjs', import.meta.url)}` }

function job(id: string, env = {}) {
  const tasks = [{ name: 'main', process: { command: ['sleep', '3600'] }, env, stopGrace: '1s' }]
  return { id, type: 'system', tasks }
}

/** Throws if the cluster does not come to rest with its tasks. Returns how often each agent has crashed. */
export async function survivePoison(size: number): Promise<number[]> {
  const cluster = new LocalCluster({ agents: size })
  const { agents } = cluster
  const crashes = Array<number>(size).fill(0)
  const restart = (agent: LocalAgent, i: number) => {
    if (agent.child!.exitCode !== bugExitCode || ++crashes[i]! > 3) throw new Error(agent.log())
    agent.start()
  }
  const all = (what: string, holds: (agent: LocalAgent) => Promise<boolean>) => {
    const holdsForAll = async () => {
      for (const [i, agent] of agents.entries()) if (!agent.isRunning) restart(agent, i)
      return (await Promise.all(agents.map((each) => holds(each).catch(() => false)))).every(
        Boolean,
      )
    }
    return until(holdsForAll, what, patienceMs)
  }
  const submit = (spec: ReturnType<typeof job>) =>
    agents[0]!.request('POST', '/v1/jobs?upsert=true', spec).catch(() => undefined)
  const pids = () => agents.flatMap((agent) => agent.taskPids())
  try {
    for (let i = 0; i < size; i++) await cluster.add([], withBug)
    await cluster.whole()
    await submit(job('web'))
    await all('the job runs', async (agent) => runs(agent, 'web', size))
    const before = pids()
    await submit(job('web', { POISON: 'yes' }))
    await all('the record is reported', isReported)
    await submit(job('other'))
    await all('another job runs', async (agent) => runs(agent, 'other', size))
    await all('all are equal', async (each) => (await digest(each)) === (await digest(agents[0]!)))
    if (!before.every((pid) => pids().includes(pid))) throw new Error('a task was stopped')
    execFileSync(program, ['stop', 'web', '--api', agents[0]!.api])
    await all('it can be deleted', async (agent) =>
      agent.taskPids().every((pid) => !before.includes(pid)),
    )
    await submit(job('web', { MENDED: 'yes' }))
    await all('a new job of that name is read', async (agent) => runs(agent, 'web', size))
    await all('the report ends', async (agent) => !(await isReported(agent)))
    return crashes
  } finally {
    cluster.endAtOnce()
  }
}

async function runs(agent: LocalAgent, id: string, count: number): Promise<boolean> {
  return (await agent.get<{ running: number }>(`/v1/jobs/${id}`)).running === count
}

async function digest(agent: LocalAgent): Promise<string> {
  return (await agent.get<{ digest: string }>('/v1/cluster')).digest
}

async function isReported(agent: LocalAgent): Promise<boolean> {
  const said = await (await agent.request('GET', '/readyz')).text()
  return said.includes('crashed twice over job/web/spec')
}
