/**
 * What can be read of the mesh. To follow it, use `follow()` of the view. A member is in `Changes.members` if it has
 * won or lost its block. All members are in it if the setting has changed, or if the mesh has become ready.
 */
import type { MemberId } from '../base/id.ts'
import type { Hosted } from '../placement/state/mesh.ts'
import type { AllocationBody } from '../records/allocation.ts'
import type { MeshBody } from '../records/mesh.ts'

export interface MeshViews {
  /** Undefined if the mesh has never been switched on. */
  meshSetting(): MeshBody | undefined
  /** The mesh is on and its tunnels have come up, so instances get mesh addresses. */
  isMeshReady(): boolean
  /** The block that the member holds, also while the mesh is off. Undefined if it has lost its claim or is revoked. */
  blockOf(member: MemberId): string | undefined
  /** The member that holds the block, which is like `10.112.7.0/24`. */
  holderOf(block: string): MemberId | undefined
  /**
   * Where the host ports of an allocation are reached: at its mesh address, or else at the address of its node. It is
   * undefined if its node has lost the block. Its `host` and `address` may belong to another node then.
   */
  hostOf(allocation: Hosted): string | undefined
  /** This visits each node that has allocations, and only those allocations that have changed. */
  meshUse(): MeshUse
  /** The members whose tunnels have to come up before the mesh is ready. */
  meshAwaits(): MemberId[]
  /** The allocations that are still to be replaced for their addresses. This visits all allocations. */
  meshOutdated(): AllocationBody[]
  /** How many instances, other than batches, are not healthy yet and still have time. It visits them all too. */
  meshStarting(): number
}

/** How many allocations that have not ended and are not lost have a mesh address, and how many have a plain one. */
export interface MeshUse {
  readonly meshed: number
  readonly plain: number
}

/** The tunnel from one agent to another node. `idle` means that it has not been used lately. */
export interface MeshPath {
  readonly node: MemberId
  readonly kind: 'direct' | 'relayed' | 'none' | 'idle'
  /** The member that relays the packets. */
  readonly via?: MemberId | undefined
  readonly endpoint?: string | undefined
  /** The round-trip time. */
  readonly latencyMs?: number | undefined
  /** Small packets arrive, and those of the full MTU do not. */
  readonly isMtuFaulty?: boolean | undefined
}

/** The answer to `GET /v1/mesh/paths`. */
export interface MeshPaths {
  readonly paths: readonly MeshPath[]
}
