/**
 * What the agent needs of a network. Member ids are libp2p PeerIds in text form. Messages may be lost, and the
 * protocol repairs that.
 */

import type { Duplex } from 'node:stream'
import type { MultiaddrConnection, PrivateKey, Stream } from '@libp2p/interface'
import type { MemberId } from '../../../protocol/base/id.ts'
import type { GossipMesh } from '../../../protocol/membership/gossip-mesh.ts'
import type { Condition } from '../../../protocol/records/condition.ts'
import type { NodeBody } from '../../../protocol/records/node.ts'
import type { ControllerSet } from '../../base/controller/controller-set.ts'
import type { NetworkCounters } from './wire/counters.ts'

export interface NetworkInit {
  /** An Ed25519 key: the key object of libp2p, or its protobuf encoding. */
  privateKey: PrivateKey | Uint8Array
  /** 32 bytes that only members know. */
  clusterKey: Uint8Array
  /** Members may prove instead that they know one of these, while the key is replaced. */
  otherKeys?: readonly Uint8Array[]
  /** The cluster's short name, which is part of the protocol ids. */
  cluster: string
  cell: 'main'
  controllers: ControllerSet
  /** Port 0 stands for any free one. */
  listen: { host: string; port: number }
  /** Multiaddrs that other members are told instead of those that the agent listens on. */
  announce?: string[]
  /** The operator has named these addresses and searches with `--join`. */
  join: string[]
  /** Turns one of `join` into multiaddrs. By default it has to be an address, and only the DNS is asked. */
  find?: (address: string) => Promise<string[]>
  /** Multiaddrs at which other members were when the agent last ran. */
  remembered?: string[]
  /** Multiaddrs at which this agent itself was then. */
  former?: string[]
  /** With `off` it relays for nobody. With `always` it uses relays without testing whether it can be dialled. */
  relay?: 'auto' | 'off' | 'always'
  /** Present if this node could not be dialled when it joined or last ran. These were its relays. */
  relays?: readonly MemberId[] | undefined
  handlers: NetworkHandlers
}

/** What this node's record says about relays. */
export type RelayState = Pick<NodeBody, 'relays' | 'offersRelay'>

/** How this agent reaches a member's agent now. */
export interface Path {
  /** `none` if there is no link. In a large cluster that is usual, so use `measurePath` to judge. */
  readonly kind: 'direct' | 'relayed' | 'none'
  /** The member that relays. */
  readonly via?: MemberId
  /** The round-trip time when it was last measured on this connection. */
  readonly latencyMs?: number
  /** The IP address at the other end of a direct connection. For a member behind a NAT it is the router's. */
  readonly observedHost?: string
}

export interface KnownNode {
  readonly id: MemberId
  /** It is neither down nor has it left. */
  readonly isAlive: boolean
  readonly body: Pick<
    NodeBody,
    'name' | 'host' | 'labels' | 'relays' | 'offersRelay' | 'dialsRelays'
  >
}

export interface Network {
  readonly self: MemberId
  /** Multiaddrs that others can dial, without the peer id. */
  addresses(): string[]
  /** Starts to listen, and then tries the join addresses until somebody is linked. */
  start(): Promise<void>
  stop(): Promise<void>
  /**
   * Sends without an answer or an error. If there is no link, it opens one, and queues a limited number of
   * messages.
   */
  send(to: MemberId, bytes: Uint8Array): void
  /** Sends to all members by gossip. */
  publish(bytes: Uint8Array): void
  /** From now on, keeps links to these members, and dials again when one closes. Gossip uses some of them. */
  keepLinks(members: readonly MemberId[], mesh?: GossipMesh): void
  /** Another member has become present, or is no longer. The DHT routes by that. */
  noteMember(member: MemberId, isPresent: boolean): void
  isLinked(member: MemberId): boolean
  pathTo(member: MemberId): Path
  /** Connects to the member if there is no link, and measures the latency. Never rejects. */
  measurePath(member: MemberId, signal?: AbortSignal): Promise<Path>
  relayState(): RelayState
  /** This machine has another address, so it may be dialable now, or no longer. */
  noteOwnAddressChanged(): void
  /** New connections use these keys of the cluster, and prove the first. Links stay as they are. */
  setKeys(keys: readonly Uint8Array[]): void
  /** The member has sent so many bytes that are no message. After too many of those it is refused for a while. */
  penalize(member: MemberId, bytes: number): void
  /** Closes all connections to the member. */
  cut(member: MemberId): void
  /** Returns multiaddrs at which agents have turned this one away since the last call. */
  takeRejections(): string[]
  /** Resolves when somebody is linked, or nobody has answered. A reachable duplicate has been reported by then. */
  joinAttempted(): Promise<void>
  /** The members behind the join addresses, if all have answered while the node was joining. */
  joinTargets(): readonly MemberId[] | undefined
  /** Reports the addresses that a lone agent cannot join, and the agents that it refuses. */
  conditions(): readonly Condition[]
  /** Whether a process holds the member's port. Never rejects. */
  knock(member: MemberId): Promise<boolean>
  /** Closes new inbound connections for so long, so that knocks get no answer. Links stay. 0 ends it. */
  refuseConnections(forMs: number): void
  /** Announces this node in the DHT as a holder of the shard, until `withdraw`. Each call announces it again. */
  provide(name: string): void
  withdraw(name: string): void
  /** Providers by the DHT, which may be out of date. Ends when the signal aborts or the DHT has no more. */
  findProviders(name: string, signal: AbortSignal): AsyncIterable<MemberId>
  /** Opens a byte stream, which the member's `onStream` gets. Rejects if the member cannot be reached. */
  openStream(to: MemberId, signal?: AbortSignal): Promise<Duplex>
  /** The same for the member's `onNewcomer`, where its port cannot be dialled. */
  openKeyStream(to: MemberId): Promise<Duplex>
  counters(): NetworkCounters
}

export interface NetworkHandlers {
  /** The sender is an authenticated member. There are at most `limits.messageBytes`. */
  onMessage(from: MemberId, bytes: Uint8Array): void
  onGossip(bytes: Uint8Array): void
  /** The first connection to the member has opened. */
  onLinkOpened(member: MemberId): void
  /** The last connection to the member has closed. */
  onLinkClosed(member: MemberId): void
  onStream(from: MemberId, stream: Duplex): void
  /** Another agent has our identity. This is called again and again while both run. */
  onDuplicate?(duplicate: DuplicateAgent): void
  /** Answers a machine that asks for the cluster's key. Resolves with the reason if it was refused. */
  onNewcomer?(
    connection: MultiaddrConnection | Stream,
    signal?: AbortSignal,
  ): Promise<string | undefined>
  /** Returns why a machine that has the cluster's key must not be linked, or undefined if it may. */
  refusalOf?(member: MemberId): string | undefined
  /** Something that the operator should know. */
  onReport?(level: 'info' | 'warn', text: string): void
  /** The multiaddrs of a member, or none if they are unknown. */
  addressesOf(member: MemberId): readonly string[]
  /** Undefined if the member has no record, or was revoked. Without it, no relays are used. */
  nodeOf?(member: MemberId): KnownNode | undefined
  /** All nodes of which `nodeOf` knows, this one too. */
  nodes?(): readonly KnownNode[]
  /** Whether this node is joining (placement/state/joining.ts). */
  isJoining?(): boolean
  /** `Network.joinTargets` has a result. */
  onJoinTargets?(): void
  /** The multiaddrs of the members that were stopped cleanly. Nobody is expected to answer there. */
  stoppedAddresses?(): readonly string[]
}

/** Another running agent with our identity. */
export interface DuplicateAgent {
  /** HOST:PORT, or only the host if the port is not known. */
  readonly address: string
  /** It has run longer, so it goes on, and this agent must end. */
  readonly isSenior: boolean
}
