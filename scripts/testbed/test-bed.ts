/** The test bed of tests and trials: machines in network namespaces, with an agent and optionally a Docker engine. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterOptions, type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import type { Ended } from './client/command-line.ts'
import { type EngineOptions, startEngine, type TestEngine } from './docker-engine.ts'
import { NetBed } from './netbed.ts'

export interface TestBedOptions extends Omit<ClusterOptions, 'hostOf' | 'reach'> {
  /** @default one for each agent */
  readonly machines?: number
  /** A machine gets no engine if this returns undefined. */
  readonly engineOf?: (machine: number) => EngineOptions | undefined
}

export interface ExecOptions {
  readonly env?: NodeJS.ProcessEnv
  readonly cwd?: string
  readonly input?: string
  readonly timeout?: number
}

/** Machines are counted from 0. */
export class TestBed {
  readonly network: NetBed
  readonly cluster: LocalCluster
  readonly engines: readonly (TestEngine | undefined)[]
  readonly #agents: number
  readonly #children: ChildProcess[] = []

  /** `options.wrap` runs inside the machine's network. */
  constructor(options: TestBedOptions) {
    const { machines = options.agents, engineOf, wrap } = options
    this.#agents = options.agents
    this.network = new NetBed(machines)
    this.engines = Array.from({ length: machines }, (_, machine) => {
      const engine = engineOf?.(machine)
      return engine && startEngine({ ...engine, within: this.network.namespaceOf(machine) })
    })
    this.cluster = new LocalCluster({
      ...options,
      ...this.network.options,
      wrap: (machine) => [...this.network.options.wrap(machine), ...(wrap?.(machine) ?? [])],
    })
    process.once('exit', this.#killChildren)
  }

  /** Starts the agents, and waits until each sees all others. */
  async start(): Promise<void> {
    while (this.cluster.agents.length < this.#agents) await this.addAgent()
    await this.cluster.whole()
  }

  /** Starts the agent of the next machine, with that machine's engine. */
  async addAgent(): Promise<LocalAgent> {
    const machine = this.cluster.agents.length
    if (this.engines[machine] === undefined) return await this.cluster.add()
    // Only an engine with a firewall does this by itself.
    await this.outputOn(machine, ['sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward'])
    return await this.cluster.add([], { DOCKER_HOST: this.engineOf(machine) })
  }

  /** Returns the machine's `DOCKER_HOST`. */
  engineOf(machine: number): string {
    return `unix://${this.engines[machine]!.socketPath}`
  }

  /** Runs a program on a machine. Never rejects. */
  execOn(
    machine: number,
    command: readonly string[],
    { input, ...options }: ExecOptions = {},
  ): Promise<Ended> {
    const [first, ...rest] = [...this.network.options.wrap(machine), ...command]
    return new Promise((resolve) => {
      const child = execFile(first!, rest, { ...options, maxBuffer: 2 ** 26 }, (_, out, err) =>
        resolve({ code: child.exitCode, out, err }),
      )
      child.stdin!.on('error', () => undefined).end(input)
    })
  }

  /** Resolves with what the program prints, and rejects if it fails. */
  async outputOn(
    machine: number,
    command: readonly string[],
    options?: ExecOptions,
  ): Promise<string> {
    const { code, out, err } = await this.execOn(machine, command, options)
    if (code !== 0) throw new Error(`${command.join(' ')} ended with ${code}:\n${out}${err}`)
    return out
  }

  /** Starts a program that runs until it is killed or the test bed stops. */
  spawnOn(machine: number, command: readonly string[]): ChildProcess {
    const [first, ...rest] = [...this.network.options.wrap(machine), ...command]
    const child = spawn(first!, rest, { stdio: 'inherit' })
    this.#children.push(child)
    return child
  }

  async docker(machine: number, ...words: string[]): Promise<string> {
    return (
      await this.outputOn(machine, ['docker', '--host', this.engineOf(machine), ...words])
    ).trim()
  }

  saveLogs(directory: string): void {
    mkdirSync(directory, { recursive: true })
    for (const { name, logFile } of this.cluster.agents)
      copyFileSync(logFile, join(directory, `${name}.log`))
  }

  async stop(): Promise<void> {
    this.#killChildren()
    await this.cluster.stop()
    for (const engine of this.engines) engine?.down()
    this.network.down()
  }

  readonly #killChildren = (): void => {
    process.off('exit', this.#killChildren)
    for (const child of this.#children) child.kill('SIGKILL')
  }
}
