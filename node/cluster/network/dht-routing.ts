/**
 * Gives the DHT its routing table. Membership knows every node, so a query starts at the nodes that are closest to its
 * key, and asks about `dhtCopies` of them in a cluster of any size. The library's own table holds only the peers that
 * it has met, and a query from there visits a large part of the cluster. It is used until membership knows a node.
 *
 * Nodes that cannot be dialled ask the DHT, but store nothing for others.
 */
import { hash } from 'node:crypto'
import type { PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import type { MemberId } from '../../../protocol/base/id.ts'
import { lowerBound } from '../../../protocol/base/list.ts'
import { attempt } from '../../base/attempt.ts'
import { networkLimits } from '../../base/limits.ts'
import type { Node } from './libp2p.ts'
import { dialable } from './wire/address.ts'

/** Parts of the DHT that are missing in its type. It has no setting for another table. */
interface DhtInternals {
  readonly routingTable: {
    closestPeers(key: Uint8Array, options?: ClosestOptions): PeerId[]
    queueRoutingTableUpdate(peer: PeerId, options?: object): void
  }
  readonly routingTableRefresh: { refreshTable(): void }
}

interface ClosestOptions {
  readonly count?: number
  readonly exclude?: readonly PeerId[]
}

interface Entry {
  readonly member: MemberId
  readonly peer: PeerId
  /** The first 32 bits of its Kademlia ID. More would only order two nodes that are almost equally close. */
  readonly place: number
  /** The addresses that the peer store has been given. */
  stored: string
}

export class DhtRouting {
  readonly #addressesOf: (member: MemberId) => readonly string[]
  readonly #isRelayed: (member: MemberId) => boolean
  readonly #entries = new Map<MemberId, Entry>()

  constructor(
    addressesOf: (member: MemberId) => readonly string[],
    isRelayed: (member: MemberId) => boolean = () => false,
  ) {
    this.#addressesOf = addressesOf
    this.#isRelayed = isRelayed
  }

  /** Notes that another member has come or gone. */
  note(member: MemberId, isPresent: boolean): void {
    if (!isPresent) return void this.#entries.delete(member)
    const peer = this.#entries.has(member) ? undefined : peerOf(member)
    if (peer === undefined) return
    const place = placeOf(hash('sha256', peer.toMultihash().bytes, 'buffer'))
    this.#entries.set(member, { member, peer, place, stored: '' })
  }

  /** Must be called before the node starts. */
  install(node: Node): void {
    const { routingTable, routingTableRefresh } = node.services.dht as unknown as DhtInternals
    const ofLibrary = routingTable.closestPeers.bind(routingTable)
    routingTable.closestPeers = (key, options) => {
      if (this.#entries.size === 0) return ofLibrary(key, options)
      const closest = this.#closest(placeOf(key), options)
      for (const entry of closest) this.#storeAddresses(entry, node)
      return closest.map(({ peer }) => peer)
    }
    // It would dial and ping each peer that an answer names.
    const update = routingTable.queueRoutingTableUpdate.bind(routingTable)
    routingTable.queueRoutingTableUpdate = (peer, options) => {
      if (this.#entries.size === 0) update(peer, options)
    }
    // Its random queries would only find nodes that are known already.
    routingTableRefresh.refreshTable = () => undefined
  }

  #closest(place: number, options: ClosestOptions = {}): Entry[] {
    const { count = networkLimits.dhtCopies, exclude = [] } = options
    const distanceOf = (entry: Entry): number => (entry.place ^ place) >>> 0
    const closest: Entry[] = []
    for (const entry of this.#entries.values()) {
      const distance = distanceOf(entry)
      if (closest.length === count && distance >= distanceOf(closest.at(-1)!)) continue
      if (exclude.some((peer) => peer.equals(entry.peer)) || this.#isRelayed(entry.member)) continue
      const at = lowerBound(closest, (each) => distanceOf(each) <= distance)
      closest.splice(at, 0, entry)
      if (closest.length > count) closest.pop()
    }
    return closest
  }

  /** The DHT reads the addresses of the peer next. That read waits for the lock that this write takes. */
  #storeAddresses(entry: Entry, { peerStore }: Node): void {
    const addresses = this.#addressesOf(entry.member)
    if (addresses.join() === entry.stored) return
    entry.stored = addresses.join()
    peerStore.merge(entry.peer, { multiaddrs: dialable(addresses, entry.member) }).catch(() => {
      entry.stored = ''
    })
  }
}

function placeOf(key: Uint8Array): number {
  return new DataView(key.buffer, key.byteOffset).getUint32(0)
}

/** The id comes from another member, and may be nonsense. */
function peerOf(member: MemberId): PeerId | undefined {
  return attempt(() => peerIdFromString(member))
}
