/** Clients that read, write and compare-and-set a few registers at random agents, and record the history. */
import { randomInt } from 'node:crypto'
import { appendFileSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalCluster } from '../../cluster/cluster.ts'
import { type Answer, read, type Storage, type Versioned, write } from './registers.ts'

const clientCount = 10
/** With a mean pause of half of this, all clients together send at most about 50 requests a second. */
const longestPauseMs = 400
export const keys = ['a', 'b', 'c']

export class Clients {
  /** How often each operation had each answer. */
  readonly answers = new Map<string, number>()
  unexpected = 0
  /** The number of acknowledged changes. */
  changes = 0
  readonly #cluster: LocalCluster
  readonly #storage: Storage
  readonly #file: string
  /** What any client has last seen of each key. */
  readonly #seen = new Map<string, Versioned>()
  #values = 0
  #isStopped = false
  #running: Promise<void>[] = []

  constructor(cluster: LocalCluster, storage: Storage, file: string) {
    this.#cluster = cluster
    this.#storage = storage
    this.#file = file
    writeFileSync(file, '')
  }

  start(): void {
    this.#running = Array.from({ length: clientCount }, (_, i) => this.#run(i + 1))
  }

  async stop(): Promise<void> {
    this.#isStopped = true
    await Promise.all(this.#running)
  }

  /** Reads as client 0. Returns whether the agent answered with a value. */
  probe(agent: number, key: string): Promise<boolean> {
    return this.#read(0, agent, key)
  }

  async #run(client: number): Promise<void> {
    const { agents } = this.#cluster
    while (!this.#isStopped) {
      await sleep(randomInt(longestPauseMs))
      const agent = randomInt(agents.length)
      if (!agents[agent]!.isRunning) continue
      const key = keys[randomInt(keys.length)]!
      const seen = this.#seen.get(key) ?? { value: '' }
      const canDelete = this.#storage.allowsDeletion && seen.value !== ''
      const percent = randomInt(100)
      if (percent < 40) await this.#read(client, agent, key)
      else if (percent < 55) await this.#write(client, agent, key, `v${++this.#values}`)
      else if (percent < 60 && canDelete) await this.#write(client, agent, key, '', seen)
      else await this.#write(client, agent, key, `v${++this.#values}`, seen)
    }
  }

  async #read(client: number, agent: number, key: string): Promise<boolean> {
    const start = performance.now()
    const answer = await read(this.#storage, this.#cluster.agents[agent]!.api, key)
    this.#record({ client, agent, key, op: 'read', start }, answer)
    return answer.result === 'ok'
  }

  async #write(
    client: number,
    agent: number,
    key: string,
    value: string,
    expected?: Versioned,
  ): Promise<void> {
    const start = performance.now()
    const { api } = this.#cluster.agents[agent]!
    const answer = await write(this.#storage, api, key, value, expected)
    const op = expected === undefined ? 'write' : 'cas'
    this.#record({ client, agent, key, op, expect: expected?.value, start }, answer)
    if (answer.result === 'ok') this.changes++
  }

  #record(call: Call, answer: Answer & Versioned): void {
    const end = performance.now()
    const { value, version, reason } = answer
    const kind = `${call.op}: ${answer.result} (${reason})`
    this.answers.set(kind, (this.answers.get(kind) ?? 0) + 1)
    if (answer.result === 'unexpected') this.unexpected++
    if (answer.result === 'ok') this.#seen.set(call.key, answer)
    if (answer.result === 'failed' || (call.op === 'read' && answer.result !== 'ok')) return
    const result = answer.result === 'unexpected' ? 'unknown' : answer.result
    const agent = this.#cluster.agents[call.agent]!.name
    const line = { history: 1, ...call, end, value, result, agent, reason }
    const known = result === 'ok' ? { ...line, version } : line
    appendFileSync(this.#file, `${JSON.stringify(known)}\n`)
  }
}

interface Call {
  readonly client: number
  readonly agent: number
  readonly key: string
  readonly op: 'read' | 'write' | 'cas'
  readonly expect?: string | undefined
  readonly start: number
}
