/** Loads the two libraries of this directory in separate turns of the event loop. Each takes about 25 ms. */
import { setImmediate as nextTurn } from 'node:timers/promises'

let loaded: Promise<void> | undefined

export function loadCel(): Promise<void> {
  loaded ??= load()
  return loaded
}

async function load(): Promise<void> {
  for (const part of [() => import('./pattern.ts'), () => import('./expression.ts')]) {
    await nextTurn()
    await part()
  }
  await nextTurn()
}
