/**
 * Nomad in the comparison, in its best case: no TLS, no ACLs, and tasks without isolation. Each agent is a server and a
 * client. Everything that would contact another service is turned off.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Api } from './api.ts'
import { controlGroups } from './control-groups.ts'
import type { Machine, Place } from './machine.ts'
import { addressOf } from './network.ts'
import { checkIntervalSeconds, clusterSize, type Job, offered, type System } from './system.ts'
import { sum } from './usage.ts'

type ByGroup<T> = { readonly main: T }

const nanosecondsPerSecond = 1e9
const groupPattern = '{nomad,nomad.slice}'

export class Nomad implements System {
  readonly program: string
  readonly apiPort = 4646
  readonly headers = {}
  readonly variables = { slot: 'NOMAD_ALLOC_INDEX', node: 'NODE_NAME', port: 'NOMAD_PORT_http' }
  readonly paths = {
    health: '/v1/agent/health',
    firstPage: '/v1/jobs?per_page=20',
    allJobs: '/v1/jobs',
    metrics: '/v1/metrics',
  }
  readonly commands = {
    version: ['version'],
    'list jobs': ['job', 'status'],
    'list nodes': ['node', 'status'],
  }
  /** All Nomad agents of a host share their parent groups. Those that are already there belong to someone else. */
  readonly #earlierGroups = new Set(controlGroups(groupPattern))

  constructor(program: string) {
    this.program = program
  }

  agentCommand(place: Place): string[] {
    const file = join(place.directory, 'agent.json')
    writeFileSync(file, JSON.stringify(configOf(place)))
    return [this.program, 'agent', '-config', file]
  }

  cliEnv({ host }: Place): NodeJS.ProcessEnv {
    return { NOMAD_ADDR: `http://${addressOf(host)}:${this.apiPort}`, CHECKPOINT_DISABLE: '1' }
  }

  bodyOf({ id, type, count, script, cpu, memoryMiB, isChecked }: Job): object {
    const task = {
      Name: 'main',
      Driver: 'raw_exec',
      Config: { command: '/bin/sh', args: ['-c', script] },
      Env: { [this.variables.node]: `\${node.unique.name}` },
      Resources: { CPU: cpu, MemoryMB: memoryMiB },
    }
    // This is the smallest disk that holds the default 100 MB of logs.
    const group = { Name: 'main', Count: count, Tasks: [task], EphemeralDisk: { SizeMB: 101 } }
    const groups = [isChecked ? { ...group, ...checkedService(id) } : group]
    return { Job: { ID: id, Type: type, TaskGroups: groups } }
  }

  /** A node can be listed as ready before its client has finished registering. It takes no work until then. */
  async isReady(machines: readonly Machine[]): Promise<boolean> {
    if (!machines.every((each) => each.log().includes('node registration complete'))) return false
    for (const { api } of machines) {
      const nodes = await api.get<{ Status: string }[]>('/v1/nodes')
      if (nodes.filter(({ Status }) => Status === 'ready').length < machines.length) return false
    }
    return true
  }

  /**
   * A client cannot register until the first leader has created its signing keys, and it retries only after 15 to 30 s.
   * Agents that restart once the keys exist register at once.
   */
  async hastenStart(machines: readonly Machine[]): Promise<void> {
    if (!machines.some((each) => each.log().includes('error registering'))) return
    const { keys } = await machines[0]!.api.get<{ keys?: unknown[] }>('/.well-known/jwks.json')
    if (!keys?.length) return
    for (const command of ['kill', 'start'] as const)
      await Promise.all(machines.map((each) => each.tellAgent(command)))
  }

  async leader(machines: readonly Machine[]): Promise<Machine> {
    const address = await machines[0]!.api.get<string>('/v1/status/leader')
    const leader = machines.find(({ place }) => address.startsWith(`${addressOf(place.host)}:`))
    if (leader === undefined) throw new Error('Nomad has no leader')
    return leader
  }

  async isSettled(machines: readonly Machine[]): Promise<boolean> {
    const path = '/v1/evaluations?status=pending&per_page=1'
    return (await machines[0]!.api.get<unknown[]>(path)).length === 0
  }

  async healthyInstances(api: Api, id: string): Promise<number> {
    type Deployment = { TaskGroups: ByGroup<{ HealthyAllocs: number }> }
    const deployment = await api.get<Deployment | null>(`/v1/job/${id}/deployment`)
    return deployment?.TaskGroups.main.HealthyAllocs ?? 0
  }

  async completeJobs(api: Api): Promise<number> {
    type Listed = { JobSummary: { Summary: ByGroup<{ Complete: number }> } }
    const jobs = await api.get<Listed[]>(this.paths.allJobs)
    return sum(jobs.map(({ JobSummary }) => JobSummary.Summary.main.Complete))
  }

  /** A stale read is not forwarded to the leader. The log is ordered, so the last job implies all earlier ones. */
  async hasJobs(api: Api, _count: number, lastId: string): Promise<boolean> {
    return (await api.get<{ ID: string }>(`/v1/job/${lastId}?stale=true`)).ID === lastId
  }

  controlGroups(): string[] {
    return controlGroups(groupPattern).filter((group) => !this.#earlierGroups.has(group))
  }
}

function configOf({ host, name, directory }: Place): object {
  const servers = Array.from({ length: clusterSize }, (_, i) => addressOf(i + 1))
  const others = servers.filter((address) => address !== addressOf(host))
  return {
    name,
    data_dir: join(directory, 'data'),
    bind_addr: addressOf(host),
    disable_update_check: true,
    consul: { auto_advertise: false, server_auto_join: false, client_auto_join: false },
    server: {
      enabled: true,
      bootstrap_expect: clusterSize,
      server_join: { retry_join: others, retry_interval: '1s' },
    },
    client: {
      enabled: true,
      network_interface: 'eth0',
      cpu_total_compute: offered.cpu,
      memory_total_mb: offered.memoryMiB,
      options: {
        'driver.allowlist': 'raw_exec',
        'fingerprint.denylist': 'consul,vault,env_aws,env_azure,env_digitalocean,env_gce',
      },
    },
    plugin: [{ raw_exec: [{ config: [{ enabled: true }] }] }],
  }
}

function checkedService(name: string): object {
  const check = {
    Type: 'http',
    Path: '/',
    Interval: checkIntervalSeconds * nanosecondsPerSecond,
    Timeout: 2 * nanosecondsPerSecond,
  }
  return {
    Networks: [{ DynamicPorts: [{ Label: 'http' }] }],
    Services: [{ Name: name, Provider: 'nomad', PortLabel: 'http', Checks: [check] }],
  }
}
