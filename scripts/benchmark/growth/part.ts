/**
 * Measures whether the cost of a request follows the size of the cluster. Two agents run side by side, one with ten
 * times the jobs of the other, and get the same requests in turn. Then the larger one is asked for every list that it
 * has, while health checks measure how long its event loop stalls.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { atMost, type Figure, median, round } from '../figure.ts'
import { FilledAgent, folder } from './filled-agent.ts'

const rounds = 3
const requestsPerRound = 15

type Request = (agent: FilledAgent) => Promise<unknown>

function get(path: string, status = 200): Request {
  return async (agent) => {
    const answered = await agent.send(path)
    if (answered !== status) throw new Error(`GET ${path} got ${answered}`)
  }
}

const deployments = `/apis/apps/v1/namespaces/${folder}/deployments`

const requests: { readonly [name: string]: Request } = {
  'get a job': get(`/v1/jobs/${folder}%2Fjob-50`),
  'get a missing job': get('/v1/jobs/nothing', 404),
  'get a service': get(`/v1/services/${folder}%2Fjob-50`),
  'a page of 20 jobs': get('/v1/jobs?limit=20'),
  'a page of 20 services': get('/v1/services?limit=20'),
  submit: (agent) => agent.submit(),
  'Kubernetes: get a Deployment': get(`${deployments}/app-0`),
  'Kubernetes: a page of 20 Deployments': get(`${deployments}?limit=20`),
  'Kubernetes: create a Deployment and a Service': (agent) => agent.apply(),
}

/** The native lists come from the OpenAPI document. */
const otherLists = [
  '/v1/jobs?limit=10000',
  '/v1/jobs?state=failed',
  '/v1/services?limit=10000',
  '/apis/apps/v1/deployments',
  '/apis/apps/v1/replicasets',
  '/api/v1/pods',
  '/api/v1/services',
  '/api/v1/endpoints',
  '/api/v1/events',
  '/api/v1/namespaces',
  '/v2/apps',
  '/v2/groups',
  '/v2/tasks',
  '/mesos/master/state',
  `/mesos_dns/v1/hosts/job-50.${folder}.service.starling`,
]

/** These never end. */
const streams = ['/v1/events']

export async function benchGrowth(jobs: number): Promise<Figure[]> {
  const agents: FilledAgent[] = []
  try {
    for (const count of [jobs, 10 * jobs]) {
      agents.push(await FilledAgent.start())
      await agents.at(-1)!.fill(count)
    }
    const figures: Figure[] = []
    for (const [name, request] of Object.entries(requests))
      figures.push(await compare(`${name}, ${10 * jobs} jobs against ${jobs}`, request, agents))
    return [...figures, ...(await stalls(agents[1]!))]
  } finally {
    for (const agent of agents) await agent.stop()
  }
}

async function compare(name: string, request: Request, agents: FilledAgent[]): Promise<Figure> {
  const times = agents.map((): number[] => [])
  for (let turn = 0; turn <= rounds; turn++)
    for (const [i, agent] of agents.entries())
      for (let n = 0; n < requestsPerRound; n++) {
        const ms = await timeOf(() => request(agent))
        // The first turn warms up the code.
        if (turn > 0) times[i]!.push(ms)
      }
  const [small, large] = times.map(median) as [number, number]
  const note = `${round(large)} against ${round(small)} ms`
  return atMost(1.5, { name, value: large / small, unit: 'times', note })
}

/** Returns a figure for the longest stall, and one for each other list that misses the target. */
async function stalls(agent: FilledAgent): Promise<Figure[]> {
  const { paths } = await agent.cluster.agents[0]!.get<{ paths: Record<string, { get?: object }> }>(
    '/openapi.json',
  )
  const native = Object.keys(paths).filter(
    (path) => paths[path]!.get && !path.includes('{') && !streams.includes(path),
  )
  const figures: Figure[] = []
  for (const path of [...native, ...otherLists]) figures.push(await stallOf(agent, path))
  figures.sort((a, b) => b.value - a.value)
  return figures.filter(({ isMet }, i) => i === 0 || !isMet)
}

async function stallOf(agent: FilledAgent, path: string): Promise<Figure> {
  let isReading = true
  let longest = 0
  const check = async (): Promise<void> => {
    while (isReading) {
      longest = Math.max(longest, await timeOf(() => agent.send('/healthz')))
      await sleep(1)
    }
  }
  const checking = check()
  const startedAt = performance.now()
  const status = await agent.send(path).finally(() => {
    isReading = false
  })
  const note = `status ${status} after ${round(performance.now() - startedAt)} ms`
  await checking
  return atMost(100, { name: `longest stall: GET ${path}`, value: longest, unit: 'ms', note })
}

async function timeOf(work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now()
  await work()
  return performance.now() - startedAt
}
