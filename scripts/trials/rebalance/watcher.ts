/** A client that asks every instance that the services lead to, again and again, and counts the slots that answer. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalAgent } from '../../cluster/cluster.ts'

interface Service {
  readonly name: string
  readonly endpoints: readonly { host: string; port: number; healthy: boolean }[]
}

export class Watcher {
  /** For each service, these are the fewest slots that have answered in one round. */
  readonly fewest = new Map<string, number>()
  requests = 0
  /** Each tells why a request has failed, and how old its address was by then. */
  readonly failures: string[] = []
  #isOn = true
  readonly #ended: Promise<void>

  constructor(agent: LocalAgent) {
    this.#ended = this.#watch(agent)
  }

  async stop(): Promise<void> {
    this.#isOn = false
    await this.#ended
  }

  async #watch(agent: LocalAgent): Promise<void> {
    while (this.#isOn) {
      const askedAt = performance.now()
      const { items } = await agent.get<{ items: Service[] }>('/v1/services')
      await Promise.all(items.map((service) => this.#ask(service, askedAt)))
      await sleep(250)
    }
  }

  async #ask({ name, endpoints }: Service, askedAt: number): Promise<void> {
    const asked = endpoints
      .filter(({ healthy }) => healthy)
      .map(({ host, port }) =>
        fetch(`http://${host}:${port}/`, { signal: AbortSignal.timeout(10_000) }).then(
          (response) => response.text(),
          (error: Error) => {
            const ageMs = Math.round(performance.now() - askedAt)
            this.failures.push(`${name}: ${error.cause ?? error}, after ${ageMs} ms`)
          },
        ),
      )
    const answers = await Promise.all(asked)
    const slots = answers.filter((slot) => slot !== undefined)
    this.requests += answers.length
    this.fewest.set(name, Math.min(new Set(slots).size, this.fewest.get(name) ?? slots.length))
  }
}
