/**
 * A long read that pauses for other work. What an API has derived from the view is outdated after a pause, so each
 * slice gets a new state. Each item is consistent in itself, but they are of different moments.
 *
 * An item that throws `NotLoaded` is read again once its allocations are here.
 */

import { Slices } from '../../base/slices.ts'
import { NotLoaded, whenLoaded } from '../../cluster/checked-view.ts'

export class Reading<State> {
  readonly #slices = new Slices()
  readonly #newState: () => State

  constructor(newState: () => State) {
    this.#newState = newState
  }

  /** Each loop begins with a new state, and gets another one after each pause. */
  async forEach<T>(items: Iterable<T>, visit: (item: T, state: State) => void): Promise<void> {
    let state: State | undefined
    for (const item of items) {
      state ??= this.#newState()
      try {
        visit(item, state)
      } catch (error) {
        if (!(error instanceof NotLoaded)) throw error
        state = undefined
        await whenLoaded(() => visit(item, this.#newState()))
      }
      if (!this.#slices.isOver) continue
      state = undefined
      await this.#slices.pause()
    }
  }

  /** It tries all items before it waits for one, so their jobs are loaded together. */
  async flatMap<T, U>(
    items: Iterable<T>,
    map: (item: T, state: State) => readonly U[],
  ): Promise<U[]> {
    const results: (readonly U[])[] = []
    const postponed = new Map<number, T>()
    await this.forEach(items, (item, state) => {
      try {
        results.push(map(item, state))
      } catch (error) {
        if (!(error instanceof NotLoaded)) throw error
        postponed.set(results.length, item)
        results.push([])
      }
    })
    if (postponed.size > 0)
      await this.forEach(postponed, ([at, item], state) => {
        results[at] = map(item, state)
      })
    return results.flat()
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
}
