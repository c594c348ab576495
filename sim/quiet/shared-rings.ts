/**
 * Probe rings for thousands of members that mostly agree about who is present. There is one set of rings for the whole
 * simulation, with all members that ever were. Each member has a shared map of those that it knows as present, and
 * skips the others on the rings. An agent's own rings have only the present members (protocol/membership/ring.ts), and
 * a test shows that both give the same answers.
 */

import type { Config } from '../../protocol/base/config.ts'
import { hashText } from '../../protocol/base/hash.ts'
import { compareText, type MemberId } from '../../protocol/base/id.ts'
import { type MemberRings, ringCount } from '../../protocol/membership/ring.ts'
import type { SharedMemory } from '../../protocol/parts.ts'
import { type ColumnRule, noColumns } from './key-directory.ts'
import { type SharedMap, SharedMaps } from './shared-map.ts'

/** How many sorted lists are kept. A list of 100,000 members takes 0.8 MB, and few versions are in use at a time. */
const listsKept = 32

/** The structures that cores share. */
export interface Shared {
  readonly maps: SharedMaps
  readonly circles: Circles
}

export function share({ ringsMin, ringsMax }: Config, columns: ColumnRule = noColumns): Shared {
  const maps = new SharedMaps(columns)
  return { maps, circles: new Circles(maps, { min: ringsMin, max: ringsMax }) }
}

/** The shared structures in the form in which a core gets them. */
export function memoryOf(shared: Shared | undefined): SharedMemory {
  if (shared === undefined) return {}
  const { maps, circles } = shared
  return { maps, rings: () => circles.view() }
}

/** The rings with all members, which all views share. */
export class Circles {
  readonly min: number
  readonly max: number
  readonly #maps: SharedMaps
  readonly #circles: Circle[]
  #lists: { readonly identity: object; readonly list: readonly MemberId[] }[] = []

  constructor(maps: SharedMaps, { min, max }: { min: number; max: number }) {
    this.#maps = maps
    this.min = min
    this.max = max
    this.#circles = Array.from({ length: max }, (_, i) => new Circle(Math.imul(i + 1, 0x9e3779b1)))
  }

  /** Returns the rings as a new member sees them, without any member. */
  view(): SharedRings {
    return new SharedRings(this, this.#maps.create<true>('present', noColumns))
  }

  copy(map: SharedMap<true>): SharedMap<true> {
    return this.#maps.copy(map)
  }

  circle(i: number): Circle {
    return this.#circles[i]!
  }

  admit(member: MemberId): void {
    if (this.#circles[0]!.has(member)) return
    for (const circle of this.#circles) circle.add(member)
  }

  listOf(map: SharedMap<true>): readonly MemberId[] {
    const held = this.#lists.find(({ identity }) => identity === map.identity)
    if (held !== undefined) return held.list
    const list = [...map.keys()].sort(compareText)
    this.#lists = [{ identity: map.identity, list }, ...this.#lists.slice(0, listsKept - 1)]
    return list
  }
}

export class SharedRings implements MemberRings {
  readonly #shared: Circles
  #members: SharedMap<true>
  #list: readonly MemberId[] | undefined

  constructor(shared: Circles, members: SharedMap<true>) {
    this.#shared = shared
    this.#members = members
  }

  get size(): number {
    return this.#members.size
  }

  has(member: MemberId): boolean {
    return this.#members.has(member)
  }

  add(member: MemberId): void {
    this.#shared.admit(member)
    this.#members.set(member, true)
    this.#list = undefined
  }

  remove(member: MemberId): void {
    this.#members.delete(member)
    this.#list = undefined
  }

  list(): readonly MemberId[] {
    this.#list ??= this.#shared.listOf(this.#members)
    return this.#list
  }

  adopt(other: MemberRings): void {
    this.#members = this.#shared.copy((other as SharedRings).#members)
    this.#list = undefined
  }

  subjects(member: MemberId): MemberId[] {
    return this.#around(member, 1)
  }

  observers(member: MemberId): MemberId[] {
    return [...new Set(this.#around(member, -1))]
  }

  #around(member: MemberId, step: 1 | -1): MemberId[] {
    const { min, max } = this.#shared
    if (!this.#members.has(member)) return []
    if (this.size <= max + 1) return this.#allFrom(member, step)
    const rings = ringCount(this.size, min, max)
    return Array.from({ length: rings }, (_, i) => this.#neighbour(i, member, step))
  }

  #neighbour(ring: number, member: MemberId, step: 1 | -1): MemberId {
    const circle = this.#shared.circle(ring)
    let other = circle.neighbour(member, step)
    while (!this.#members.has(other)) other = circle.neighbour(other, step)
    return other
  }

  #allFrom(member: MemberId, step: 1 | -1): MemberId[] {
    const found: MemberId[] = []
    let other = this.#neighbour(0, member, step)
    for (; other !== member; other = this.#neighbour(0, other, step)) found.push(other)
    return found
  }
}

/** One ring. New members are sorted in when somebody asks for a neighbour. */
class Circle {
  readonly #salt: number
  readonly #hashes = new Map<MemberId, number>()
  #order: MemberId[] = []
  #positions = new Map<MemberId, number>()
  #isSorted = true

  constructor(salt: number) {
    this.#salt = salt
  }

  has(member: MemberId): boolean {
    return this.#hashes.has(member)
  }

  add(member: MemberId): void {
    this.#hashes.set(member, hashText(member, this.#salt))
    this.#order.push(member)
    this.#isSorted = false
  }

  neighbour(member: MemberId, step: 1 | -1): MemberId {
    if (!this.#isSorted) this.#sort()
    const length = this.#order.length
    return this.#order[(this.#positions.get(member)! + step + length) % length]!
  }

  #sort(): void {
    const hashes = this.#hashes
    this.#order.sort((a, b) => hashes.get(a)! - hashes.get(b)! || compareText(a, b))
    this.#positions = new Map(this.#order.map((member, i) => [member, i]))
    this.#isSorted = true
  }
}
