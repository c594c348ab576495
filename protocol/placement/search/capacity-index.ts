/**
 * The free capacity of all members of the placement ring, as rows of numbers. While a cluster fills up, a search looks
 * at some fifty members for each slot. Finding each of them by name, and creating an object for it, was most of the
 * cost.
 *
 * The index is a copy. It reads a member when a search first meets it, and again after `note` has said that something
 * about the member may have changed. It does not contain what pending requests take. The rows are created only after
 * enough reads to make up for their size, so a steward of a few slots in a large cluster has none. A new ring starts a
 * new index.
 */
import type { MemberId } from '../../base/id.ts'
import { clamp } from '../../base/integer.ts'
import type { NodeBody } from '../../records/node.ts'
import type { Candidate, SlotRequirements } from '../fit/feasibility.ts'
import { PlacementRing } from '../state/placement-ring.ts'

/**
 * A row has the free capacity, where -1 stands for anything below 0, then the capacities that count in the score, and
 * then facts as bits. A row that was not read yet has all the CPU and memory there can be. So its member is read as
 * soon as somebody considers it.
 */
export const column = {
  cpu: 0,
  memory: 1,
  disk: 2,
  gpu: 3,
  cpuCapacity: 4,
  memoryCapacity: 5,
  facts: 6,
} as const
const rowLength = 8

/** The facts of a row. It has none until it is read. */
export const fact = {
  isRead: 1,
  /** The member is alive, is neither draining nor cordoned, and has a record of its node. */
  isOpen: 2,
  /** The row cannot say everything about the member, so the plain rules have to judge it. */
  isSpecial: 4,
  process: 8,
  docker: 16,
} as const

/** The greatest number in a row. A member that has more is special. */
export const rowMax = 2 ** 31 - 1

/** A row takes 32 bytes. The rows are worth it once an eighth of the members have been read. */
const readsThatPay = 8

export class CapacityIndex {
  /**
   * The row of a member begins at its index on the ring times `stride`. With a stride of 0 a single row serves for all.
   */
  rows = new Int32Array(rowLength)
  stride = 0
  readonly #read: (member: MemberId) => Candidate
  #ring = PlacementRing.empty
  #reads = 0

  /** `read` returns what is known of a member, without what pending requests take. */
  constructor(read: (member: MemberId) => Candidate) {
    this.#read = read
  }

  /** Uses the indices of this ring from now on. `rows` and `stride` may be replaced. */
  follow(ring: PlacementRing): void {
    if (ring !== this.#ring) {
      this.#ring = ring
      this.#reads = 0
      if (this.stride > 0) this.rows = new Int32Array(rowLength)
      this.stride = 0
    }
    const { length } = ring.members
    if (this.stride > 0 || this.#reads * readsThatPay <= length) return
    this.rows = new Int32Array(length * rowLength)
    this.stride = rowLength
    for (let index = 0; index < length; index++) this.#forget(index)
  }

  note(member: MemberId): void {
    if (this.stride === 0) return
    const index = this.#ring.indexOf(member)
    if (index >= 0) this.#forget(index)
  }

  #forget(index: number): void {
    const row = index * this.stride
    this.rows[row + column.cpu] = rowMax
    this.rows[row + column.memory] = rowMax
    this.rows[row + column.facts] = 0
  }

  /**
   * Reads the member into its row. If a single row serves for all members, this has to be done before each look at it.
   */
  read(index: number): void {
    const row = index * this.stride
    this.#reads++
    const candidate = this.#read(this.#ring.members[index]!)
    const { free, node } = candidate
    const capacity = node === undefined ? free : node.capacity
    const most = Math.max(free.cpu, free.memory, free.disk, free.gpu, capacity.cpu, capacity.memory)
    const { rows } = this
    rows[row + column.cpu] = clamp(free.cpu, -1, rowMax)
    rows[row + column.memory] = clamp(free.memory, -1, rowMax)
    rows[row + column.disk] = clamp(free.disk, -1, rowMax)
    rows[row + column.gpu] = clamp(free.gpu, -1, rowMax)
    rows[row + column.cpuCapacity] = clamp(capacity.cpu, -1, rowMax)
    rows[row + column.memoryCapacity] = clamp(capacity.memory, -1, rowMax)
    rows[row + column.facts] = factsOf(candidate) | (most > rowMax ? fact.isSpecial : 0)
  }
}

function factsOf({ state, node, draining, cordoned, free }: Candidate): number {
  if (state !== 'alive' || node === undefined || draining || cordoned) return fact.isRead
  const hasOwnPolicy = node.policy !== undefined && Object.keys(node.policy).length > 0
  const isSpecial = node.awayUntil !== null || free.devices !== undefined || hasOwnPolicy
  return fact.isRead | fact.isOpen | (isSpecial ? fact.isSpecial : 0) | bitsOf(node.runtimes)
}

/** The facts that a member must have before it is asked for the slot. */
export function factsWanted({ runtimes }: SlotRequirements): number {
  return fact.isOpen | bitsOf(runtimes)
}

function bitsOf(runtimes: NodeBody['runtimes']): number {
  let bits = 0
  for (const runtime of runtimes) bits |= fact[runtime]
  return bits
}
