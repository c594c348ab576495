/**
 * What a replica knows of the others that it compares itself with: above all when each last held the same as it does.
 */
import type { Config } from '../../base/config.ts'
import type { MemberId, Millis } from '../../base/id.ts'
import type { RecordMap } from '../store/record-map.ts'
import type { DeltaLog } from './delta-log.ts'

export interface Peer {
  /** Its root hash, as it was last heard. */
  root: string
  heardAt: Millis | undefined
  /** Since when its root has been heard to differ from ours. */
  differsSince: Millis | undefined
  /** When its root was last heard to equal ours, and the position of the log at that time. */
  agreedAt: Millis | undefined
  agreedPosition: number
  /** A comparison with it has ended, or it has had our root. */
  isCompared: boolean
  /** No comparison with it is begun before this. */
  quietUntil: Millis
  /** When it last asked us a question. */
  askedAt: Millis | undefined
}

const unheard: Peer = {
  root: '',
  heardAt: undefined,
  differsSince: undefined,
  agreedAt: undefined,
  agreedPosition: 0,
  isCompared: false,
  quietUntil: 0,
  askedAt: undefined,
}

/** A neighbour on the probe rings tells its root every few seconds, so it is heard well within this many intervals. */
const neighbourIntervals = 6

export interface PeerTableInit {
  readonly config: Config
  readonly map: RecordMap
  readonly log: DeltaLog
}

export class PeerTable {
  readonly #init: PeerTableInit
  readonly #peers = new Map<MemberId, Peer>()

  constructor(init: PeerTableInit) {
    this.#init = init
  }

  find(member: MemberId): Peer | undefined {
    return this.#peers.get(member)
  }

  /** Begins with an empty entry for a member of which nothing was heard. */
  get(member: MemberId): Peer {
    let peer = this.#peers.get(member)
    if (peer === undefined) {
      peer = { ...unheard }
      this.#peers.set(member, peer)
    }
    return peer
  }

  forget(member: MemberId): void {
    this.#peers.delete(member)
  }

  /** Whether the peer has our root, as far as was heard. */
  isEqual(member: MemberId): boolean {
    return this.#peers.get(member)?.root === this.#init.map.tree.root()
  }

  /** The peer was heard to have our root. */
  noteEqual(member: MemberId, now: Millis): void {
    const peer = this.get(member)
    peer.agreedAt = now
    peer.agreedPosition = this.#init.log.position
    peer.differsSince = undefined
  }

  /**
   * At that time the peer and we had this root, and our log had this position. The peer may have been heard again
   * since.
   */
  noteEqualAt(
    member: MemberId,
    at: Millis,
    { root, position }: { readonly root: string; readonly position: number },
  ): void {
    const peer = this.#peers.get(member)
    if (peer === undefined || (peer.agreedAt ?? at) > at) return
    peer.agreedAt = at
    peer.agreedPosition = position
    if ((peer.heardAt ?? at) > at) return
    peer.root = root
    peer.heardAt = at
  }

  /** Keys that we learned since the peer last had our root. Undefined if it never had, or if they are too many. */
  learnedSinceEqual(member: MemberId): string[] | undefined {
    const { agreedAt, agreedPosition } = this.get(member)
    return agreedAt === undefined ? undefined : this.#init.log.since(agreedPosition)
  }

  /**
   * For how long one of these neighbours has not been seen with our root: 0 if none was heard lately, and Infinity if
   * one never had it.
   */
  apartMs(neighbours: readonly MemberId[], now: Millis): Millis {
    const heard = neighbours.flatMap((member) => {
      const peer = this.#peers.get(member)
      return peer !== undefined && this.#isHeard(peer, now) ? peer : []
    })
    return heard.reduce((most, { agreedAt }) => Math.max(most, now - (agreedAt ?? -Infinity)), 0)
  }

  #isHeard({ heardAt = -Infinity }: Peer, now: Millis): boolean {
    return heardAt > now - neighbourIntervals * this.#init.config.antiEntropyIntervalMs
  }

  /** Whether the peer has asked lately, so that it is probably in the middle of a comparison that it leads. */
  isAsking(member: MemberId, now: Millis): boolean {
    return this.#isAsking(this.get(member), now)
  }

  countAsking(now: Millis): number {
    let count = 0
    for (const peer of this.#peers.values()) if (this.#isAsking(peer, now)) count += 1
    return count
  }

  #isAsking({ askedAt }: Peer, now: Millis): boolean {
    return askedAt !== undefined && now - askedAt < this.#init.config.antiEntropyTimeoutMs
  }
}
