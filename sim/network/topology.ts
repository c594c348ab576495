/**
 * The region, the rack and the class of each machine. They depend on its index alone, so that a machine can be added
 * later without changing the others. Regions and classes take turns in proportion to their weights. Racks fill up one
 * after the other; where the scenario gives their number, they take turns as well.
 */
import { invariant } from '../../protocol/base/invariant.ts'
import type { ClassShape, MembersShape, RegionShape } from '../scenario/shape.ts'

const rackSizeUsual = 40

/** How near two machines are. The latency between them depends on it. */
export type Nearness = 'sameRack' | 'sameRegion' | 'betweenRegions'

export class Topology {
  readonly regions: readonly RegionShape[]
  readonly classes: readonly ClassShape[]
  /** Names such as `north/1`. Racks are numbered over all regions, in the order of their first machine. */
  readonly rackNames: string[] = []
  readonly regionOfRack: number[] = []
  readonly #regionTurns: readonly number[]
  readonly #classTurns: readonly number[]
  readonly #bothTurns: number
  /** Each region has the numbers of its racks here. */
  readonly #racksOfRegion: number[][]
  readonly #machinesOfRegion: number[]
  readonly #rackOf: number[] = []

  constructor(members: MembersShape) {
    this.regions = members.regions
    this.classes = members.classes
    this.#regionTurns = turns(members.regions)
    this.#classTurns = turns(members.classes)
    this.#bothTurns = leastCommonMultiple(this.#regionTurns.length, this.#classTurns.length)
    this.#machinesOfRegion = members.regions.map(() => 0)
    this.#racksOfRegion = members.regions.map(() => [])
    this.grow(members.count)
  }

  get size(): number {
    return this.#rackOf.length
  }

  /** Places machines until there are `size` of them. Call it before a machine is made. */
  grow(size: number): void {
    while (this.#rackOf.length < size) this.#placeNext()
  }

  regionOf(machine: number): number {
    return this.regionOfRack[this.rackOf(machine)]!
  }

  rackOf(machine: number): number {
    const rack = this.#rackOf[machine]
    invariant(rack !== undefined, `machine ${machine} has no rack, because \`grow\` was not called`)
    return rack
  }

  classOf(machine: number): number {
    // Without this shift each region would get only some of the classes.
    const turn = machine + Math.floor(machine / this.#bothTurns)
    return this.#classTurns[turn % this.#classTurns.length]!
  }

  nearness(a: number, b: number): Nearness {
    const rackA = this.#rackOf[a]!
    const rackB = this.#rackOf[b]!
    if (rackA === rackB) return 'sameRack'
    return this.regionOfRack[rackA] === this.regionOfRack[rackB] ? 'sameRegion' : 'betweenRegions'
  }

  #placeNext(): void {
    const machine = this.#rackOf.length
    const region = this.#regionTurns[machine % this.#regionTurns.length]!
    const { racks, rackSize = rackSizeUsual } = this.regions[region]!
    const ordinal = this.#machinesOfRegion[region]!
    this.#machinesOfRegion[region] = ordinal + 1
    const inRegion = racks === undefined ? Math.floor(ordinal / rackSize) : ordinal % racks
    this.#rackOf.push(this.#racksOfRegion[region]![inRegion] ?? this.#addRack(region))
  }

  #addRack(region: number): number {
    const rack = this.rackNames.length
    const inRegion = this.#racksOfRegion[region]!.push(rack)
    this.rackNames.push(`${this.regions[region]!.name}/${inRegion}`)
    this.regionOfRack.push(region)
    return rack
  }
}

/** One round in which each item takes as many turns as its weight, spread evenly. Returns the items' indices. */
function turns(items: readonly { readonly weight: number }[]): number[] {
  const total = items.reduce((sum, { weight }) => sum + weight, 0)
  const credit = items.map(() => 0)
  return Array.from({ length: total }, () => {
    let next = 0
    items.forEach(({ weight }, i) => {
      credit[i]! += weight
      if (credit[i]! > credit[next]!) next = i
    })
    credit[next]! -= total
    return next
  })
}

function leastCommonMultiple(a: number, b: number): number {
  let [x, y] = [a, b]
  while (y > 0) [x, y] = [y, x % y]
  return (a / x) * b
}
