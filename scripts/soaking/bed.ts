/** The agents of a soak. As root, each gets a network namespace, a memory disk and a link to an engine. */
import { spawnSync } from 'node:child_process'
import { mkdirSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '../../protocol/base/config.ts'
import { type LocalAgent, LocalCluster } from '../cluster/cluster.ts'
import { startEngine, whyNoEngine } from '../testbed/docker-engine.ts'
import { NetBed, whyNoNetBed } from '../testbed/netbed.ts'
import { EngineLink } from './engine-link.ts'
import type { Inside } from './inside.ts'

export const capacity = { cpu: 1000, memory: 1024, disk: 1024, gpu: 0 }
/** An agent complains of less than 1 GiB. A memory disk takes only what is written. */
export const diskSize = '2g'

export class Bed {
  readonly cluster: LocalCluster
  readonly network: NetBed | undefined
  /** The soak has ended or frozen these itself. */
  readonly absent = new Set<LocalAgent>()
  readonly engineLinks = new Map<LocalAgent, EngineLink>()
  readonly #disks: string[] = []
  readonly #enginePath: string | undefined
  readonly #settingsFile: string

  constructor(agents: number, protocol: Partial<Config>) {
    // This comes before the cluster's own handler, which removes the directories.
    process.once('exit', () => {
      for (const agent of this.cluster.agents) agent.child?.kill('SIGKILL')
      for (const agent of this.cluster.agents) agent.killTasks()
      for (const disk of this.#disks) spawnSync('umount', ['--lazy', disk])
    })
    this.network = whyNoNetBed() === undefined ? new NetBed(agents) : undefined
    this.#enginePath = whyNoEngine() === undefined ? startEngine().socketPath : undefined
    const runtime = this.hasEngine ? 'auto' : 'process'
    this.cluster = new LocalCluster({ agents, runtime, ...capacity, ...this.network?.options })
    this.#settingsFile = join(this.cluster.directory, 'settings.yaml')
    writeFileSync(this.#settingsFile, JSON.stringify({ protocol }))
    for (let i = 1; i <= agents; i++) {
      const data = join(this.cluster.directory, `n${i}`)
      mkdirSync(data)
      if (succeeds('mount', '-t', 'tmpfs', '-o', `size=${diskSize}`, 'tmpfs', data))
        this.#disks.push(data)
    }
  }

  get agents(): readonly LocalAgent[] {
    return this.cluster.agents
  }

  get hasOwnDisks(): boolean {
    return this.#disks.length === this.agents.length
  }

  get hasEngine(): boolean {
    return this.#enginePath !== undefined
  }

  async addAgent(): Promise<void> {
    const data = join(this.cluster.directory, `n${this.agents.length + 1}`)
    const link = this.#enginePath && new EngineLink(`${data}.sock`, this.#enginePath)
    const agent = await this.cluster.add(['--config', this.#settingsFile], {
      DOCKER_HOST: `unix://${data}.sock`,
      SOAK_FAULT_FILE: `${data}.fault`,
      NODE_OPTIONS: `--no-warnings --import=${new URL('./inside.ts', import.meta.url)}`,
    })
    if (link) this.engineLinks.set(agent, link)
  }

  setInside(agent: LocalAgent, inside: Inside): void {
    writeFileSync(`${agent.data}.fault.new`, JSON.stringify(inside))
    renameSync(`${agent.data}.fault.new`, `${agent.data}.fault`)
    agent.child?.kill('SIGUSR2')
  }
}

export function succeeds(command: string, ...args: string[]): boolean {
  return spawnSync(command, args, { stdio: 'ignore' }).status === 0
}
