/** The records of the mesh: the cluster's setting, what each node reports, and its claim of a block of addresses. */
import type { Stamp } from '../base/id.ts'
import {
  boolean,
  integer,
  list,
  literal,
  natural,
  object,
  optional,
  type Schema,
  text,
} from '../base/schema.ts'

export const tunnelKinds = ['wireguard', 'none'] as const
export type TunnelKind = (typeof tunnelKinds)[number]

/** The cluster's setting. Its record stays when the mesh is switched off. */
export interface MeshBody {
  readonly isOn: boolean
  /** Each node claims a /24 block of this range. */
  readonly cidr: string
  readonly mtu: number
  /** With `none` the nodes reach each other's blocks by plain routes. */
  readonly tunnel: TunnelKind
  /** When the mesh was last switched on. */
  readonly since: Stamp
  /** Nodes that cannot run the mesh do not hold up its start. */
  readonly isForced?: boolean | undefined
}

export const meshDefaults = { cidr: '10.112.0.0/12', mtu: 1280, tunnel: 'wireguard' } as const

/** What an agent reports about its part of the mesh. Older agents report nothing. */
export interface NodeMesh {
  /** Its WireGuard public key. */
  readonly key?: string | undefined
  /** Where its tunnel may be reached, as HOST:PORT, the best first. */
  readonly endpoints?: readonly string[] | undefined
  /** The TCP port at which it relays the encrypted packets of others. */
  readonly relayPort?: number | undefined
  /** The hash of the TLS certificate that it shows on links to relays. */
  readonly certificate?: string | undefined
  /** The codes of what the machine lacks. Read them with `lacksFor`. */
  readonly lacks?: readonly string[] | undefined
  /** The block for which its routes and its tunnel are set up now. */
  readonly serves?: string | undefined
  readonly enforcesPolicy?: boolean | undefined
  /** It can give instances their own addresses. */
  readonly hasAddresses?: boolean | undefined
}

/** Of several claims of a block the highest generation wins, then the oldest, then that of the lowest member id. */
export interface BlockClaim {
  /** Such as `10.112.7.0/24`. */
  readonly cidr: string
  readonly claimedAt: Stamp
  /** It is 0 for the first holder of a block, and one more each time that a released block is taken over. */
  readonly generation: number
}

/** What an allocation has on the mesh. */
export interface MeshAddresses {
  /** The mesh address of its node. */
  readonly host: string
  /** Its own address, if it has one. */
  readonly address?: string | undefined
}

const open = { keepUnknown: true }

export const meshAddressSchema = text({ min: 7, max: 15, pattern: /^\d{1,3}(\.\d{1,3}){3}$/ })
export const mtuSchema = integer(576, 9000)

export const meshSchema: Schema<MeshBody> = object(
  {
    isOn: boolean(),
    cidr: text({ max: 18 }),
    mtu: mtuSchema,
    tunnel: literal(...tunnelKinds),
    since: natural,
    isForced: optional(boolean()),
  },
  open,
)

/** The tunnels are up for the setting with this `since`. */
export const meshReadySchema = object({ since: natural }, open)

export const nodeMeshSchema: Schema<NodeMesh> = object(
  {
    key: optional(text({ max: 64 })),
    endpoints: optional(list(text({ max: 256 }), 16)),
    relayPort: optional(integer(1, 65_535)),
    certificate: optional(text({ max: 64 })),
    lacks: optional(list(text({ max: 64 }), 16)),
    serves: optional(text({ max: 18 })),
    enforcesPolicy: optional(boolean()),
    hasAddresses: optional(boolean()),
  },
  open,
)

export const blockClaimSchema: Schema<BlockClaim> = object(
  {
    cidr: text({ max: 18, pattern: /^(\d{1,3}\.){3}0\/24$/ }),
    claimedAt: natural,
    generation: natural,
  },
  open,
)

const onlyForWireGuard: readonly string[] = ['wg', 'wireguard']

/** Returns the codes of what a node lacks for this kind of tunnel. An older agent lacks `upgrade`. */
export function lacksFor(mesh: NodeMesh | undefined, tunnel: TunnelKind): readonly string[] {
  if (mesh === undefined) return ['upgrade']
  const { lacks = [] } = mesh
  return tunnel === 'wireguard' ? lacks : lacks.filter((code) => !onlyForWireGuard.includes(code))
}

const lackWords: { readonly [code: string]: string } = {
  upgrade: 'a newer version of Starling',
  root: 'root privileges',
  ip: 'the ip program (iproute2)',
  nft: 'the nft program (nftables)',
  wg: 'the wg program (wireguard-tools)',
  wireguard: 'WireGuard in the kernel or wireguard-go',
}

export function describeLacks(codes: readonly string[]): string {
  return codes.map((code) => (Object.hasOwn(lackWords, code) ? lackWords[code] : code)).join(', ')
}
