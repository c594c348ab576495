/**
 * Finds where the healthy instances of a service are reached. The DHT says which members provide it, and the
 * replica says where on them. A provider whose records have not arrived in this replica yet is asked itself. When
 * the DHT does not answer in time, the replica alone answers.
 */

import type { MemberId } from '../../../protocol/base/id.ts'
import { isPresent } from '../../../protocol/base/member-state.ts'
import type { EndpointView } from '../../../protocol/contract/service.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { type FindProviders, type KnownProviders, ProviderCache } from './provider-cache.ts'

export interface ServiceSources {
  readonly self: MemberId
  readonly view: () => ClusterView
  /** Asks the DHT. */
  readonly findProviders: FindProviders
  /** Asks another member for the endpoints on itself. Rejects when it does not answer in time. */
  readonly askMember: (
    member: MemberId,
    service: string,
    timeoutMs: number,
  ) => Promise<FoundEndpoint[]>
}

export interface FoundEndpoint extends EndpointView {
  /** The node's name, as the node itself gave it because this replica does not know it yet. */
  readonly nodeName?: string
}

export interface FoundService {
  /** `cache`: what the DHT answered some seconds ago. `replica`: it did not answer in time. */
  readonly source: 'dht' | 'cache' | 'replica'
  readonly endpoints: readonly FoundEndpoint[]
}

/** Half of what a person takes for prompt. */
const askTimeoutMs = 500
/** Providers that one lookup asks at the same time; the others are left out. */
const askedMax = 8

export class ServiceLookup {
  readonly #sources: ServiceSources
  readonly #providers: ProviderCache

  constructor(sources: ServiceSources) {
    this.#sources = sources
    this.#providers = new ProviderCache(sources.findProviders)
  }

  /** Undefined when nobody knows the service. */
  async find(name: string): Promise<FoundService | undefined> {
    const found = await this.#providers.get(name)
    // The replica is read after the DHT has answered, so that an instance that has stopped meanwhile is left out.
    const known = this.#known(name)
    const endpoints = [...known, ...(await this.#askUnknown(name, known, found))]
    if (endpoints.length === 0 && this.#sources.view().service(name) === undefined) return undefined
    if (found.providers.length === 0) return { source: 'replica', endpoints }
    return { source: found.isKept ? 'cache' : 'dht', endpoints }
  }

  /** The endpoints on this node. */
  own(name: string): readonly EndpointView[] {
    return this.#known(name).filter(({ member }) => member === this.#sources.self)
  }

  #known(name: string): readonly EndpointView[] {
    return this.#sources.view().service(name)?.endpoints ?? []
  }

  /** Asks those providers of which the replica knows no endpoint. What leads nowhere is left out. */
  async #askUnknown(
    name: string,
    known: readonly EndpointView[],
    { providers, told }: KnownProviders,
  ): Promise<FoundEndpoint[]> {
    const { self, askMember } = this.#sources
    const answered = new Set([self, ...known.map(({ member }) => member)])
    const unknown = providers.filter((member) => !answered.has(member) && this.#isPresent(member))
    const asked = unknown.slice(0, askedMax)
    for (const member of asked)
      if (!told.has(member))
        told.set(
          member,
          askMember(member, name, askTimeoutMs).catch(() => []),
        )
    return (await Promise.all(asked.map((member) => told.get(member)!))).flat()
  }

  #isPresent(member: MemberId): boolean {
    return isPresent(this.#sources.view().memberState(member))
  }
}
