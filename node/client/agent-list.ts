/** The agents that a client may ask: those that the user has named, and those that the cluster has told it of. */
import type { ApiAccess } from '../api/cluster/access.ts'
import type { OtherAgent } from '../api/cluster/other-agents.ts'
import { readJson } from '../base/json/shapes.ts'
import { type AgentCache, type Learned, learnedAgentsMax, learnedSchema } from './agent-cache.ts'
import { Endpoint } from './endpoint.ts'

const freshMs = 60_000

export interface FailoverOptions {
  /** Further addresses that the user has named. */
  readonly others?: readonly URL[]
  /** The cluster's CA in PEM. With it, the named addresses must prove their membership too. */
  readonly ca?: string | undefined
  /** Whether to ask the cluster for its other agents. */
  readonly learns?: boolean
  readonly cache?: AgentCache | undefined
}

type Get = (path: string) => Promise<unknown>

export class AgentList {
  /** The agent that answered last. */
  current: Endpoint
  /** Resolves when the list is no longer being updated. */
  updated: Promise<void> = Promise.resolve()
  readonly #named: readonly URL[]
  readonly #token: string | undefined
  readonly #options: FailoverOptions
  #learned: Learned | undefined
  #all: readonly Endpoint[]
  #isUpdating = false

  constructor(api: URL, token: string | undefined, options: FailoverOptions) {
    this.#named = [api, ...(options.others ?? [])]
    this.#token = token
    this.#options = options
    this.#learned = options.cache?.read()
    this.#all = this.#endpoints()
    this.current = this.#all[0]!
  }

  get hasOthers(): boolean {
    return this.#all.length > 1
  }

  /** Returns the best agent whose host is not in `tried`. */
  next(tried: ReadonlySet<string>): Endpoint | undefined {
    const silent = this.#silent().map(({ host }) => host)
    const left = this.#all.filter(({ api }) => !tried.has(api.host))
    const likely = left.filter(({ api }) => !silent.includes(api.host))
    return likely.find(({ api }) => api.host === this.current.api.host) ?? likely[0] ?? left[0]
  }

  /** Puts an agent that has timed out last for a while, so that the next commands do not wait for it. */
  avoid({ api: { host } }: Endpoint): void {
    const others = this.#silent().filter((each) => each.host !== host)
    const silent = [{ host, at: Date.now() }, ...others].slice(0, learnedAgentsMax)
    if (this.#learned !== undefined) this.#store({ ...this.#learned, silent })
  }

  #silent(): NonNullable<Learned['silent']> {
    return this.#learned?.silent?.filter(({ at }) => isFresh(at)) ?? []
  }

  /** Updates the list in the background, if it is old or the answer came from another cluster. */
  noteAnswer(from: Endpoint, cluster: string | undefined, get: Get): void {
    if (!this.#options.learns || this.#isUpdating) return
    // A pinned agent with another key is of the same cluster, after a rotation.
    if (this.#learned && this.#learned.cluster !== cluster && !from.isPinned) this.#store(undefined)
    // The local token is valid at one agent only.
    if (cluster === undefined || from.token !== this.#token) return
    if (this.#learned?.cluster === cluster && isFresh(this.#learned.at)) return
    this.#isUpdating = true
    this.updated = this.#update(cluster, get)
  }

  async #update(cluster: string, get: Get): Promise<void> {
    const found = await findAgents(get, this.#token !== undefined).catch(() => undefined)
    // A failure is stored too, so that it does not slow down every command.
    const learned = { agents: [], ...this.#learned, ...found, cluster, at: Date.now() }
    this.#store(readJson(JSON.stringify(learned), learnedSchema))
    this.#isUpdating = false
  }

  #store(learned: Learned | undefined): void {
    this.#learned = learned
    this.#all = this.#endpoints()
    this.#options.cache?.write(learned)
  }

  #endpoints(): Endpoint[] {
    const { ca, agents = [] } = this.#learned ?? {}
    // The learned CA is newer, and came from an agent that the given one vouched for.
    const pinned = this.#options.ca === undefined ? undefined : ca || this.#options.ca
    const named = this.#named.map((api) => new Endpoint(api, this.#token, pinned))
    if (!ca) return named
    const learned = agents
      .flatMap((api) => URL.parse(api) ?? [])
      .filter(({ protocol }) => protocol === 'http:' || protocol === 'https:')
      .filter(({ host }) => !this.#named.some((api) => api.host === host))
    return [...named, ...learned.map((api) => new Endpoint(api, this.#token, ca))]
  }
}

function isFresh(at: number): boolean {
  return Math.abs(Date.now() - at) < freshMs
}

async function findAgents(get: Get, hasToken: boolean): Promise<Pick<Learned, 'ca' | 'agents'>> {
  const { authority, agents, api } = (await get('/v1/cluster/access')) as ApiAccess
  const found = hasToken
    ? agents.map(({ host, port }) => `http://${host.includes(':') ? `[${host}]` : host}:${port}`)
    : []
  // The records of nodes do not have the APIs that listen on loopback.
  if (found.length === 0) {
    const { items } = (await get('/v1/cluster/agents')) as { items: readonly OtherAgent[] }
    found.push(api, ...items.filter((each) => hasToken || !each.needsToken).map((each) => each.api))
  }
  return { ca: authority, agents: found.slice(0, learnedAgentsMax) }
}
