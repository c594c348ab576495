/** Clients that go on during an upgrade: they ask services, and submit jobs to one agent after the other. */
import { setTimeout as pause } from 'node:timers/promises'
import type { LocalAgent } from '../../../scripts/cluster/cluster.ts'
import { greeting, shellJob } from './workload.ts'

const [requestEveryMs, submissionEveryMs] = [250, 3000]
/** The load ends by itself, even if the test hangs. */
const loadMs = 300_000

export class Load {
  answered = 0
  readonly failures: string[] = []
  /** The jobs that an agent has acknowledged. */
  readonly acknowledged: string[] = []
  readonly #clients: Promise<void>[]
  #endsAt = Date.now() + loadMs

  constructor(urls: readonly string[], agents: readonly LocalAgent[]) {
    this.#clients = [
      ...urls.map((url) => this.#repeat(requestEveryMs, () => this.#ask(url))),
      this.#repeat(submissionEveryMs, (i) => this.#submit(agents[i % agents.length]!, `load-${i}`)),
    ]
  }

  async end(): Promise<void> {
    this.#endsAt = 0
    await Promise.all(this.#clients)
  }

  async #repeat(everyMs: number, act: (i: number) => Promise<void>): Promise<void> {
    for (let i = 0; Date.now() < this.#endsAt; i++) await Promise.all([act(i), pause(everyMs)])
  }

  /** Each request has a connection of its own, and is not repeated. */
  async #ask(url: string): Promise<void> {
    const text = await fetch(url, { signal: AbortSignal.timeout(10_000) })
      .then((answer) => answer.text())
      .catch((error) => `${error.cause ?? error}`)
    if (text === greeting) this.answered += 1
    else this.failures.push(`${new Date().toISOString()} ${url}: ${text}`)
  }

  /** An agent that restarts refuses the connection or answers 503. Any other refusal is a failure. */
  async #submit(agent: LocalAgent, id: string): Promise<void> {
    const job = shellJob(id, 'exec sleep 3600')
    const answer = await agent.request('POST', '/v1/jobs', job).catch(() => undefined)
    const text = await answer?.text().catch(String)
    if (answer?.ok) this.acknowledged.push(id)
    else if (answer && answer.status !== 503) this.failures.push(`${id} at ${agent.name}: ${text}`)
  }
}
