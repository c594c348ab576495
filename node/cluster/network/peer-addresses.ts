/**
 * Keeps libp2p's peer store, from which the DHT answers, current and bounded. Nothing in it expires. Once an hour,
 * members get the addresses of their node records, and other peers are removed.
 */
import { setImmediate } from 'node:timers/promises'
import type { MemberId } from '../../../protocol/base/id.ts'
import { Controller } from '../../base/controller/controller.ts'
import type { Node } from './libp2p.ts'
import { dialable } from './wire/address.ts'

const resyncMs = 3_600_000

export function peerAddresses(
  node: Node,
  addressesOf: (member: MemberId) => readonly string[],
): Controller {
  const reconcile = async (): Promise<void> => {
    const { peerStore, peerId } = node
    for (const { id } of await peerStore.all()) {
      if (id.equals(peerId)) continue
      const multiaddrs = dialable(addressesOf(id.toString()), id.toString())
      if (multiaddrs.length > 0 || node.getConnections(id).length > 0)
        await peerStore.patch(id, { multiaddrs })
      else await peerStore.delete(id)
      await setImmediate()
    }
  }
  return new Controller({ name: 'peer-addresses', startDelayMs: resyncMs, resyncMs, reconcile })
}
