/** Replaces the process's sources of randomness and time while a seed runs. */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import type { Random } from '../../../protocol/base/random.ts'

/** Returns the function that puts the real ones back. */
export function pinGlobals(random: Random, now: () => number): () => void {
  const restores = [
    replace(Math, 'random', () => random.uint32() / 2 ** 32),
    replace(Date, 'now', now),
    replace(performance, 'now', now),
    replace(crypto, 'randomBytes', (size: number) => Buffer.from(random.hex(2 * size), 'hex')),
    replace(crypto, 'randomUUID', () => [8, 4, 4, 4, 12].map((size) => random.hex(size)).join('-')),
  ]
  syncBuiltinESMExports()
  return () => {
    for (const restore of restores) restore()
    syncBuiltinESMExports()
  }
}

function replace<T extends object>(owner: T, name: keyof T, value: unknown): () => void {
  const real = owner[name]
  Reflect.set(owner, name, value)
  return () => Reflect.set(owner, name, real)
}
