/** What agents of a small cluster tell Prometheus: whole cores in memory, each with the metrics of its agent. */
import { Driver } from '../../../../node/cluster/driver.ts'
import { Metrics } from '../../../../node/features/metrics/metrics.ts'
import { Agents } from '../../../../scripts/testbed/worlds/agents.ts'

const members = ['a', 'b', 'c', 'd']

export interface Sample {
  readonly name: string
  readonly labels: { readonly [name: string]: string }
  readonly value: number
}

export class MeasuredAgents {
  readonly agents = new Agents()
  readonly #metrics = new Map<string, Metrics>()

  constructor() {
    this.start()
    this.agents.advance(2990)
  }

  /** A new life of all agents. */
  start(): void {
    for (const member of members) {
      this.agents.start(member)
      this.#metrics.set(member, this.#measure(member))
    }
    // Their epochs are on the disks by then.
    this.agents.advance(10)
    for (const metrics of this.#metrics.values()) metrics.begin()
  }

  #measure(member: string): Metrics {
    const driver = new Driver({
      clock: { now: () => 0 },
      perform: () => undefined,
      onBug: () => undefined,
    })
    const counters = {
      links: 2,
      sent: 5,
      received: 6,
      bytesSent: 7,
      bytesReceived: 8,
      published: 9,
      publishedCopies: 36,
      gossipReceived: 10,
      dropped: { 'queue-full': 3 },
    }
    return new Metrics({
      driver,
      network: { counters: () => counters },
      journal: { counters: { batches: 1, writes: 2, failures: 0, seconds: 0.5 }, isHung: false },
      view: () => this.agents.core(member).view(),
      read: async () => ({ cpuSeconds: 1.5, cpu: 12, memory: 2 }),
    })
  }

  of(member: string): Metrics {
    return this.#metrics.get(member)!
  }

  /** What Prometheus has after it has asked these. */
  async samples(asked: readonly string[] = members): Promise<Sample[]> {
    const texts = await Promise.all(asked.map((member) => this.of(member).text()))
    return texts.flatMap(parse)
  }
}

/** Reads the text format of Prometheus. */
export function parse(text: string): Sample[] {
  return text.split('\n').flatMap((line) => {
    const [, name, labels = '', value] = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? []
    if (name === undefined) return []
    const pairs = [...labels.matchAll(/(\w+)="([^"]*)"/g)].map(([, key, text]) => [key!, text!])
    return [{ name, labels: Object.fromEntries(pairs), value: Number(value) }]
  })
}
