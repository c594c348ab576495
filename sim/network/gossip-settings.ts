/** The settings of gossipsub in the simulator, and the values that the agent uses. */
import { limits as protocolLimits } from '../../protocol/base/limits.ts'
import type { GossipMesh } from '../../protocol/membership/gossip-mesh.ts'
import { gossipHop, gossipInner } from '../base/measured.ts'
import type { QuantileTable } from '../base/quantile.ts'
import type { MeshKnobs } from './mesh.ts'

export interface GossipKnobs extends MeshKnobs {
  /** One mesh size for all members. Left out, each member has the one that its core asks for. */
  readonly bounds?: GossipMesh
  /** At a heartbeat at least so many peers outside the mesh get an IHAVE, or this percentage of them. */
  readonly dLazy: number
  readonly lazyPercent: number
  readonly heartbeatUs: number
  /** For how many heartbeats a member offers a message to others, and for how many it keeps the message. */
  readonly historyGossip: number
  readonly historyLength: number
  /** A member that has a message of this size or more tells its peers not to send it (IDONTWANT). */
  readonly idontwantBytes: number
  /** On loopback: the time from one member's forwarding of a message until the next member reads it. */
  readonly hop: QuantileTable
  /** The time from reading a message to forwarding it. */
  readonly inner: QuantileTable
}

/** What the agent sets (node/cluster/network/gossip.ts, timing.ts), and gossipsub's own defaults for the rest. */
export const agentGossip: GossipKnobs = {
  dScore: 3,
  dOut: 1,
  dLazy: 4,
  lazyPercent: 25,
  heartbeatUs: 3_000_000,
  historyGossip: 3,
  historyLength: 5,
  idontwantBytes: protocolLimits.broadcastBytes,
  pruneBackoffUs: 60_000_000,
  hop: gossipHop,
  inner: gossipInner,
}
