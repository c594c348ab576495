/**
 * The mesh as the records describe it: the setting, and which member holds which block. A changed claim costs as much
 * as its block has claims.
 *
 * Invariant: the holders depend only on the records, and not on their order or on the time.
 */
import type { BigMap, BigMaps } from '../../base/big-map.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { remembered } from '../../base/remembered.ts'
import type { AllocationBody } from '../../records/allocation.ts'
import type { RecordKind } from '../../records/kind.ts'
import { kinds } from '../../records/kinds.ts'
import type { BlockClaim, MeshBody } from '../../records/mesh.ts'
import { contains, type Ipv4Range, nodeAddressIn, parseRange } from '../../records/mesh-range.ts'
import type { NodeBody } from '../../records/node.ts'
import { type Revoked, wholeCluster } from '../../records/trust.ts'
import type { PlacementContext } from './context.ts'

export interface Claimant extends BlockClaim {
  readonly member: MemberId
}

/** An allocation and its member. */
export interface Hosted {
  readonly member: MemberId
  readonly body: Pick<AllocationBody, 'host'>
}

type Records = Pick<PlacementContext, 'read' | 'versions'>

interface Nodes {
  node(member: MemberId): NodeBody | undefined
  nodeIds(): readonly MemberId[]
}

export const meshKey = kinds.mesh.key(wholeCluster)
export const meshReadyKey = kinds.meshReady.key(wholeCluster)
export const rotationKey = kinds.rotation.key(wholeCluster)

const nobody: readonly MemberId[] = []
const noneRevoked: ReadonlySet<MemberId> = new Set()

export class MeshRecords {
  /** Undefined if the mesh has never been switched on. */
  setting: MeshBody | undefined
  /** The mesh is on and its tunnels have come up, so instances get mesh addresses. */
  isReady = false
  readonly #records: Records
  readonly #nodes: Nodes
  readonly #maps: BigMaps
  /** By block, with the winner first. Most clusters have no claims. */
  #claims: BigMap<readonly Claimant[]> | undefined
  #revoked = noneRevoked

  static has(kind: RecordKind): boolean {
    return kind === kinds.mesh || kind === kinds.meshReady || kind === kinds.rotation
  }

  constructor(records: Records, nodes: Nodes, maps: BigMaps) {
    this.#records = records
    this.#nodes = nodes
    this.#maps = maps
  }

  adopt(other: MeshRecords): void {
    this.setting = other.setting
    this.isReady = other.isReady
    this.#claims = other.#claims && this.#maps.copy(other.#claims)
    this.#revoked = other.#revoked
  }

  /** Reads the records about the whole cluster again. Returns the members that the change concerns. */
  refresh(): readonly MemberId[] {
    const { read, versions } = this.#records
    const before = { setting: this.setting, isReady: this.isReady, revoked: this.#revoked }
    this.setting = kinds.mesh.read(read(meshKey)?.body ?? null)
    // A member with old news may have written about an earlier start since.
    const starts = [...(versions?.(meshReadyKey) ?? [])].map(({ body }) =>
      kinds.meshReady.read(body),
    )
    const { isOn = false, since } = this.setting ?? {}
    this.isReady = isOn && starts.some((start) => start?.since === since)
    const rotation = kinds.rotation.read(read(rotationKey)?.body ?? null)
    this.#revoked = rotation === undefined ? noneRevoked : membersOf(rotation.revoked)
    if (before.setting !== this.setting || before.isReady !== this.isReady)
      return this.#nodes.nodeIds()
    if (this.setting === undefined) return nobody
    const hasChanged = (member: MemberId) => before.revoked.has(member) !== this.isRevoked(member)
    return [...before.revoked, ...this.#revoked].filter(hasChanged)
  }

  /** The record of a node has changed. Returns the members that may have won or lost a block by that. */
  noteClaim(
    member: MemberId,
    before: BlockClaim | undefined,
    claim: BlockClaim | undefined,
  ): readonly MemberId[] {
    if (isSameClaim(before, claim)) return nobody
    this.#claims ??= this.#maps.create('blocks')
    const concerned: MemberId[] = []
    for (const block of new Set([before?.cidr ?? [], claim?.cidr ?? []].flat())) {
      const earlier = this.#claims.get(block) ?? []
      const claims = earlier.filter((each) => each.member !== member)
      if (claim?.cidr === block) claims.push({ ...claim, member })
      if (claims.length > 0) this.#claims.set(block, claims.sort(compareClaims))
      else this.#claims.delete(block)
      for (const [winner] of [earlier, claims]) if (winner) concerned.push(winner.member)
    }
    return concerned
  }

  /** A member that has just joined hears of claims before it has the setting. Until then it takes the mesh as on. */
  get isOn(): boolean {
    return this.setting?.isOn ?? (this.#claims?.size ?? 0) > 0
  }

  /** Undefined without a valid setting. */
  get range(): Ipv4Range | undefined {
    return this.setting && rangeOf(this.setting)
  }

  /** The claim that wins the block. Its member may be revoked or gone. */
  winnerOf(block: string): Claimant | undefined {
    return this.#claims?.get(block)?.[0]
  }

  isRevoked(member: MemberId): boolean {
    return this.#revoked.has(member)
  }

  /** The block that the member holds, also while the mesh is off. A revoked member holds none. */
  blockOf(member: MemberId): string | undefined {
    const { range } = this
    const claim = range && this.#nodes.node(member)?.block
    if (range === undefined || claim === undefined || this.isRevoked(member)) return undefined
    const block = rangeOf(claim)
    if (block === undefined || !contains(range, block)) return undefined
    return this.winnerOf(claim.cidr)?.member === member ? claim.cidr : undefined
  }

  /** The block of the member, if its routes and its tunnel are set up for that block. */
  servedBlockOf(member: MemberId): string | undefined {
    const serves = this.#nodes.node(member)?.mesh?.serves
    return serves !== undefined && serves === this.blockOf(member) ? serves : undefined
  }

  /** Whether the allocation has mesh addresses from a block that its member does not hold any more. */
  hasLostBlock({ member, body }: Hosted): boolean {
    if (body.host === undefined) return false
    const block = this.blockOf(member)
    return block === undefined || nodeAddressIn(block) !== body.host
  }

  /** Where the host ports of the allocation are reached. Undefined if nobody must connect to it. */
  hostOf(hosted: Hosted): string | undefined {
    if (this.hasLostBlock(hosted)) return undefined
    return hosted.body.host ?? this.#nodes.node(hosted.member)?.host
  }
}

function isSameClaim(a: BlockClaim | undefined, b: BlockClaim | undefined): boolean {
  return a?.cidr === b?.cidr && a?.claimedAt === b?.claimedAt && a?.generation === b?.generation
}

function compareClaims(a: Claimant, b: Claimant): number {
  return b.generation - a.generation || a.claimedAt - b.claimedAt || compareText(a.member, b.member)
}

const rangeOf = remembered(({ cidr }: { readonly cidr: string }) => parseRange(cidr))

const membersOf = remembered(
  (revoked: readonly Revoked[]): ReadonlySet<MemberId> =>
    new Set(revoked.map(({ member }) => member)),
)
