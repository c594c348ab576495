/** How long a web job takes to answer beside a batch that takes every core, with each kind of protection. */
import { execFile } from 'node:child_process'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { loadavg } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { machineCores } from '../../../node/tasks/runtime/resources/offer.ts'
import { type LocalAgent, LocalCluster } from '../../cluster/cluster.ts'
import { healthy, remove, report, submit } from './bed.ts'

const rounds = Number(process.env.ROUNDS ?? 5)
const requests = 600
const cores = machineCores()
const machineCpu = 1000 * cores.length

interface Case {
  readonly web: { readonly cpu?: number; readonly cores?: number; readonly latency?: string }
  /** Left out if no batch runs. */
  readonly batch?: { readonly latency?: string }
}

const cases = {
  idle: { web: { cpu: 400 } },
  unprotected: { web: { cpu: 400 }, batch: {} },
  'sensitive web': { web: { cpu: 400, latency: 'sensitive' }, batch: {} },
  'tolerant batch': { web: { cpu: 400 }, batch: { latency: 'tolerant' } },
  // It tells what the batch does from what other programs of the machine do, which a task with one core cannot evade.
  'own core, no batch': { web: { cores: 1 } },
  'own core': { web: { cores: 1 }, batch: {} },
} satisfies { [name: string]: Case }

type Name = keyof typeof cases

export async function tryLatency(): Promise<boolean> {
  const flags = ['--cores', String(cores.at(-1))]
  const cluster = await LocalCluster.start({ agents: 1, cpu: machineCpu, flags })
  const names = Object.keys(cases) as Name[]
  const p99s = new Map(names.map((name) => [name, [] as number[]]))
  try {
    // The cases take turns, so that other work on the machine disturbs all alike.
    for (let round = 0; round < rounds; round++)
      for (const name of names) p99s.get(name)!.push(await measure(cluster.agents[0]!, cases[name]))
  } finally {
    await cluster.stop()
  }
  const p99 = (name: Name) => quantile(p99s.get(name)!, 0.5)
  for (const [name, all] of p99s) {
    const each = all.map((ms) => ms.toFixed(1)).join(', ')
    process.stdout.write(`     ${name}: p99 ${p99(name).toFixed(2)} ms, the median of ${each}\n`)
  }
  process.stdout.write(`     ${cores.length} cores, load ${loadavg()[0]!.toFixed(1)}\n`)
  const own = p99('own core') / p99('idle')
  const better = (name: Name) => {
    const times = p99('unprotected') / p99(name)
    return report(times >= 3, `${name}: ${times.toFixed(1)} times better than unprotected`)
  }
  const isOwnOk = report(own <= 1.5, `own core: ${own.toFixed(2)} times that of the idle machine`)
  return [isOwnOk, better('sensitive web'), better('tolerant batch')].every(Boolean)
}

/** The batch asks for all CPU that the web job leaves, and has two busy processes for each core. */
async function measure(agent: LocalAgent, { web, batch }: Case): Promise<number> {
  await submit(agent, 'web', {
    process: { command: [process.execPath, join(import.meta.dirname, 'web.mjs')] },
    resources: { memory: 256, ...web },
    ports: [{ name: 'http' }],
    checks: [{ type: 'tcp', port: 'http', interval: '1s' }],
  })
  const { ports, tasks } = await healthy(agent, 'web')
  if (batch !== undefined) {
    const spin = `timeout 30 sh -c 'while :; do :; done' & `.repeat(2 * cores.length)
    const resources = { cpu: machineCpu - (web.cpu ?? 1000), ...batch }
    const task = { process: { command: ['sh', '-c', `${spin}wait`] }, resources }
    await submit(agent, 'batch', task, { type: 'batch' })
    await healthy(agent, 'batch')
  }
  const times = await aheadOfOtherPrograms(tasks[0]!.pid!, () => ask(ports.http!))
  await remove(agent, 'batch', 'web')
  return quantile(times, 0.99)
}

/** A real client is on another machine, so this one must never wait for a core, nor take the one that is lent. */
async function ask(port: number): Promise<number[]> {
  const client = [process.execPath, join(import.meta.dirname, 'client.mjs'), port, requests]
  const words = ['--fifo', '1', 'taskset', '-c', String(cores[0]), ...client.map(String)]
  return JSON.parse((await promisify(execFile)('chrt', words, { timeout: 30_000 })).stdout)
}

/**
 * Gives the group that has all tasks of the agent the highest weight for a moment. A node's cores are there for its
 * tasks, and those of this machine may not be. It changes nothing between the tasks.
 */
async function aheadOfOtherPrograms<T>(pid: number, act: () => Promise<T>): Promise<T> {
  const [, group] = /\/(starling-\w+)\//.exec(readFileSync(`/proc/${pid}/cgroup`, 'utf8'))!
  const [file, highest] = existsSync(`/sys/fs/cgroup/${group}`)
    ? [`/sys/fs/cgroup/${group}/cpu.weight`, '10000']
    : [`/sys/fs/cgroup/cpu/${group}/cpu.shares`, '262144']
  const before = readFileSync(file)
  writeFileSync(file, highest)
  return await act().finally(() => writeFileSync(file, before))
}

function quantile(values: readonly number[], share: number): number {
  return values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1]!
}
