/**
 * Keeps libp2p's peer store, from which the DHT answers, current and bounded. Nothing in it expires. Once an hour,
 * members get the addresses of their node records, and other peers are removed.
 */
import { setImmediate } from 'node:timers/promises'
import type { MemberId } from '../../../protocol/base/id.ts'
import { Chore } from '../../base/chore.ts'
import type { Node } from './libp2p.ts'
import { dialable } from './wire/address.ts'

const everyMs = 3_600_000

export class PeerAddresses extends Chore {
  readonly #node: Node
  readonly #addressesOf: (member: MemberId) => readonly string[]

  constructor(node: Node, addressesOf: (member: MemberId) => readonly string[]) {
    super(everyMs)
    this.#node = node
    this.#addressesOf = addressesOf
  }

  async look(): Promise<void> {
    // The DHT gives only hints, so a failure can wait for the next round.
    await this.#update().catch(() => undefined)
  }

  async #update(): Promise<void> {
    const { peerStore, peerId } = this.#node
    for (const { id } of await peerStore.all()) {
      if (id.equals(peerId)) continue
      const multiaddrs = dialable(this.#addressesOf(id.toString()), id.toString())
      if (multiaddrs.length > 0 || this.#node.getConnections(id).length > 0)
        await peerStore.patch(id, { multiaddrs })
      else await peerStore.delete(id)
      await setImmediate()
    }
  }
}
