/** The test bed of tests and trials: machines in network namespaces, with an agent and optionally a Docker engine. */

import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process'
import { copyFileSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { type ClusterOptions, type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import type { Ended } from './client/command-line.ts'
import { type EngineOptions, startEngine, type TestEngine } from './docker-engine.ts'
import { type ExecOptions, exec, outputOf } from './exec.ts'
import { NetBed } from './netbed.ts'

export interface TestBedOptions extends Omit<ClusterOptions, 'hostOf' | 'reach'> {
  /** @default one for each agent */
  readonly machines?: number
  /** A machine gets no engine if this returns undefined. */
  readonly engineOf?: (machine: number) => EngineOptions | undefined
}

/** Machines are counted from 0. */
export class TestBed {
  readonly network: NetBed
  readonly cluster: LocalCluster
  readonly engines: readonly (TestEngine | undefined)[]
  readonly #children: ChildProcess[] = []

  /** `options.wrap` runs inside the machine's network. */
  constructor(options: TestBedOptions) {
    const { machines = options.agents, engineOf, wrap } = options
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
    await this.cluster.fill(() => this.addAgent())
  }

  /** Starts the agent of the next machine, with that machine's engine. */
  async addAgent(flags: readonly string[] = []): Promise<LocalAgent> {
    const machine = this.cluster.agents.length
    if (this.engines[machine] === undefined) return await this.cluster.add(flags)
    // Only an engine with a firewall does this by itself.
    await this.outputOn(machine, ['sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward'])
    return await this.cluster.add(flags, { DOCKER_HOST: this.engineOf(machine) })
  }

  /** Returns the machine's `DOCKER_HOST`. */
  engineOf(machine: number): string {
    return `unix://${this.engines[machine]!.socketPath}`
  }

  /** Returns the command line that runs the command on a machine. */
  commandOn(machine: number, command: readonly string[]): string[] {
    return [...this.network.options.wrap(machine), ...command]
  }

  /** Runs a program on a machine. Never rejects. */
  execOn(machine: number, command: readonly string[], options?: ExecOptions): Promise<Ended> {
    return exec(this.commandOn(machine, command), options)
  }

  /** Resolves with what the program prints, and rejects if it fails. */
  outputOn(machine: number, command: readonly string[], options?: ExecOptions): Promise<string> {
    return outputOf(this.commandOn(machine, command), options)
  }

  /** Starts a program that runs until it is killed or the test bed stops. */
  spawnOn(machine: number, command: readonly string[], options?: SpawnOptions): ChildProcess {
    const [first, ...rest] = this.commandOn(machine, command)
    const child = spawn(first!, rest, { stdio: 'inherit', ...options })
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
