/** Starling in the comparison. Agents encrypt their traffic, and the API checks a token. */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { privateKeyFromProtobuf } from '@libp2p/crypto/keys'
import { peerIdFromPrivateKey } from '@libp2p/peer-id'
import { program } from '../../cluster/checkout.ts'
import type { Api, Headers } from './api.ts'
import { controlGroups } from './control-groups.ts'
import type { Machine, Place } from './machine.ts'
import { addressOf } from './network.ts'
import { checkIntervalSeconds, type Job, offered, type System } from './system.ts'
import { sum } from './usage.ts'

interface ClusterView {
  readonly ready: boolean
  readonly members: { readonly alive: number }
  readonly digest: string
  readonly jobs: number
}

export class Starling implements System {
  readonly program = program
  readonly apiPort = 4600
  readonly headers: Headers
  readonly variables = { slot: 'STARLING_SLOT', node: 'STARLING_NODE', port: 'PORT_HTTP' }
  readonly paths = {
    health: '/healthz',
    firstPage: '/v1/jobs?brief=true&limit=20',
    allJobs: '/v1/jobs?brief=true&limit=10000',
    metrics: '/metrics',
  }
  readonly commands = { version: ['--version'], 'list jobs': ['jobs'], 'list nodes': ['nodes'] }
  readonly #keyFile: string
  readonly #token: string

  constructor(directory: string, env: NodeJS.ProcessEnv) {
    const run = (...args: string[]) =>
      execFileSync(program, args, { env, encoding: 'utf8', stdio: 'pipe', timeout: 60_000 })
    this.#keyFile = join(directory, 'cluster.key')
    run('init', this.#keyFile)
    this.#token = run('token', '--key', this.#keyFile).trim()
    this.headers = { authorization: `Bearer ${this.#token}` }
  }

  /** `--processes plain` is the counterpart of Nomad's `raw_exec`. */
  agentCommand({ host, name, directory }: Place): string[] {
    const flags = {
      name,
      data: join(directory, 'data'),
      key: this.#keyFile,
      api: `${addressOf(host)}:${this.apiPort}`,
      listen: `${addressOf(host)}:4601`,
      cloud: 'none',
      runtime: 'process',
      processes: 'plain',
      cpu: offered.cpu,
      memory: offered.memoryMiB,
    }
    const seed = host === 1 ? [] : ['--join', `${addressOf(1)}:4601`]
    const args = Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, String(value)])
    return [program, 'agent', ...args, ...seed]
  }

  cliEnv({ host }: Place): NodeJS.ProcessEnv {
    return { STARLING_API: `${addressOf(host)}:${this.apiPort}`, STARLING_TOKEN: this.#token }
  }

  bodyOf({ id, type, count, script, cpu, memoryMiB, isChecked }: Job): object {
    const task = {
      name: 'main',
      process: { command: ['/bin/sh', '-c', script] },
      resources: { cpu, memory: memoryMiB },
    }
    if (!isChecked) return { id, type, count, tasks: [task] }
    const check = { type: 'http', port: 'http', path: '/', interval: `${checkIntervalSeconds}s` }
    const tasks = [{ ...task, ports: [{ name: 'http' }], checks: [check] }]
    return { id, type, count, tasks, services: [{ name: id, port: 'http' }] }
  }

  async isReady(machines: readonly Machine[]): Promise<boolean> {
    const views = await viewsOf(machines)
    return views.every(({ ready, members }) => ready && members.alive === machines.length)
  }

  /** There is no leader, so any node will do. */
  async leader(machines: readonly Machine[]): Promise<Machine> {
    return machines[0]!
  }

  async isSettled(machines: readonly Machine[]): Promise<boolean> {
    const views = await viewsOf(machines)
    return views.every(({ digest }) => digest === views[0]!.digest)
  }

  async healthyInstances(api: Api, id: string): Promise<number> {
    return (await api.get<{ proven: number }>(`/v1/jobs/${id}`)).proven
  }

  async completeJobs(api: Api): Promise<number> {
    const { items } = await api.get<{ items: { complete: number }[] }>(this.paths.allJobs)
    return sum(items.map(({ complete }) => Number(complete)))
  }

  async hasJobs(api: Api, count: number): Promise<boolean> {
    return (await api.get<ClusterView>('/v1/cluster')).jobs >= count
  }

  /** An agent names its groups after the end of its node ID. */
  controlGroups(machines: readonly Machine[]): string[] {
    const ids = machines.flatMap(({ place }) => nodeIdOf(place) ?? [])
    return ids.flatMap((id) => controlGroups(`starling-${id.slice(-12)}`))
  }
}

/** The agent writes its key before it creates a control group. Its log has the ID only later. */
function nodeIdOf({ directory }: Place): string | undefined {
  try {
    const key = privateKeyFromProtobuf(readFileSync(join(directory, 'data/identity.key')))
    return peerIdFromPrivateKey(key).toString()
  } catch {
    return undefined
  }
}

function viewsOf(machines: readonly Machine[]): Promise<ClusterView[]> {
  return Promise.all(machines.map(({ api }) => api.get<ClusterView>('/v1/cluster')))
}
