/**
 * Which members provide a service, by the DHT. A lookup asks several members one after the other, and clients ask for
 * the same name often, so each answer is kept for a moment.
 */

import { FifoMap } from 'toad-cache'
import type { MemberId } from '../../../protocol/base/id.ts'
import { within } from '../../base/within.ts'
import type { FoundEndpoint } from './lookup.ts'

export type FindProviders = (service: string, timeoutMs: number) => Promise<MemberId[]>

export interface KnownProviders {
  readonly providers: readonly MemberId[]
  /** The DHT has answered an earlier lookup. */
  readonly isKept: boolean
  /** What some of them have said themselves. A record in the DHT outlives the instances, so many say nothing. */
  readonly told: Map<MemberId, Promise<FoundEndpoint[]>>
}

interface Entry extends Pick<KnownProviders, 'told'> {
  readonly providers: Promise<MemberId[]>
}

const lookupTimeoutMs = 250
/** About as long as clients cache an address themselves. */
const keptMs = 3000
/** 1,024 names × 1 KiB. The oldest is forgotten. */
const namesMax = 1024

export class ProviderCache {
  readonly #find: FindProviders
  readonly #entries = new FifoMap<Entry>(namesMax, keptMs)

  constructor(find: FindProviders) {
    this.#find = find
  }

  /** Never rejects. Resolves with an empty list when the DHT does not answer in time. */
  async get(service: string): Promise<KnownProviders> {
    const known = this.#entries.get(service)
    if (known !== undefined)
      return { providers: await known.providers, isKept: true, told: known.told }
    const providers = this.#lookUp(service)
    const told = new Map()
    this.#entries.set(service, { providers, told })
    return { providers: await providers, isKept: false, told }
  }

  async #lookUp(service: string): Promise<MemberId[]> {
    const found = this.#find(service, lookupTimeoutMs).catch(() => [])
    return await within(found, 2 * lookupTimeoutMs, () => [])
  }
}
