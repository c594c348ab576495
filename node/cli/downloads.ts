/** Says what the nodes of a job are still fetching for it, how far that is, how fast it comes, and from whom. */
import type { Allocation } from '../api/allocations.ts'
import type { Job } from '../api/jobs.ts'
import type { Client } from '../client/client.ts'
import { Unreachable } from '../client/failure.ts'
import type { Arriving, Holding, Holdings, NodePull } from '../features/artifacts/holdings.ts'

const askEveryMs = 1000

export class Downloads {
  readonly #client: Client
  #askedAt = 0
  #answer: string | undefined

  constructor(client: Client) {
    this.#client = client
  }

  /** Undefined if no instance waits for files or images. */
  async look({ id, spec }: Job, allocations: readonly Allocation[]): Promise<string | undefined> {
    const hasFiles = spec.tasks.some(({ artifacts, docker }) => artifacts ?? docker?.archive)
    const mayCome = hasFiles || spec.tasks.some(({ docker }) => docker)
    const first = allocations.find(({ state }) => state === 'starting' || state === 'pending')
    if (!mayCome || first === undefined) return undefined
    if (Date.now() - this.#askedAt < askEveryMs) return this.#answer
    const none: Holdings = { items: [], missing: [] }
    const { items, pulls = [] } = await this.#client
      .get<Holdings>('/v1/artifacts', { job: id })
      .catch((error) => {
        if (error instanceof Unreachable) throw error
        return none
      })
    this.#askedAt = Date.now()
    // A large archive takes a while to unpack.
    const rest = hasFiles ? `extracting artifacts on ${first.node}` : undefined
    this.#answer = sentenceOn(items) ?? sentenceOnPulls(pulls) ?? rest
    return this.#answer
  }
}

/** About the file of which most is missing, since the start waits for it longest. */
export function sentenceOn(items: readonly Holding[]): string | undefined {
  const all = items.flatMap(({ name, sha256, arriving }) =>
    arriving.map((each) => ({ ...each, name: name ?? sha256.slice(0, 12) })),
  )
  const [first, ...others] = all.sort((a, b) => missingOf(b) - missingOf(a))
  if (first === undefined) return undefined
  return `downloading ${first.name} on ${first.node}: ${howFar(first)} from ${sourceOf(first.from)}${andMore(others)}`
}

export function sentenceOnPulls(pulls: readonly NodePull[]): string | undefined {
  const [first, ...others] = pulls.toSorted((a, b) => missingOf(b) - missingOf(a))
  if (first === undefined) return undefined
  const { node, image, received, isUnpacking } = first
  const amount = isUnpacking || received === 0 ? '' : `: ${howFar(first)}`
  return `${isUnpacking ? 'extracting' : 'pulling'} ${image} on ${node}${amount}${andMore(others)}`
}

function howFar({ received, size, bytesPerSecond }: Arriving | NodePull): string {
  const amount = size === undefined ? mib(received) : `${inMib(received)} of ${mib(size)}`
  return `${amount}, ${mib(bytesPerSecond)}/s`
}

function andMore(others: readonly unknown[]): string {
  return others.length === 0 ? '' : `, and ${others.length} more`
}

function missingOf({ size = Infinity, received }: Arriving | NodePull): number {
  return size - received
}

/** `node n3`, or the host of a URL. */
function sourceOf(from: string): string {
  return URL.canParse(from) ? new URL(from).host : from
}

function mib(bytes: number): string {
  return `${inMib(bytes)} MiB`
}

function inMib(bytes: number): string {
  const amount = bytes / 2 ** 20
  return amount.toFixed(amount < 10 ? 1 : 0)
}
