/**
 * The routing tables of the DHT. Each machine has a place in a space of 32 bits. An agent takes its table from
 * membership (node/cluster/network/dht-routing.ts), so one sorted list serves all machines here.
 */
import { hashText } from '../../protocol/base/hash.ts'
import { lowerBound } from '../../protocol/base/list.ts'

export class DhtTable {
  readonly #places: number[] = []
  /** The machines in the order of their places. Undefined after one was added. */
  #sorted: number[] | undefined

  add(machine: number, id: string): void {
    this.#places[machine] = hashText(id, 0x51ed270b) >>> 0
    this.#sorted = undefined
  }

  placeOf(machine: number): number {
    return this.#places[machine]!
  }

  /** The known machines that are nearest to a place, nearest first. */
  closest(place: number, count: number, isKnown: (machine: number) => boolean): number[] {
    const places = this.#places
    this.#sorted ??= [...places.keys()].sort((a, b) => places[a]! - places[b]! || a - b)
    const sorted = this.#sorted
    const found: number[] = []
    /** The machines from `first` to before `end` have places from `low` to before `low + width`. */
    const search = (first: number, end: number, low: number, width: number): void => {
      if (first === end || found.length === count) return
      if (end - first === 1 || width === 1) {
        found.push(
          ...sorted
            .slice(first, end)
            .filter(isKnown)
            .slice(0, count - found.length),
        )
        return
      }
      const half = width / 2
      const middle = lowerBound(sorted, (machine) => places[machine]! < low + half)
      const isInLowerHalf = (place & half) === 0
      if (isInLowerHalf) search(first, middle, low, half)
      search(middle, end, low + half, half)
      if (!isInLowerHalf) search(first, middle, low, half)
    }
    search(0, sorted.length, 0, 2 ** 32)
    return found
  }
}
