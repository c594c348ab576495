/** What the resolver answers. */
import type { ServiceView } from '../../../../protocol/contract/service.ts'

export interface Resolved {
  readonly completeness: 'complete' | 'stale'
  /** `dht` is a holder that the DHT has named. `cache` is the last answer of one. */
  readonly source: 'replica' | 'dht' | 'cache'
  /** Undefined if there is no such service. */
  readonly service: ServiceView | undefined
}

export type Resolution = Resolved | 'unknown'

/**
 * Marks a sharded service or job whose next client has to be reported to the resolver. With `unknown` the client waits
 * for the instances. With `idle` they are known, but only a use keeps them up to date.
 */
export type Demand = 'unknown' | 'idle'
