/**
 * The settings of gossipsub. Three of them make it cheap. Messages are not signed by gossipsub, which would verify
 * every copy: the author signs the payload, and the core verifies it once. A message is identified by the hash of
 * its data. And few copies are sent, because anti-entropy delivers what gossip loses.
 */
import { hash } from 'node:crypto'
import type { GossipsubOpts } from '@chainsafe/libp2p-gossipsub'
import { limits } from '../../../protocol/base/limits.ts'
import { type GossipMesh, sparseMesh } from '../../../protocol/membership/gossip-mesh.ts'
import { networkLimits } from '../../base/limits.ts'
import { timing } from './wire/timing.ts'

const idBytes = 16
const idOf = (data: Uint8Array): Uint8Array => hash('sha256', data, 'buffer').subarray(0, idBytes)

export function gossipOptions(topic: string): Partial<GossipsubOpts> {
  return {
    globalSignaturePolicy: 'StrictNoSign',
    msgIdFn: ({ data }) => idOf(data),
    // A copy is recognised by this before anything else is done with it.
    fastMsgIdFn: ({ data }) => hash('sha256', data ?? new Uint8Array(0), 'base64'),
    allowedTopics: [topic],
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    fallbackToFloodsub: false,
    doPX: false,
    tagMeshPeers: false,
    ...meshOptions(sparseMesh),
    Dscore: 3,
    Dout: 1,
    Dlazy: 4,
    // A message that declines further copies costs as much as the copies that it saves.
    idontwantMinDataSize: limits.broadcastBytes,
    heartbeatInterval: timing.gossipHeartbeatMs,
    // Nobody offers a message any more after five heartbeats. By default its id is remembered for two minutes.
    seenTTL: 10 * timing.gossipHeartbeatMs,
    // Members on busy machines answer late, and must not be punished for it.
    gossipsubIWantFollowupMs: 4 * timing.gossipHeartbeatMs,
    // By default, more than ten members that share an IP address would be ignored.
    scoreParams: { IPColocationFactorWeight: 0, decayInterval: 10_000 },
    ...bounds,
  }
}

export function meshOptions({ degree, low, high, floodsOwn }: GossipMesh): Partial<GossipsubOpts> {
  return { D: degree, Dlo: low, Dhi: high, floodPublish: floodsOwn }
}

const bounds: Partial<GossipsubOpts> = {
  // One frame may contain some of the largest broadcasts. Each is limited by the validator.
  maxInboundDataLength: 4 * limits.broadcastBytes,
  maxOutboundBufferSize: networkLimits.sendQueueBytes,
  maxInboundStreams: 4,
  maxOutboundStreams: 4,
  maxTopicBytesPerPeer: 16 * 1024,
  decodeRpcLimits: {
    maxSubscriptions: 16,
    maxMessages: 256,
    maxIhaveMessageIDs: 1024,
    maxIwantMessageIDs: 1024,
    maxIdontwantMessageIDs: 512,
    maxControlMessages: 64,
    maxPeerInfos: 0,
  },
}
