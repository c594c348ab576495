/** A new cluster of either system, from its network to its removal. Only one exists at a time. */
import { mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { Api } from './api.ts'
import { removeControlGroup } from './control-groups.ts'
import { Machine } from './machine.ts'
import { addressOf, createNetwork, removeNetwork } from './network.ts'
import { StartMarks } from './start-marks.ts'
import { clusterSize, type Job, type System } from './system.ts'
import { poll, stopwatch } from './timing.ts'
import { cpuSeconds, sum } from './usage.ts'

export class Cluster {
  readonly system: System
  readonly env: NodeJS.ProcessEnv
  readonly marks: StartMarks
  readonly machines: Machine[] = []
  readonly #directory: string

  constructor(system: System, directory: string, env: NodeJS.ProcessEnv) {
    this.system = system
    this.env = env
    this.marks = new StartMarks(join(directory, 'marks'), system.variables)
    this.#directory = directory
  }

  /** Creates the nodes, without agents. The network has room for one node that joins later. */
  async boot(): Promise<void> {
    createNetwork(clusterSize + 1)
    for (let i = 0; i < clusterSize; i++) await this.addMachine()
  }

  async addMachine(): Promise<Machine> {
    const host = this.machines.length + 1
    const place = { host, name: `n${host}`, directory: join(this.#directory, `n${host}`) }
    mkdirSync(place.directory)
    const api = new Api(`http://${addressOf(host)}:${this.system.apiPort}`, this.system.headers)
    const machine = new Machine(place, api, this.system.agentCommand(place), this.env)
    this.machines.push(machine)
    await machine.boot()
    return machine
  }

  async startAgents(): Promise<void> {
    await Promise.all(this.machines.map((machine) => machine.tellAgent('start')))
  }

  /** Starts the agents for a measure that does not time the start. */
  async start(): Promise<void> {
    await this.startAgents()
    await poll('the cluster is ready', async () => {
      await this.system.hastenStart?.(this.machines)
      return this.system.isReady(this.machines)
    })
  }

  leader(): Promise<Machine> {
    return this.system.leader(this.machines)
  }

  /** Losing this node causes no election. */
  async follower(): Promise<Machine> {
    const leader = await this.leader()
    return this.machines.findLast((machine) => machine !== leader)!
  }

  async submit({ api }: Machine, job: Job): Promise<void> {
    await api.send('/v1/jobs', this.system.bodyOf(job))
  }

  cpuSeconds(): number {
    return sum(this.machines.map(({ proc }) => cpuSeconds(proc)))
  }

  /** This is synchronous, so that it also works while the process exits. */
  remove(): void {
    for (const machine of this.machines) machine.kill()
    const elapsed = stopwatch()
    const pause = new Int32Array(new SharedArrayBuffer(4))
    for (;;) {
      const areGone = this.machines.every(({ isGone }) => isGone)
      const groups = this.system.controlGroups(this.machines)
      const left = groups.filter((group) => !removeControlGroup(group))
      if (areGone && left.length === 0) break
      if (elapsed() > 30) {
        process.stderr.write(`could not remove the nodes or their groups: ${left.join(' ')}\n`)
        break
      }
      Atomics.wait(pause, 0, 0, 50)
    }
    removeNetwork()
    rmSync(this.#directory, { recursive: true, force: true })
  }
}
