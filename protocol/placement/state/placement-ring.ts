/**
 * The placement ring: consistent hashing of members and keys onto 2^32 points (Karger et al., STOC 1997). The first
 * member clockwise from the hash of a job is its steward. The members after the hash of a slot are its candidates. When
 * a member comes or goes, only the keys on its own arcs change hands.
 *
 * A machine with 8 cores and 32 GiB has 16 points. Others have more or fewer, always a power of two. The number does
 * not depend on the other machines. If it were relative to the median machine, one new machine could change everybody's
 * points.
 *
 * A ring is immutable. Several changes together make one new ring, by merging sorted arrays, which takes some
 * milliseconds at 10,000 members. An index over the first bits of the hashes makes a look-up O(1).
 */
import { hashText } from '../../base/hash.ts'
import { compareText, type MemberId } from '../../base/id.ts'
import { clamp, log2Ceil } from '../../base/integer.ts'
import { invariant } from '../../base/invariant.ts'
import { lowerBound } from '../../base/list.ts'
import type { Resources } from '../../records/job/resources.ts'

/** The points of a machine of the middle class, and of one that is not known yet. */
const pointsOfMiddle = 16
const pointsMin = 4
const pointsMax = 128
const middle = { cpu: 8000, memory: 32_768 }

/** The number of points is a power of two, so small differences between machines change nothing. */
export function pointsOf(capacity: Resources | undefined): number {
  if (capacity === undefined) return pointsOfMiddle
  const share = Math.min(
    Math.floor((capacity.cpu * pointsOfMiddle) / middle.cpu),
    Math.floor((capacity.memory * pointsOfMiddle) / middle.memory),
  )
  return 2 ** (31 - Math.clz32(clamp(share, pointsMin, pointsMax)))
}

/** The first points of a member stay the same when it gets more. */
function pointAt(seed: number, i: number): number {
  return hashText(String(i), seed)
}

export function keyOfJob(job: string): number {
  return hashText(job)
}

export function keyOfSlot(job: string, slot: number): number {
  return hashText(`${job}/${slot}`)
}

/** How far clockwise the first point of the member is. This gives the ring order of a few members without a ring. */
export function clockwiseDistance(key: number, member: MemberId, points: number): number {
  const seed = hashText(member)
  let nearest = 0xffffffff
  for (let i = 0; i < points; i++) nearest = Math.min(nearest, (pointAt(seed, i) - key) >>> 0)
  return nearest
}

/** One of the points of a member. */
export interface Point {
  readonly hash: number
  readonly member: MemberId
}

/** Returns the first points of a member, in no particular order. */
export function pointsAt(member: MemberId, count: number): Point[] {
  const seed = hashText(member)
  return Array.from({ length: count }, (_, i) => ({ hash: pointAt(seed, i), member }))
}

/** The keys after `after`, up to and including `upTo`, clockwise. If the two are equal, it is the whole ring. */
export interface Arc {
  readonly after: number
  readonly upTo: number
}

/** Other members may make the same changes in another order. */
const patchesRemembered = 3

/** A packed point is hash × 2^20 + the index of its member. So numbers sort by hash and member. */
const ownersMax = 2 ** 20

interface Points {
  readonly hashes: Uint32Array
  /** The index of the member of each point. */
  readonly owners: Uint32Array
}

/** Tells which members a walk has met already, without a set: those whose entry in `metIn` is `visit`. */
export interface Visit {
  /** By the index of the member. */
  readonly metIn: Uint8Array
  readonly visit: number
}

export class PlacementRing {
  static readonly empty = new PlacementRing([], {
    hashes: new Uint32Array(),
    owners: new Uint32Array(),
  })
  /** Sorted by id. */
  readonly members: readonly MemberId[]
  /** For each point, clockwise, the index of its member. */
  readonly owners: Uint32Array
  /** The hash of each point, in order. */
  readonly hashes: Uint32Array
  /** By the first bits of a hash, the position of the first point that is not before it. */
  readonly #prefix: Uint32Array
  readonly #prefixShift: number
  /** Created by the first visit, and used by all later ones. */
  #metIn: Uint8Array | undefined
  #visits = 0
  /**
   * The latest rings that were made from this one. In a simulator, members that see the same change share the new ring.
   */
  #patches: readonly { readonly name: string; readonly ring: PlacementRing }[] = []

  private constructor(members: readonly MemberId[], { hashes, owners }: Points) {
    invariant(members.length <= ownersMax, 'the placement ring has more members than it can number')
    this.members = members
    this.hashes = hashes
    this.owners = owners
    // About sixteen points for each prefix. They share a cache line, and the index is small enough for the cache.
    const bits = clamp(log2Ceil(hashes.length) - 4, 1, 20)
    this.#prefixShift = 32 - bits
    this.#prefix = prefixIndex(hashes, bits)
  }

  /** Returns the ring with another number of points for some members. 0 removes a member. */
  patched(changes: ReadonlyMap<MemberId, number>): PlacementRing {
    const name = [...changes].map(([member, points]) => `${member}:${points}`).join(' ')
    const known = this.#patches.find((patch) => patch.name === name)
    if (known !== undefined) return known.ring
    const added = [...changes.keys()]
      .filter((member) => (changes.get(member) ?? 0) > 0)
      .sort(compareText)
    const { members, renamed, indices } = renumber(this.members, added, changes)
    const points = added.flatMap((member, i) =>
      packedPoints(member, changes.get(member) ?? 0, indices[i] ?? 0),
    )
    const fresh = Float64Array.from(points).sort()
    const ring = new PlacementRing(members, this.#merged(renamed, fresh))
    this.#patches = [{ name, ring }, ...this.#patches.slice(0, patchesRemembered - 1)]
    return ring
  }

  /** Returns the first member clockwise from the key. */
  head(key: number): MemberId | undefined {
    return this.members[this.owners[this.positionOf(key)] ?? -1]
  }

  /** Returns each member once, clockwise from the key. */
  *walk(key: number): Generator<MemberId, void, void> {
    const owners = this.owners
    const start = this.positionOf(key)
    const met = new Set<number>()
    for (let step = 0; met.size < this.members.length; step++) {
      const owner = owners[(start + step) % owners.length]!
      if (met.has(owner)) continue
      met.add(owner)
      yield this.members[owner]!
    }
  }

  /** Begins a walk over `owners`, for a loop that has to be fast. Only one walk at a time is possible. */
  beginVisit(): Visit {
    this.#metIn ??= new Uint8Array(this.members.length)
    this.#visits = (this.#visits % 255) + 1
    if (this.#visits === 1) this.#metIn.fill(0)
    return { metIn: this.#metIn, visit: this.#visits }
  }

  /** Returns the index of the member in `members`, or -1. */
  indexOf(member: MemberId): number {
    const at = lowerBound(this.members, (other) => other < member)
    return this.members[at] === member ? at : -1
  }

  /** Returns the position of the first point at or after the key. After the last point comes the first one. */
  positionOf(key: number): number {
    const { hashes } = this
    let i = this.#prefix[key >>> this.#prefixShift]!
    while (i < hashes.length && hashes[i]! < key) i++
    return i === hashes.length ? 0 : i
  }

  /**
   * Merges the points of this ring, under the new indices of their members, with the new points. Members with the index
   * -1 are left out.
   */
  #merged(renamed: Int32Array, fresh: Float64Array): Points {
    const length = this.hashes.length + fresh.length
    const hashes = new Uint32Array(length)
    const owners = new Uint32Array(length)
    let next = 0
    let at = 0
    const take = (packed: number): void => {
      hashes[at] = Math.floor(packed / ownersMax)
      owners[at++] = packed % ownersMax
    }
    for (let i = 0; i < this.hashes.length; i++) {
      const owner = renamed[this.owners[i]!]!
      if (owner < 0) continue
      const hash = this.hashes[i]!
      while (next < fresh.length && fresh[next]! < hash * ownersMax + owner) take(fresh[next++]!)
      hashes[at] = hash
      owners[at++] = owner
    }
    while (next < fresh.length) take(fresh[next++]!)
    return { hashes: hashes.subarray(0, at), owners: owners.subarray(0, at) }
  }
}

interface Renumbered {
  /** Sorted by id. */
  readonly members: readonly MemberId[]
  /** The new index of each old member, or -1. */
  readonly renamed: Int32Array
  /** The indices of the added members. */
  readonly indices: readonly number[]
}

/** Merges two sorted lists of members. A changed member of the old list is replaced by the new one. */
function renumber(
  old: readonly MemberId[],
  added: readonly MemberId[],
  changes: ReadonlyMap<MemberId, number>,
): Renumbered {
  const members: MemberId[] = []
  const renamed = new Int32Array(old.length).fill(-1)
  const indices: number[] = []
  for (let i = 0, j = 0; i < old.length || j < added.length;) {
    const isNew = i === old.length || (j < added.length && added[j]! <= old[i]!)
    if (isNew) {
      indices.push(members.length)
      members.push(added[j++]!)
    } else {
      if (!changes.has(old[i]!)) renamed[i] = members.push(old[i]!) - 1
      i++
    }
  }
  return { members, renamed, indices }
}

function packedPoints(member: MemberId, count: number, index: number): number[] {
  return pointsAt(member, count).map(({ hash }) => hash * ownersMax + index)
}

function prefixIndex(hashes: Uint32Array, bits: number): Uint32Array {
  const size = 2 ** bits
  const index = new Uint32Array(size + 1)
  let position = 0
  for (let prefix = 0; prefix <= size; prefix++) {
    while (position < hashes.length && hashes[position]! >>> (32 - bits) < prefix) position++
    index[prefix] = position
  }
  return index
}
