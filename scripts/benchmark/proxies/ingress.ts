/**
 * Requests through the ingress of real agents, beside a HAProxy with the shortest configuration that does the same.
 * The client, the proxies and the server share the cores of this machine. So the figure is the requests for each second
 * of CPU that a proxy has used, and that of an ingress includes its agent. Each round measures all of them in turn.
 */

import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { availableParallelism } from 'node:os'
import { promisify } from 'node:util'
import { workersOf } from '../../../node/features/ingress/worker/find.ts'
import { type LocalAgent, LocalCluster, until } from '../../cluster/cluster.ts'
import { freePorts } from '../../cluster/ports.ts'
import { atLeast, type Figure, median } from '../figure.ts'
import { cpuSeconds, hasPrograms, nginxSettings, requestsIn, written } from './programs.ts'

interface Proxy {
  readonly port: number
  readonly pids: readonly number[]
}

interface Measurement {
  readonly count: number
  readonly perCpuSecond: number
  /** The seconds of CPU are in the order of the proxy's processes. */
  readonly used: readonly number[]
}

const seconds = 2
/** Node.js has compiled the built-in proxy after so many requests. */
const warmUpRequests = 100_000

export async function benchIngress(rounds: number): Promise<Figure[]> {
  if (!hasPrograms('ingress', ['nginx', 'haproxy', 'wrk'])) return []
  return [...(await compare(rounds, 'off')), ...(await compare(rounds, 'on'))]
}

async function compare(rounds: number, log: 'on' | 'off'): Promise<Figure[]> {
  const cluster = new LocalCluster({ agents: 0 })
  const ingressAt = (port: number) => ['--ingress', `127.0.0.1:${port}`, '--ingress-log', log]
  const [back, first, second, third] = (await freePorts(4)) as [number, number, number, number]
  let plain: ChildProcess | undefined
  try {
    await cluster.add(ingressAt(first))
    await cluster.add([...ingressAt(second), '--ingress-proxy', 'haproxy'])
    await cluster.add()
    await cluster.whole()
    await cluster.agents[2]!.request('POST', '/v1/jobs', server(cluster.directory, back))
    const settings = written(cluster.directory, 'haproxy.cfg', haproxySettings(third, back, log))
    const script = `exec haproxy -db -f ${settings} >${cluster.directory}/haproxy.log`
    plain = spawn('sh', ['-c', script], { stdio: 'ignore' })
    for (const port of [first, second, third]) await until(() => answers(port), 'a route', 60_000)
    const proxies = [
      { port: first, pids: processesOf(cluster.agents[0]!) },
      { port: second, pids: processesOf(cluster.agents[1]!) },
      { port: third, pids: [plain.pid!] },
    ]
    for (let sent = 0; sent < warmUpRequests;) sent += (await measure(proxies[0]!)).count
    const measured: Measurement[][] = [[], [], []]
    for (let round = 0; round < rounds; round++)
      for (const [i, proxy] of proxies.entries()) measured[i]!.push(await measure(proxy))
    return figuresOf(measured, `access log ${log}`)
  } finally {
    plain?.kill()
    await cluster.stop()
  }
}

function figuresOf([builtIn, installed, plain]: Measurement[][], kind: string): Figure[] {
  const cost = (all: Measurement[]) => (1e6 / median(all.map((m) => m.perCpuSecond))).toFixed(0)
  const beside = (name: string, all: Measurement[]) => ({
    name: `${name}, ${kind}: requests for each core, beside HAProxy`,
    value: median(all.map((m, i) => m.perCpuSecond / plain![i]!.perCpuSecond)),
    unit: '×',
    note: `${cost(all)} µs of CPU for each, HAProxy ${cost(plain!)}`,
  })
  const workers = builtIn!.map(({ used }) => used.slice(1))
  const busy = workers.map((used) => used.filter((each) => each >= Math.max(...used) / 2).length)
  return [
    atLeast(0.35, beside('built-in', builtIn!)),
    atLeast(Math.min(availableParallelism(), 8), {
      name: `built-in, ${kind}: processes with at least half the work of the busiest`,
      value: median(busy),
      unit: 'processes',
    }),
    atLeast(1, beside('installed HAProxy', installed!)),
    {
      name: `installed HAProxy, ${kind}: beside what the same HAProxy uses, without the agent`,
      value: median(installed!.map(({ used }) => used.at(-1)! / used.reduce((a, b) => a + b))),
      unit: '×',
    },
  ]
}

async function measure({ port, pids }: Proxy): Promise<Measurement> {
  const before = pids.map(cpuSeconds)
  const words = ['-t1', '-c64', `-d${seconds}s`, '--timeout', '10s', `http://127.0.0.1:${port}/`]
  const { stdout } = await promisify(execFile)('wrk', words)
  const used = pids.map((pid, i) => cpuSeconds(pid) - before[i]!)
  const { count } = requestsIn(stdout)
  return { count, perCpuSecond: count / used.reduce((a, b) => a + b), used }
}

/** The agent comes first. A process of the ingress may have a HAProxy as its child. */
function processesOf({ pid, data }: LocalAgent): number[] {
  const workers = workersOf(data)
  const childrenOf = (of: number) =>
    readFileSync(`/proc/${of}/task/${of}/children`, 'utf8').split(' ').filter(Boolean).map(Number)
  return [pid, ...workers, ...workers.flatMap(childrenOf)]
}

async function answers(port: number): Promise<boolean> {
  const answer = await fetch(`http://127.0.0.1:${port}/`).catch(() => undefined)
  await answer?.body?.cancel()
  return answer?.ok === true
}

function server(directory: string, port: number) {
  const settings = written(directory, 'nginx.conf', nginxSettings(directory, `127.0.0.1:${port}`))
  const task = {
    ...{ name: 'main', process: { command: ['nginx', '-c', settings] } },
    ...{ resources: { cpu: 2000, memory: 128 }, ports: [{ name: 'http', host: port }] },
  }
  return {
    ...{ id: 'web', tasks: [task], services: [{ name: 'web', port: 'http', routes: [{}] }] },
    constraints: [{ attribute: 'node.name', operator: '=', value: 'n3' }],
  }
}

const haproxySettings = (port: number, back: number, log: 'on' | 'off') => `global
  log stdout format raw local0 info
defaults
  mode http
  option forwardfor
  timeout connect 1s
  timeout client 1m
  timeout server 1m
  ${log === 'on' ? 'log global\n  option httplog' : ''}
listen http
  bind 127.0.0.1:${port}
  server web 127.0.0.1:${back}
`
