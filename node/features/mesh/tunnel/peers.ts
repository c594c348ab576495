/** The other nodes of the mesh, by what packets and connections tell of their sender. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import { nodeAddressIn, parseAddress } from '../../../../protocol/records/mesh-range.ts'
import type { Peer } from './plan.ts'

/** Returns the mesh address of the block's node, as a number. */
export function numberOf(block: string): number {
  return parseAddress(nodeAddressIn(block))!
}

export class Peers {
  readonly self: MemberId
  readonly #peers = new Map<MemberId, Peer>()
  readonly #byAddress = new Map<number, MemberId>()
  readonly #byCertificate = new Map<string, MemberId>()

  constructor(self: MemberId) {
    this.self = self
  }

  get(member: MemberId): Peer | undefined {
    return this.#peers.get(member)
  }

  withAddress(address: number): MemberId | undefined {
    return this.#byAddress.get(address)
  }

  withCertificate(hash: string): MemberId | undefined {
    return this.#byCertificate.get(hash)
  }

  set(member: MemberId, peer: Peer): void {
    this.delete(member)
    this.#peers.set(member, peer)
    this.#byAddress.set(numberOf(peer.block), member)
    this.#byCertificate.set(peer.certificate, member)
  }

  /** Its block may have passed to another member already. */
  delete(member: MemberId): void {
    const peer = this.#peers.get(member)
    if (peer === undefined) return
    this.#peers.delete(member)
    const address = numberOf(peer.block)
    if (this.#byAddress.get(address) === member) this.#byAddress.delete(address)
    if (this.#byCertificate.get(peer.certificate) === member)
      this.#byCertificate.delete(peer.certificate)
  }
}
