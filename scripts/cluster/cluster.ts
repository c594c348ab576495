/**
 * Several agents on this machine that form a cluster, for tests and benchmarks. It ends only what it has started, by
 * pid, and removes its directory.
 */

import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type AgentInit, LocalAgent } from './agent.ts'
import { program } from './checkout.ts'
import { endNamesProcesses, namesProcesses } from './names-processes.ts'
import { freePorts } from './ports.ts'
import { killGroup } from './task-processes.ts'
import { until } from './wait.ts'

export type { LocalAgent } from './agent.ts'
export { until }

export interface ClusterOptions {
  readonly agents: number
  /** Millicores and MiB of each agent. @default 4000, 4096 */
  readonly cpu?: number
  readonly memory?: number
  readonly runtime?: 'auto' | 'process' | 'docker'
  /** `scripts/starling` of another checkout, which makes the key and runs the agents. @default that of this one */
  readonly program?: string
  /** Further flags of `starling agent`. */
  readonly flags?: readonly string[]
  /** Milliseconds between two starts. @default 150 */
  readonly staggerMs?: number
  /** A command to run agent i with, for example to enter a network namespace. */
  readonly wrap?: (index: number) => readonly string[]
  /** The host of agent i's peer address. @default 127.0.0.1 */
  readonly hostOf?: (index: number) => string
  /** Makes the API of agent i, which listens where its command runs, reachable at the same port of this machine. */
  readonly reach?: (index: number, apiPort: number) => Promise<void>
}

export class LocalCluster {
  readonly agents: LocalAgent[] = []
  readonly directory: string
  readonly keyFile: string
  readonly #options: ClusterOptions

  constructor(options: ClusterOptions) {
    endWithProcess()
    // Commands that inherit HOME would cache this short-lived cluster there.
    process.env.STARLING_DISCOVER ??= 'off'
    unstopped.add(this)
    this.#options = options
    this.directory = mkdtempSync(join(tmpdir(), 'starling-cluster-'))
    this.keyFile = join(this.directory, 'cluster.key')
    const made = spawnSync(options.program ?? program, ['init', this.keyFile], { encoding: 'utf8' })
    if (made.status !== 0) throw new Error(`starling init failed: ${made.stderr}`)
  }

  /** Starts all agents, and waits until each sees all others. */
  static async start(options: ClusterOptions): Promise<LocalCluster> {
    const cluster = new LocalCluster(options)
    try {
      await cluster.fill()
      return cluster
    } catch (error) {
      await cluster.stop()
      throw error
    }
  }

  /** Starts the missing agents, and waits until each knows all others. An error has the ends of their logs. */
  async fill(add = (): Promise<LocalAgent> => this.add()): Promise<void> {
    while (this.agents.length < this.#options.agents) {
      await add()
      await sleep(this.#options.staggerMs ?? 150)
    }
    await this.whole().catch((cause: Error) => {
      const logs = this.agents
        .slice(0, 5)
        .map((agent) => `${agent.name} ends with: ${agent.log().slice(-500)}`)
      throw new Error([cause.message, ...logs].join('\n'), { cause })
    })
    // A member is alive before its record arrives. Until then it has no name, and gets no instances.
    for (const agent of this.running) {
      const hasRecords = async (): Promise<boolean> => {
        const { items } = await agent.get<{ items: { capacity?: { cpu: number } }[] }>(
          '/v1/nodes?limit=1000',
        )
        return items.filter(({ capacity }) => capacity?.cpu).length >= this.running.length
      }
      await until(hasRecords, `${agent.name} has the records of all nodes`, 180_000)
    }
  }

  /** Starts one more agent, which joins the others. It may not be ready when this returns. */
  add(
    flags: readonly string[] = [],
    env: NodeJS.ProcessEnv = {},
    ofAgent = this.#options.program,
  ): Promise<LocalAgent> {
    return this.addWith({ flags, env, program: ofAgent })
  }

  /** Like `add`, for an agent with its own name, address, key or seeds. */
  async addWith(init: Partial<Omit<AgentInit, 'apiPort'>>): Promise<LocalAgent> {
    const index = this.agents.length
    const { name = `n${index + 1}`, flags = [] } = init
    const [apiPort, peerPort] = await freePorts(2)
    const agent = new LocalAgent({
      name,
      data: join(this.directory, name),
      keyFile: this.keyFile,
      host: this.#options.hostOf?.(index) ?? '127.0.0.1',
      apiPort: apiPort!,
      peerPort: peerPort!,
      join: this.agents.slice(0, 3).map((other) => other.peer),
      wrap: this.#options.wrap?.(index) ?? [],
      env: {},
      program: this.#options.program,
      ...init,
      flags: [
        ...['--cpu', String(this.#options.cpu ?? 4000)],
        ...['--memory', String(this.#options.memory ?? 4096)],
        ...['--runtime', this.#options.runtime ?? 'process'],
        ...(this.#options.flags ?? []),
        ...flags,
      ],
    })
    this.agents.push(agent)
    await this.#options.reach?.(index, apiPort!)
    agent.start()
    return agent
  }

  get running(): LocalAgent[] {
    return this.agents.filter((agent) => agent.isRunning)
  }

  /**
   * Waits until every running agent sees all running agents alive. It asks one at a time, because fifty that are asked
   * all the time would hardly get there. If an agent ends meanwhile, for example because its port was taken, this fails
   * at once.
   */
  async whole(withinMs = 180_000, running = this.running): Promise<void> {
    const isWhole = async () => {
      const ended = running.find((agent) => !agent.isRunning)
      if (ended !== undefined) throw new Error(`${ended.name} ended: ${ended.log().slice(-500)}`)
      for (const agent of running) if ((await agent.aliveCount()) !== running.length) return false
      return true
    }
    await until(isWhole, `${running.length} agents see each other`, withinMs, 10 * running.length)
  }

  async stop(): Promise<void> {
    await Promise.all(this.agents.map((agent) => agent.terminate()))
    for (const agent of this.agents) agent.killTasks()
    const left = () => this.agents.flatMap(({ data }) => namesProcesses(data))
    for (const { data } of this.agents) endNamesProcesses(data)
    await until(() => left().length === 0, 'the names processes end', 10_000).catch(() => {
      for (const pid of left()) killGroup(pid)
    })
    this.#remove()
  }

  /** Kills everything without waiting, because this process is about to end. */
  endAtOnce(): void {
    for (const agent of this.agents) agent.child?.kill('SIGKILL')
    for (const agent of this.agents) agent.killTasks()
    for (const { data } of this.agents) endNamesProcesses(data)
    this.#remove()
  }

  #remove(): void {
    unstopped.delete(this)
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 })
  }
}

/** Clusters that have not been stopped. */
const unstopped = new Set<LocalCluster>()
let endsWithProcess = false

/** Ends the agents of all clusters when this process ends, unless that is killed. */
function endWithProcess(): void {
  if (endsWithProcess) return
  endsWithProcess = true
  process.once('exit', () => {
    for (const cluster of [...unstopped]) cluster.endAtOnce()
  })
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.once(signal, () => process.exit(1))
}
