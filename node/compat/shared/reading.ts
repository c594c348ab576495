/**
 * A long read that pauses for other work. What an API has derived from the view is outdated after a pause, so each
 * slice gets a new state. Each item is consistent in itself, but they are of different moments.
 */
import { flatMapInSlices, forEachInSlices, Slices } from '../../base/slices.ts'

export class Reading<State> {
  readonly #slices = new Slices()
  readonly #newState: () => State

  constructor(newState: () => State) {
    this.#newState = newState
  }

  forEach<T>(items: Iterable<T>, visit: (item: T, state: State) => void): Promise<void> {
    return forEachInSlices(items, this.#withState(visit), this.#slices)
  }

  flatMap<T, U>(items: Iterable<T>, map: (item: T, state: State) => readonly U[]): Promise<U[]> {
    return flatMapInSlices(items, this.#withState(map), this.#slices)
  }

  map<T, U>(items: Iterable<T>, map: (item: T, state: State) => U): Promise<U[]> {
    return this.flatMap(items, (item, state) => [map(item, state)])
  }

  filter<T>(items: Iterable<T>, isWanted: (item: T, state: State) => boolean): Promise<T[]> {
    return this.flatMap(items, (item, state) => (isWanted(item, state) ? [item] : []))
  }

  pauseIfDue(): Promise<void> {
    return this.#slices.pauseIfDue()
  }

  /** Each loop begins with a new state, and gets another one after each pause. */
  #withState<T, U>(use: (item: T, state: State) => U): (item: T) => U {
    let current: { readonly state: State; readonly pauses: number } | undefined
    return (item) => {
      const { pauses } = this.#slices
      if (current?.pauses !== pauses) current = { state: this.#newState(), pauses }
      return use(item, current.state)
    }
  }
}
