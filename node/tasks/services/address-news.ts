/**
 * Tells when a service has lost its address to an older one. That happens when a partition has healed, on whose two
 * sides new services got the same address.
 */

import type { Notification } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import type { MovedAddress } from '../../../protocol/discovery/service-addresses.ts'

/** The records of a healed partition arrive in groups. */
const gatherMs = 1000

export class AddressNews {
  readonly #view: () => Pick<ClusterView, 'movedAddresses'>
  readonly #notify: (notification: Notification) => void
  #known: ReadonlySet<string> | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(
    view: () => Pick<ClusterView, 'movedAddresses'>,
    notify: (notification: Notification) => void,
  ) {
    this.#view = view
    this.#notify = notify
  }

  /** What is so already is no news. */
  start(): void {
    this.#known = new Set(
      this.#view()
        .movedAddresses()
        .map(({ reason }) => reason),
    )
  }

  /** Must be called when a job has changed. */
  follow(): void {
    if (this.#known !== undefined) this.#timer ??= setTimeout(() => this.#look(), gatherMs).unref()
  }

  #look(): void {
    this.#timer = undefined
    const moved: readonly MovedAddress[] = this.#view().movedAddresses()
    const known = this.#known
    this.#known = new Set(moved.map(({ reason }) => reason))
    for (const each of moved)
      if (!known?.has(each.reason)) this.#notify({ type: 'address-changed', ...each })
  }
}
