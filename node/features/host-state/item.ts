/** An item is one part of the kernel's state as it should be. Items are data, so another process can keep them. */
import type { EnginePortsItem } from './engine-ports.ts'
import type { FlowsItem } from './flows.ts'
import type { IptablesItem } from './iptables.ts'
import type { NetworkItem } from './network.ts'
import type { TableItem } from './nftables.ts'
import type { SysctlsItem } from './sysctls.ts'

export type Item =
  TableItem | IptablesItem | NetworkItem | SysctlsItem | FlowsItem | EnginePortsItem

export interface Host {
  /** Resolves once the kernel has the item. It is kept that way until it is released, even if this rejects. */
  set(name: string, item: Item): Promise<void>
  /** Leaves the item in the kernel as it is. Resolves when none of its commands runs. Never rejects. */
  release(name: string): Promise<void>
}

/** What may have changed. An nftables table has its family and its name. `poll` is for what sends no events. */
export type Topic =
  `table ${string}` | 'network' | `namespace ${number}` | `repaired ${string}` | 'poll' | 'all'

export interface Pass<T> {
  /** What was last applied. A difference from that is a repair. */
  readonly before: T | undefined
  readonly wanted: T
  /** It is empty if only the item has changed. */
  readonly topics: ReadonlySet<Topic>
  repaired(what: string): void
}

/** Keeps one item. Its passes do not overlap. */
export interface Reconciler<T> {
  follows(topic: Topic, item: T): boolean
  reconcile(pass: Pass<T>): Promise<void>
}

export interface Repair {
  readonly type: 'repair'
  readonly kind: Item['kind'] | 'wireguard' | 'cgroups'
  /** For a person. */
  readonly what: string
}

export type Report = Repair | { readonly type: 'failures'; readonly failures: readonly string[] }
