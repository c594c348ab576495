/** Machines with an agent and a Docker engine each, and a directory in which the command line runs. */

import assert from 'node:assert/strict'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { program } from '../../cluster/checkout.ts'
import type { ClusterOptions } from '../../cluster/cluster.ts'
import type { Ended } from '../../testbed/client/command-line.ts'
import { whyNoEngine } from '../../testbed/docker-engine.ts'
import { whyNoNetBed } from '../../testbed/netbed.ts'
import { TestBed } from '../../testbed/test-bed.ts'

export class StackBed extends TestBed {
  readonly directory = join(this.cluster.directory, 'My_Shop')

  /** The engines of the first `stocked` machines have the stand-in image, and the others have none. */
  static async start(options: ClusterOptions, stocked = 1, hasFirewall = false): Promise<StackBed> {
    const missing = whyNoNetBed() ?? whyNoEngine()
    if (missing !== undefined) throw new Error(missing)
    const bed = new StackBed({
      ...options,
      runtime: 'auto',
      // The stacks mount directories of their own, which are among the temporary ones.
      flags: ['--names', 'auto', ...(options.flags ?? ['--host-paths', tmpdir()])],
      engineOf: (machine) => ({ isEmpty: machine >= stocked, hasFirewall }),
    })
    mkdirSync(bed.directory)
    await bed.start()
    return bed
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

  /** Runs a program on a machine, with the agent and the engine that are there. */
  run(command: readonly string[], { on = 0, env = {}, cwd = this.directory } = {}): Promise<Ended> {
    const DOCKER_HOST = this.engineOf(on)
    const given = {
      PATH: process.env.PATH,
      STARLING_API: this.cluster.agents[on]!.api,
      DOCKER_HOST,
      ...env,
    }
    return this.execOn(on, command, { cwd, env: given })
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
}

/** Runs one part of a trial, and says that it has passed. */
export async function step(name: string, act: () => Promise<unknown>): Promise<void> {
  await act()
  process.stdout.write(`ok   ${name}\n`)
}
