/**
 * Creates the libp2p node: TCP, the protection by the cluster key, noise and yamux, and on top of them identify,
 * gossipsub and the DHT. This file only has the settings, each with its reason.
 */

import { gossipsub } from '@chainsafe/libp2p-gossipsub'
import { identify } from '@libp2p/identify'
import type {
  ConnectionGater,
  MultiaddrConnection,
  PeerId,
  PrivateKey,
  Upgrader,
} from '@libp2p/interface'
import { kadDHT, passthroughMapper } from '@libp2p/kad-dht'
import { noise } from '@libp2p/noise'
import { ping } from '@libp2p/ping'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import type { Multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'
import type { MemberId } from '../../../protocol/base/id.ts'
import { attempt } from '../../base/attempt.ts'
import { networkLimits } from '../../base/limits.ts'
import { timerMaxMs } from '../../base/timer.ts'
import { isOfMesh, readInterfaces } from '../machine/interfaces.ts'
import type { DuplicateAgents } from './duplicate-agents.ts'
import { gossipOptions } from './gossip-options.ts'
import { type OnNewcomer, protector } from './protector.ts'
import { type OnHandshake, watched } from './watched-transport.ts'
import { hostIn } from './wire/address.ts'
import { networkKey, type ProtocolIds } from './wire/cluster.ts'
import type { Counters } from './wire/counters.ts'
import { debugLog } from './wire/debug-log.ts'
import { timing } from './wire/timing.ts'

export interface NodeInit {
  privateKey: PrivateKey
  /** Returns the cluster's keys, first the one in use. */
  keys(): readonly Uint8Array[]
  /** Without it, everybody who has the key is let in. */
  admits?(member: MemberId, connection: MultiaddrConnection): boolean
  /** libp2p does not dial such a member by itself, as the DHT would. */
  isRelayed?(member: MemberId): boolean
  /** While it is true, inbound connections are closed before anything is sent. */
  isRefusing?(): boolean
  protocols: ProtocolIds
  listen: string
  announce: string[]
  counters: Counters
  /** Without it, nobody looks for another agent with this identity. */
  duplicates?: DuplicateAgents
  onHandshake?: OnHandshake
  onNewcomer?: OnNewcomer
}

type Internals = TCPComponents & { readonly upgrader: Upgrader }

export type Node = Awaited<ReturnType<typeof createNode>>

export async function createNode(init: NodeInit) {
  const connectionsOf = (peer: PeerId): number => node.getConnections(peer).length
  const node = await createLibp2p({
    start: false,
    privateKey: init.privateKey,
    addresses: { listen: [init.listen], announce: init.announce, announceFilter: outsideMesh },
    transports: [
      watched(tcp({ backlog: networkLimits.pendingHandshakes }), init.counters, init.onHandshake),
    ],
    connectionProtector: protector(
      () => init.keys().map(networkKey),
      init.duplicates,
      init.onNewcomer,
    ),
    connectionEncrypters: [noise()],
    streamMuxers: [yamux(yamuxOptions)],
    connectionManager: connectionOptions,
    connectionGater: gater(connectionsOf, init),
    // Its pings every 10 s are half of what an idle agent costs. Dead connections are noticed in direct.ts.
    connectionMonitor: { enabled: false },
    // By default an address expires an hour after it was first seen, even while it is in use. See peer-addresses.ts.
    peerStore: { maxAddressAge: Infinity, maxPeerAge: Infinity },
    services: {
      identify: identify({ timeout: timing.proofMs }),
      ping: ping(),
      pubsub: gossipsub(gossipOptions(init.protocols.gossip)),
      dht: kadDHT(dhtOptions(init.protocols.dht)),
      // Transports that are made later need these (relay/).
      internals: (components: Internals) => ({ components }),
    },
    ...debugLog(),
  })
  return node
}

/**
 * Agents never depend on the tunnel, so that they can repair it. Others learn our addresses from the node record, from
 * identify and from the DHT. This filter covers all three.
 */
function outsideMesh(addresses: Multiaddr[]): Multiaddr[] {
  const onMesh = attempt(readInterfaces)?.filter(isOfMesh) ?? []
  return addresses.filter((each) => !onMesh.some(({ address }) => address === hostIn(each)))
}

const connectionOptions = {
  maxConnections: networkLimits.connections,
  maxIncomingPendingConnections: networkLimits.pendingHandshakes,
  inboundConnectionThreshold: networkLimits.handshakesPerSecondAndAddress,
  inboundUpgradeTimeout: timing.handshakeMs,
  inboundStreamProtocolNegotiationTimeout: timing.handshakeMs,
  outboundStreamProtocolNegotiationTimeout: timing.handshakeMs,
  addressDialTimeout: timing.dialAddressMs,
  dialTimeout: timing.dialMs,
  maxParallelDials: networkLimits.parallelDials,
  maxPeerAddrsToDial: 8,
  connectionCloseTimeout: timing.stopMs,
  // The dialler decides who is dialled again, and not the DHT, which would like to keep its nearest peers.
  reconnectRetries: 0,
}

const yamuxOptions = {
  // Only the first ping matters. Without a round-trip time the window would never grow.
  keepAliveInterval: 60_000,
  maxInboundStreams: 256,
  maxOutboundStreams: 256,
  // While a reader pauses, up to a window of data may arrive. If the buffer were smaller, the stream would be reset.
  streamOptions: {
    maxStreamWindowSize: networkLimits.streamBufferBytes / 2,
    maxReadBufferLength: networkLimits.streamBufferBytes,
  },
}

function dhtOptions(protocol: string) {
  return {
    protocol,
    clientMode: false,
    // The default drops private addresses, which are all that most clusters have.
    peerInfoMapper: passthroughMapper,
    // Each announcement and each lookup asks so many members. With the default of 20, all of a small cluster are asked.
    kBucketSize: networkLimits.dhtCopies,
    // Before the first link, an empty answer is better than a long wait.
    allowQueryWithZeroPeers: true,
    // A query for ourselves would only fill the library's routing table. See dht-routing.ts.
    initialQuerySelfInterval: timerMaxMs,
    querySelfInterval: timerMaxMs,
    reprovide: {
      concurrency: networkLimits.dhtProvides,
      interval: timing.dhtCheckMs,
      validity: timing.dhtValidityMs,
      threshold: timing.dhtRenewMs,
    },
  }
}

/**
 * Refuses keys that are not Ed25519, as records could not be verified with them, peers that are no members, and too
 * many connections of one peer. It is asked when noise has proved who the peer is, before any stream can be opened.
 */
function gater(
  connectionsOf: (peer: PeerId) => number,
  { counters, admits, isRefusing, isRelayed }: NodeInit,
): ConnectionGater {
  const refuses = (peer: PeerId, connection: MultiaddrConnection): boolean => {
    if (peer.type !== 'Ed25519' || admits?.(peer.toString(), connection) === false) return true
    const full = connectionsOf(peer) >= networkLimits.connectionsPerMember
    if (full) counters.drop('connection-limit')
    return full
  }
  return {
    denyDialPeer: (peer) => isRelayed?.(peer.toString()) ?? false,
    denyInboundConnection: () => isRefusing?.() ?? false,
    denyInboundEncryptedConnection: refuses,
    denyOutboundEncryptedConnection: refuses,
  }
}
