/** What the agent tells its tunnel, and what the tunnel answers. Both travel as JSON. */
import type { MemberId } from '../../../../protocol/base/id.ts'
import type { MeshPath } from '../../../../protocol/contract/mesh.ts'
import type { TunnelKind } from '../../../../protocol/records/mesh.ts'

/** A change of any of these rebuilds the tunnel. */
export interface Setup {
  readonly self: MemberId
  readonly kind: TunnelKind
  readonly cidr: string
  readonly block: string
  readonly mtu: number
  /** The WireGuard key, in base64. */
  readonly privateKey: string
  /** The credentials for links to relays, in PEM. */
  readonly tls: { readonly key: string; readonly cert: string }
  /** The UDP port of WireGuard. */
  readonly port: number
  /** The TCP port of the packet relay. Probes use the UDP port with this number, inside the tunnel. */
  readonly relayPort: number
  readonly listenHost: string
}

/** How other nodes reach a node. */
export interface Reach {
  /** IP addresses with the port of WireGuard, the best first. */
  readonly endpoints: readonly string[]
  /** It is left out if others can connect to the node. */
  readonly relays?: readonly MemberId[] | undefined
  readonly offersRelay: boolean
}

export interface Peer extends Reach {
  readonly block: string
  readonly key: string
  /** The SHA-256 hash of its TLS certificate. */
  readonly certificate: string
  readonly relayPort: number
  /** Its agent is alive. A path to another peer is only searched for if there is traffic. */
  readonly isPresent: boolean
}

export interface HostPort {
  readonly protocol: 'tcp' | 'udp'
  readonly port: number
}

export interface Ports {
  /** Only members may connect to these. */
  readonly closed: readonly HostPort[]
  /** These are published, but their tasks listen on the mesh address. */
  readonly forwarded: readonly HostPort[]
}

export interface Plan {
  readonly type: 'plan'
  /** It is higher in each plan of an agent. */
  readonly number: number
  readonly setup: Setup
  readonly reach: Reach
  readonly ports: Ports
  /** null removes a peer. */
  readonly peers: { readonly [member: MemberId]: Peer | null }
  /** Peers that it does not name are removed. */
  readonly isWhole: boolean
}

export type ToTunnel = {
  /** Is part of the names of the interface and the nftables table, and differs between nodes. */
  readonly suffix: string
} & (
  | Plan
  | { readonly type: 'remove' }
  | { readonly type: 'paths'; readonly id: number; readonly measures: boolean }
)

export interface TunnelState {
  readonly type: 'state'
  /** The number of the last plan that was applied, or has failed. */
  readonly number: number
  /** The block, once its addresses, routes and peers are set up. */
  readonly serves?: string | undefined
  /** The mesh address and the firewall rules of that plan are in place. */
  readonly isGuarded?: boolean
  /** For a person. */
  readonly trouble?: string | undefined
}

export type FromTunnel =
  | TunnelState
  | { readonly type: 'path-changed'; readonly path: MeshPath }
  | { readonly type: 'paths'; readonly id: number; readonly paths: readonly MeshPath[] }
