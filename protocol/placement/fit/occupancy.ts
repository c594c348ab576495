/**
 * Where the slots of one job are, counted by member and by the value of an attribute. Constraints such as `unique` need
 * it, and so do spreads and the score of a service. It is updated while a steward places several slots of a job, so the
 * second slot takes the first into account.
 */
import type { MemberId } from '../../base/id.ts'
import { SparseMap } from '../../base/sparse.ts'
import type { Constraint } from '../../records/job/constraint.ts'
import type { JobSpec } from '../../records/job/job.ts'
import type { NodeBody } from '../../records/node.ts'
import { attributeOf } from './attribute.ts'

type NodeOf = (member: MemberId) => NodeBody | undefined

const countingOperators: readonly Constraint['operator'][] = [
  'unique',
  'cluster',
  'group-by',
  'max-per',
]

/** Whether the constraint depends on where the job's other slots are. */
export function countsSlots({ operator }: Constraint): boolean {
  return countingOperators.includes(operator)
}

export class Occupancy {
  readonly #nodeOf: NodeOf
  readonly #onMember = new SparseMap<MemberId, number>()
  /** By attribute and value, the number of slots. */
  readonly #byValue = new SparseMap<string, SparseMap<string, number>>()

  constructor(spec: JobSpec, nodeOf: NodeOf) {
    this.#nodeOf = nodeOf
    for (const { attribute } of spec.spread) this.#byValue.set(attribute, new SparseMap())
    for (const { attribute } of spec.neighbours ?? []) this.#byValue.set(attribute, new SparseMap())
    for (const constraint of spec.constraints)
      if (countsSlots(constraint)) this.#byValue.set(constraint.attribute, new SparseMap())
  }

  add(member: MemberId): void {
    this.#count(member, 1)
  }

  remove(member: MemberId): void {
    this.#count(member, -1)
  }

  on(member: MemberId): number {
    return this.#onMember.get(member) ?? 0
  }

  /** How many slots are on nodes whose attribute has this value. */
  at(attribute: string, value: string): number {
    return this.#byValue.get(attribute)?.get(value) ?? 0
  }

  /** The values that have slots, with their number. */
  valuesOf(attribute: string): ReadonlyMap<string, number> {
    return this.#byValue.get(attribute) ?? noValues
  }

  #count(member: MemberId, change: 1 | -1): void {
    bump(this.#onMember, member, change)
    if (this.#byValue.size === 0) return
    const node = this.#nodeOf(member)
    if (node === undefined) return
    for (const [attribute, counts] of this.#byValue) {
      const value = attributeOf(attribute, member, node)
      if (value !== undefined) bump(counts, value, change)
    }
  }
}

const noValues: ReadonlyMap<string, number> = new Map()

function bump(counts: SparseMap<string, number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change
  if (count <= 0) counts.delete(key)
  else counts.set(key, count)
}
