/** Makes machines in network namespaces to type commands on. Each has its own host name and home directory. */

import type { ChildProcess } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'

export class Machine {
  readonly name: string
  readonly host: string
  readonly home: string
  /** Its last agent has written this. */
  log = ''
  agent: ChildProcess | undefined
  readonly #bed: TestBed
  readonly #index: number

  constructor(bed: TestBed, index: number) {
    this.name = `m${index + 1}`
    this.host = bed.network.options.hostOf(index)
    this.home = join(bed.cluster.directory, this.name)
    this.#bed = bed
    this.#index = index
    mkdirSync(this.home)
  }

  /** Resolves with what the command prints. */
  async type(line: string): Promise<string> {
    return (await this.#bed.outputOn(this.#index, this.#shell(line), this.#options)).trim()
  }

  /** Starts a line that runs an agent. */
  start(line: string): void {
    this.log = ''
    const agent = this.#bed.spawnOn(this.#index, this.#shell(`exec ${line}`), {
      ...this.#options,
      stdio: 'pipe',
    })
    for (const output of [agent.stdout!, agent.stderr!])
      output.on('data', (text) => {
        this.log += text
      })
    this.agent = agent
  }

  /** Resolves with the milliseconds until its log has said this. */
  async says(pattern: RegExp, withinMs = 120_000): Promise<number> {
    const what = `${this.name} says ${pattern}`
    return await until(() => pattern.test(this.log), what, withinMs).catch((error) => {
      throw new Error(`${error.message}; it says: ${this.log.slice(-1500)}`)
    })
  }

  /** Returns 0 while its agent does not answer. It asks with curl, which costs far less than the command line. */
  async aliveCount(): Promise<number> {
    const answer = await this.type('curl -sf -m 30 127.0.0.1:4600/v1/cluster').catch(() => '{}')
    return JSON.parse(answer).members?.alive ?? 0
  }

  /** Resolves with the exit code of its agent. */
  async ended(signal?: NodeJS.Signals): Promise<number | null> {
    const { agent } = this
    if (agent?.exitCode === null && agent.signalCode === null) {
      if (signal !== undefined) agent.kill(signal)
      await once(agent, 'exit')
    }
    return agent?.exitCode ?? null
  }

  #shell(line: string): string[] {
    return ['unshare', '--uts', 'sh', '-c', `hostname ${this.name} && ${line}`]
  }

  get #options(): { env: NodeJS.ProcessEnv; cwd: string } {
    const env = {
      PATH: `${dirname(program)}:${process.env.PATH}`,
      HOME: this.home,
      STARLING_NAMES: 'off',
      STARLING_RUNTIME: 'process',
      STARLING_LOG: 'pretty',
    }
    return { env, cwd: this.home }
  }
}

/** Runs the story with so many machines, and removes them afterwards. */
export async function withMachines(
  count: number,
  story: (machines: Machine[]) => Promise<void>,
): Promise<void> {
  const bed = new TestBed({ agents: 0, machines: count })
  const machines = Array.from({ length: count }, (_, i) => new Machine(bed, i))
  try {
    await story(machines)
  } finally {
    await Promise.all(machines.map((machine) => machine.ended('SIGTERM')))
    await bed.stop()
  }
}

export function passed(what: string, ms?: number): void {
  process.stdout.write(`ok   ${what}${ms === undefined ? '' : ` (${(ms / 1000).toFixed(1)} s)`}\n`)
}
