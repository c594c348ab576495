/** Three machines with a network of their own, on which services have names. Commands run on the first one. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import type { Volume } from '../../../node/api/volumes.ts'
import type { Values } from '../../../node/features/packages/values.ts'
import { program } from '../../cluster/checkout.ts'
import type { LocalAgent } from '../../cluster/cluster.ts'
import { giveDownloads } from '../../cluster/downloads.ts'
import { untilWithin } from '../../cluster/wait.ts'
import { runningOf } from '../../testbed/client/shapes.ts'
import { TestBed } from '../../testbed/test-bed.ts'

export const patience = '--timeout 40m'

/** Each machine has HDFS in a directory below this one. */
export const mounts = join(tmpdir(), `starling-mounts-${process.pid}`)

export const eventually = untilWithin(1_200_000, 500)

export class Bed extends TestBed {
  constructor() {
    // The fourth machine replaces one that is lost.
    super({ agents: 3, machines: 4, cpu: 12_000, memory: 20_000 })
    // A task that is killed leaves its mount behind.
    process.once('exit', () => {
      for (const { name } of this.cluster.agents)
        spawnSync('umount', ['--lazy', join(mounts, name)])
      rmSync(mounts, { recursive: true, force: true })
    })
  }

  /** The clients run on this machine, so it is never killed. */
  get first(): LocalAgent {
    return this.cluster.agents[0]!
  }

  async addMachine(flags: readonly string[] = []): Promise<void> {
    const { cluster } = this
    giveDownloads({ data: join(cluster.directory, `n${cluster.agents.length + 1}`) })
    const agent = await cluster.add(flags, { STARLING_NAMES: 'auto' })
    agent.token = (await this.say(`token --key ${cluster.keyFile}`)).trim()
    await cluster.whole()
  }

  /** Runs `starling` with these words, as a shell reads them. Resolves with what it prints. */
  async say(words: string, input: string | AsyncIterable<Buffer> = ''): Promise<string> {
    const [enter, ...host] = this.network.options.wrap(0)
    const child = spawn(enter!, [...host, 'timeout', '60m', 'sh', '-c', `"$0" ${words}`, program], {
      cwd: this.cluster.directory,
      env: {
        PATH: process.env.PATH,
        STARLING_API: this.first.api,
        STARLING_TOKEN: this.first.token,
      },
    })
    const [[code], out, err] = await Promise.all([
      once(child, 'close'),
      text(child.stdout),
      text(child.stderr),
      // A command that fails does not read all, and its own words say more than a broken pipe.
      pipeline(typeof input === 'string' ? [input] : input, child.stdin).catch(() => undefined),
    ])
    if (code === 0) return out
    throw new Error(`starling ${words} ended with ${code}: ${out.slice(-2000)}${err.slice(-6000)}`)
  }

  /** Commands find the file by its name. */
  write(name: string, content: string | Buffer): void {
    writeFileSync(join(this.cluster.directory, name), content)
  }

  async slotOn({ name }: LocalAgent, job: string): Promise<number> {
    return (await runningOf(this.first, job)).find(({ node }) => node === name)!.slot
  }

  /** Runs a command of a package on the first machine. */
  async run(name: string, words: string, input?: string | AsyncIterable<Buffer>): Promise<string> {
    return await this.say(
      `package run ${name} ${await this.slotOn(this.first, name)} ${words}`,
      input,
    )
  }

  async volumes(): Promise<Volume[]> {
    return (await this.first.get<{ items: Volume[] }>('/v1/volumes')).items
  }
}

/** Whether a process of the agent's tasks has such a command line. */
export function hasProcess(agent: LocalAgent, command: RegExp): boolean {
  return agent.taskPids().some((pid) => {
    try {
      return command.test(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
    } catch {
      return false
    }
  })
}

/** A package, and what its users do with it. Each function throws if the result is wrong. */
export interface System {
  /** What `install` gets, and an option that makes an upgrade replace every instance. */
  readonly options: Values
  readonly upgrade: string
  /** The index of the machine that is to get the only instance of its first job. */
  readonly masterOn?: number
  prepare?(bed: Bed): Promise<unknown>
  /** The second machine dies and comes back. Later the third one dies for good. */
  readonly duringOutage?: Interrupted
  readonly duringLoss?: Interrupted
  afterReplacement?(bed: Bed, added: LocalAgent): Promise<unknown>
  afterUpgrade(bed: Bed): Promise<unknown>
}

/** Resolves when work is under way on the victim, with a function that sees it to its end after the victim has died. */
export type Interrupted = (bed: Bed, victim: LocalAgent) => Promise<() => Promise<unknown>>
