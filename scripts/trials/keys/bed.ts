/** Five machines in network namespaces form a locked cluster. They have service addresses, and ask for tokens. */

import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { program } from '../../cluster/checkout.ts'
import { until } from '../../cluster/cluster.ts'
import { TestBed } from '../../testbed/test-bed.ts'
import type { Counts } from './load.ts'

const machines = 5
export const patienceMs = 300_000

export class KeyBed extends TestBed {
  constructor() {
    super({ agents: machines, flags: ['--api', '0.0.0.0:4600', '--names', 'auto'] })
  }

  override async start(): Promise<void> {
    for (let i = 0; i < machines; i++) await this.cluster.add()
    for (let node = 1; node <= machines; node++) await this.sees(node, machines)
    await this.on(1, 'nodes lock')
  }

  /** Runs a command as root does on that node, which is counted from 1. Resolves with what it prints. */
  async on(node: number, words: string, input = ''): Promise<string> {
    const env = { PATH: process.env.PATH, STARLING_DATA: this.cluster.agents[node - 1]!.data }
    return await this.outputOn(node - 1, [program, ...words.split(' ')], { env, input })
  }

  /** Waits until what the command prints as JSON passes the test. Resolves with the time that this took. */
  until<T>(node: number, words: string, isDone: (printed: T) => boolean): Promise<number> {
    const look = () =>
      this.on(node, `${words} --json`).then(
        (out) => isDone(JSON.parse(out)),
        () => false,
      )
    return until(look, `n${node}: ${words}: ${isDone}`, patienceMs, 1000)
  }

  sees(node: number, count: number): Promise<number> {
    type Nodes = { items: { state: string }[] }
    return this.until<Nodes>(
      node,
      'nodes',
      ({ items }) => items.filter(({ state }) => state === 'alive').length === count,
    )
  }

  /** Starts load.ts on the first machine. Returns a function that ends it, and resolves with its counts. */
  async load(address: string, nodes: readonly number[]): Promise<() => Promise<Counts>> {
    const authority = join(this.cluster.directory, 'authority.pem')
    writeFileSync(authority, await this.on(1, 'authority'))
    const token = (await this.on(1, 'token --role submit')).trim()
    const hosts = nodes.map((node) => this.network.options.hostOf(node - 1))
    const [enter, ...machine] = this.network.options.wrap(0)
    const load = [process.execPath, '--no-warnings', join(import.meta.dirname, 'load.ts')]
    const child = spawn(enter!, [...machine, ...load, address, token, authority, ...hosts], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    return async () => {
      child.stdin.end()
      return JSON.parse(await text(child.stdout))
    }
  }
}
