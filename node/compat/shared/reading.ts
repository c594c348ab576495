/**
 * A long read that pauses for other work. What an API has derived from the view is outdated after a pause, so each
 * slice gets a new state. Each item is consistent in itself, but they are of different moments.
 */
import { Slices } from '../../base/slices.ts'

export class Reading<State> {
  readonly #slices = new Slices()
  readonly #newState: () => State

  constructor(newState: () => State) {
    this.#newState = newState
  }

  async forEach<T>(items: Iterable<T>, visit: (item: T, state: State) => void): Promise<void> {
    let state: State | undefined
    for (const item of items) {
      if (this.#slices.isOver) {
        await this.#slices.pause()
        state = undefined
      }
      state ??= this.#newState()
      visit(item, state)
    }
  }

  async flatMap<T, U>(
    items: Iterable<T>,
    map: (item: T, state: State) => readonly U[],
  ): Promise<U[]> {
    const all: U[] = []
    await this.forEach(items, (item, state) => {
      for (const each of map(item, state)) all.push(each)
    })
    return all
  }

  map<T, U>(items: Iterable<T>, map: (item: T, state: State) => U): Promise<U[]> {
    return this.flatMap(items, (item, state) => [map(item, state)])
  }

  filter<T>(items: Iterable<T>, isWanted: (item: T, state: State) => boolean): Promise<T[]> {
    return this.flatMap(items, (item, state) => (isWanted(item, state) ? [item] : []))
  }

  /** For a loop that awaits something else, which may resolve without a turn of the event loop. */
  async pauseIfDue(): Promise<void> {
    if (this.#slices.isOver) await this.#slices.pause()
  }
}
