/** Five agents in network namespaces, each with a clock that can be set. */
import { copyFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { LocalCluster } from '../../cluster/cluster.ts'
import { NetBed } from '../../testbed/netbed.ts'

export const machines = 5

export class FaultBed {
  readonly network = new NetBed(machines)
  readonly cluster: LocalCluster

  /** @param program `scripts/starling` of the checkout whose agents run. */
  constructor(program: string) {
    this.cluster = new LocalCluster({ agents: machines, program, ...this.network.options })
  }

  async start(): Promise<void> {
    for (let index = 0; index < machines; index++) {
      this.setClock(index, 0)
      await this.cluster.add([], {
        WRONG_CLOCK_FILE: this.#clockFile(index),
        NODE_OPTIONS: `--no-warnings --import=${join(root, 'scripts/testbed/wrong-clock.ts')}`,
      })
    }
    await this.cluster.whole()
  }

  /** The file is replaced in one step, because the agent reads it all the time. */
  setClock(index: number, aheadMs: number): void {
    const file = this.#clockFile(index)
    writeFileSync(`${file}.new`, String(aheadMs))
    renameSync(`${file}.new`, file)
  }

  /** Copies the logs of the agents to the directory. */
  async stop(directory: string): Promise<void> {
    await Promise.all(this.cluster.agents.map((agent) => agent.kill()))
    for (const { name, logFile } of this.cluster.agents)
      copyFileSync(logFile, join(directory, `${name}.log`))
    await this.cluster.stop()
    this.network.down()
  }

  #clockFile(index: number): string {
    return join(this.cluster.directory, `clock-${index}`)
  }
}
