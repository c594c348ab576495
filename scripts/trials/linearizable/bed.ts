/** Five agents in network namespaces, each with a clock that can be set. */

import { renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { root } from '../../cluster/checkout.ts'
import { TestBed } from '../../testbed/test-bed.ts'

export const machines = 5

export class FaultBed extends TestBed {
  /** @param program `scripts/starling` of the checkout whose agents run. */
  constructor(program: string) {
    super({ agents: machines, program })
  }

  override async start(): Promise<void> {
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

  #clockFile(index: number): string {
    return join(this.cluster.directory, `clock-${index}`)
  }
}
