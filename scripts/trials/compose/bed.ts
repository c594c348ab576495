/** Machines with an agent and a Docker engine each, and a directory in which the command line runs. */
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import { type ClusterOptions, LocalCluster } from '../../cluster/cluster.ts'
import type { Ended } from '../../testbed/client/command-line.ts'
import { startEngine, type TestEngine, whyNoEngine } from '../../testbed/docker-engine.ts'
import { NetBed, whyNoNetBed } from '../../testbed/netbed.ts'

export class StackBed {
  readonly cluster: LocalCluster
  readonly directory: string
  readonly network: NetBed
  readonly #engines: readonly TestEngine[]

  constructor(cluster: LocalCluster, network: NetBed, engines: readonly TestEngine[]) {
    this.cluster = cluster
    this.network = network
    this.#engines = engines
    this.directory = join(cluster.directory, 'My_Shop')
    mkdirSync(this.directory)
  }

  /** The engines of the first `stocked` machines have the stand-in image, and the others have none. */
  static async start(options: ClusterOptions, stocked = 1, hasFirewall = false): Promise<StackBed> {
    const missing = whyNoNetBed() ?? whyNoEngine()
    if (missing !== undefined) throw new Error(missing)
    const network = new NetBed(options.agents)
    const engines = Array.from({ length: options.agents }, (_, i) =>
      startEngine({ within: network.namespaceOf(i), isEmpty: i >= stocked, hasFirewall }),
    )
    // An engine with a firewall would switch forwarding on by itself.
    const forwarding = ['sh', '-c', 'echo 1 >/proc/sys/net/ipv4/ip_forward && exec "$@"', 'sh']
    // The stacks mount directories of their own, which are among the temporary ones.
    const flags = ['--names', 'auto', ...(options.flags ?? ['--host-paths', tmpdir()])]
    const cluster = await LocalCluster.start({
      ...{ ...options, ...network.options, runtime: 'auto', flags },
      wrap: (i) => [
        ...network.options.wrap(i),
        ...forwarding,
        'env',
        `DOCKER_HOST=unix://${engines[i]!.socketPath}`,
      ],
    })
    return new StackBed(cluster, network, engines)
  }

  write(files: { readonly [path: string]: string }): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(this.directory, name)), { recursive: true })
      writeFileSync(join(this.directory, name), text)
    }
  }

  read(name: string): string {
    return readFileSync(join(this.directory, name), 'utf8')
  }

  engineOf(machine: number): string {
    return `unix://${this.#engines[machine]!.socketPath}`
  }

  /** Runs a program on a machine, with the agent and the engine that are there. */
  run(command: readonly string[], { on = 0, env = {}, cwd = this.directory } = {}): Promise<Ended> {
    const DOCKER_HOST = this.engineOf(on)
    const given = {
      PATH: process.env.PATH,
      STARLING_API: this.cluster.agents[on]!.api,
      DOCKER_HOST,
      ...env,
    }
    const [first, ...rest] = [...this.network.options.wrap(on), ...command]
    return new Promise((resolve) => {
      const child = execFile(first!, rest, { cwd, env: given, maxBuffer: 2 ** 26 }, (_, out, err) =>
        resolve({ code: child.exitCode, out, err }),
      )
      child.stdin!.end()
    })
  }

  /** Resolves with what the program prints, and rejects if it fails. */
  async output(command: readonly string[], where = {}): Promise<string> {
    const { code, out, err } = await this.run(command, where)
    assert.equal(code, 0, `${command.join(' ')}:\n${out}${err}`)
    return out
  }

  starling(words: string, where = {}): Promise<string> {
    return this.output([program, ...words.split(' ')], where)
  }

  /** Runs a script in the container of a job. */
  async inside(job: string, script: string): Promise<string> {
    return (await this.output([program, 'exec', job, '--', 'sh', '-c', script])).trim()
  }

  async list<T>(what: string): Promise<T[]> {
    return (await this.cluster.agents[0]!.get<{ items: T[] }>(`/v1/${what}`)).items
  }

  async stop(): Promise<void> {
    await this.cluster.stop()
    for (const engine of this.#engines) engine.down()
    this.network.down()
  }
}

/** Runs one part of a trial, and says that it has passed. */
export async function step(name: string, act: () => Promise<void>): Promise<void> {
  await act()
  process.stdout.write(`ok   ${name}\n`)
}
