/** A text of 100 MB of which the trial knows how often each word is in it. */
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'

const bytes = 100_000_000

function compose() {
  const content = Buffer.alloc(bytes, '\n')
  const counts = new Map<string, number>()
  const vocabulary = Array.from({ length: 5000 }, (_, i) => `starling${i}`)
  for (let at = 0, i = 1, chance = 1; at < bytes - 20; i++) {
    chance = (chance * 48_271) % 2_147_483_647
    const word = vocabulary[chance % vocabulary.length]!
    counts.set(word, (counts.get(word) ?? 0) + 1)
    at += content.write(word + (i % 40 === 0 ? '\n' : ' '), at, 'latin1')
  }
  return { content, counts, sha256: createHash('sha256').update(content).digest('hex') }
}

let composed: ReturnType<typeof compose> | undefined

export function words() {
  composed ??= compose()
  return composed
}

/** Each line has a word and its count, with any signs around them. */
export function assertCounts(output: string): void {
  const found = [...output.matchAll(/(\w+)\W+(\d+)/g)].map(([, word, n]) => `${word} ${n}`)
  const right = [...words().counts].map(([word, n]) => `${word} ${n}`)
  assert.deepEqual(found.sort(), right.sort())
}
