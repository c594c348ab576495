/**
 * Long reads take turns with everything else on the event loop. Otherwise one list of 10,000 jobs would delay probes
 * and writes. All readers together get one slice in each turn of the loop, however many they are.
 */
import { Fifo } from './fifo.ts'

const sliceMs = 8

const waiting = new Fifo<() => void>()

function resumeNext(): void {
  waiting.shift()!()
  if (waiting.length > 0) setImmediate(resumeNext)
}

/** The time of one read. The state can change during a pause, so what was found before it may be gone. */
export class Slices {
  #endsAt = performance.now() + sliceMs
  #pauses = 0

  get pauses(): number {
    return this.#pauses
  }

  get isOver(): boolean {
    return performance.now() >= this.#endsAt
  }

  async pause(): Promise<void> {
    await new Promise<void>((resolve) => {
      waiting.push(resolve)
      if (waiting.length === 1) setImmediate(resumeNext)
    })
    this.#pauses++
    this.#endsAt = performance.now() + sliceMs
  }

  /** For a loop that awaits something else, which may resolve without a turn of the event loop. */
  async pauseIfDue(): Promise<void> {
    if (this.isOver) await this.pause()
  }
}

/** Loops that belong to one read share its `slices`. */
export async function forEachInSlices<T>(
  items: Iterable<T>,
  visit: (item: T) => void,
  slices: Slices = new Slices(),
): Promise<void> {
  for (const item of items) {
    visit(item)
    if (slices.isOver) await slices.pause()
  }
}

export async function flatMapInSlices<T, U>(
  items: Iterable<T>,
  map: (item: T) => readonly U[],
  slices: Slices = new Slices(),
): Promise<U[]> {
  const all: U[] = []
  const add = (item: T): void => {
    for (const each of map(item)) all.push(each)
  }
  await forEachInSlices(items, add, slices)
  return all
}
