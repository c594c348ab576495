/**
 * Tells when a service has lost its address to an older one. That happens when a partition has healed, on whose two
 * sides new services got the same address.
 */

import type { Notification } from '../../../protocol/contract/effect.ts'
import type { ClusterView } from '../../../protocol/contract/view.ts'
import { Controller } from '../../base/controller/controller.ts'

/** The records of a healed partition arrive in groups. */
export const addressNewsMs = 1000

/** It needs a resync when a job has changed. What is so at its first run is no news. */
export function addressNews(
  view: () => Pick<ClusterView, 'movedAddresses'>,
  notify: (notification: Notification) => void,
): Controller {
  let known: ReadonlySet<string> | undefined
  const reconcile = (): void => {
    const moved = view().movedAddresses()
    for (const each of moved)
      if (known?.has(each.reason) === false) notify({ type: 'address-changed', ...each })
    known = new Set(moved.map(({ reason }) => reason))
  }
  return new Controller({ name: 'address-news', reconcile })
}
