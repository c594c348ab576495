/** The paths to all peers, with the probes and the relay that they share. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { MeshPath } from '../../../../protocol/contract/mesh.ts'
import { Path, type PathParts } from './path.ts'
import { Peers } from './peers.ts'
import type { Peer, Reach, Setup } from './plan.ts'
import { Probes } from './probes.ts'
import { Relay } from './relay.ts'
import { isConfigured, type PeerStats, removePeer, type WireGuard } from './wireguard.ts'

/** In a larger cluster only the paths to the node's relays are kept ready. Others cost nothing until they are used. */
const watchedMax = 16
/** So many paths are measured for one request. */
const measuredMax = 64

export class Paths {
  readonly #peers: Peers
  readonly #parts: PathParts
  readonly #paths = new Map<MemberId, Path>()
  #reach: Reach = { endpoints: [], offersRelay: false }
  /** Where a node outside of this node's NAT has last seen its WireGuard. */
  #seenAt: string | undefined
  #didDiffer = false

  constructor(setup: Setup, device: WireGuard | undefined) {
    const peers = new Peers(setup.self)
    const probes = new Probes(setup, peers, {
      newsFor: (member) => ({
        sees: this.#paths.get(member)?.directEndpoint,
        isSeenAt: this.#reach.relays && this.#seenAt,
      }),
      onProbe: (member, probe) => {
        if (this.#reach.relays?.includes(member)) this.#seenAt = probe.sees ?? this.#seenAt
        this.#paths.get(member)?.onProbe(probe)
      },
    })
    this.#peers = peers
    this.#parts = { probes, device, relay: device && new Relay(setup, peers) }
  }

  /** Rejects if a port is in use. The next call tries again. */
  async open(reach: Reach): Promise<void> {
    this.#reach = reach
    await this.#parts.probes.open()
    await this.#parts.relay?.setReach(reach)
  }

  /**
   * Undefined removes a peer. With `held`, which is what WireGuard has now, the changes are all peers that there are.
   */
  async change(
    changes: ReadonlyMap<MemberId, Peer | undefined>,
    held?: ReadonlyMap<string, PeerStats>,
  ): Promise<void> {
    const staleKeys = new Set(held?.keys())
    const added: [MemberId, Peer][] = []
    for (const member of new Set([...changes.keys(), ...(held ? this.#paths.keys() : [])])) {
      const before = this.#peers.get(member)
      const peer = changes.get(member)
      const isSame = before !== undefined && peer !== undefined && isSameNode(before, peer)
      if (before !== undefined && !isSame) staleKeys.add(this.#remove(member))
      if (peer === undefined) continue
      this.#peers.set(member, peer)
      this.#paths.get(member)?.update(peer)
      if (!isSame || held !== undefined) added.push([member, peer])
    }
    const { device } = this.#parts
    const settings = added.map(([member, peer]) => {
      const path = this.#paths.get(member) ?? new Path(member, peer, this.#parts)
      this.#paths.set(member, path)
      const isKept = isConfigured(peer, held?.get(peer.key))
      if (isKept) staleKeys.delete(peer.key)
      return device === undefined ? [] : path.begin(isKept ? held?.get(peer.key) : undefined)
    })
    await device?.change([...[...staleKeys].map(removePeer), ...settings])
  }

  /** Must be called once a second. Resolves with the paths that have changed. Rejects if WireGuard needs a repair. */
  async tick(): Promise<MeshPath[]> {
    this.#parts.relay?.tick()
    const { device } = this.#parts
    const stats = await (this.#didDiffer ? device?.stats() : device?.recentStats())
    if (stats !== undefined) this.#compare(stats)
    const now = performance.now()
    const watchesAll = this.#paths.size <= watchedMax
    const changed: MeshPath[] = []
    for (const [member, path] of this.#paths) {
      const isWatched = watchesAll || this.#reach.relays?.includes(member) === true
      path.tick(stats?.get(path.key), isWatched, now)
      const news = path.takeNews(now)
      if (news !== undefined) changed.push(news)
    }
    return changed
  }

  /** Measures those paths first that are not idle. */
  async measure(): Promise<void> {
    const now = performance.now()
    const rank = (path: Path): number => Number(path.show(now).kind === 'idle')
    const present = [...this.#paths].filter(([member]) => this.#peers.get(member)!.isPresent)
    const paths = present.map(([, path]) => path).sort((a, b) => rank(a) - rank(b))
    await Promise.all(paths.slice(0, measuredMax).map((path) => path.measure()))
  }

  async show(): Promise<MeshPath[]> {
    const stats = await this.#parts.device?.stats()
    const now = performance.now()
    return [...this.#paths.values()].map((path) => {
      path.noteEndpoint(stats?.get(path.key)?.endpoint)
      return path.show(now)
    })
  }

  close(): void {
    for (const path of this.#paths.values()) path.close()
    this.#parts.probes.close()
    this.#parts.relay?.close()
  }

  /** A search removes its peer for a moment, so a difference counts when it is seen twice. */
  #compare(stats: ReadonlyMap<string, PeerStats>): void {
    const didDiffer = this.#didDiffer
    this.#didDiffer =
      stats.size !== this.#paths.size ||
      [...this.#paths].some(([id, { key }]) => !isConfigured(this.#peers.get(id)!, stats.get(key)))
    if (didDiffer && this.#didDiffer) throw new Error('the peers of WireGuard were changed')
  }

  /** Returns its key. */
  #remove(member: MemberId): string {
    const { key } = this.#peers.get(member)!
    this.#paths.get(member)?.close()
    this.#paths.delete(member)
    this.#parts.relay?.forget(member)
    this.#peers.delete(member)
    return key
  }
}

function isSameNode(a: Peer, b: Peer): boolean {
  return a.key === b.key && a.block === b.block && a.certificate === b.certificate
}
