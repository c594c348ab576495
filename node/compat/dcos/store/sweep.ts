/** A job can be stopped from any side, and its document here stays. So each write takes some old ones away. */

import { randomInt } from 'node:crypto'
import { millisOf } from '../../../../protocol/base/id.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import { commandOf } from '../../shared/commit.ts'
import { idInKey, keysOn, nameOf } from './documents.ts'
import type { Site } from './site.ts'

/** A stopped job can be started again for an hour, and then it finds its document. */
const keptMs = 3_600_000
const sweptTogether = 64
/** One write looks at so many documents of each kind. */
const sampleSize = 128
const shelves = ['app', 'chronos', 'metronome', 'pod'] as const

/** Returns undefined if there is nothing to delete. The deletion loses to whatever somebody writes meanwhile. */
export function sweepOf(site: Site): Command | undefined {
  const litter = shelves.flatMap((shelf) =>
    sampleOf(keysOn(site.view, shelf)).flatMap((key) => {
      const [id, { stamp }] = [idInKey(shelf, key), site.view.record(key)!]
      if (site.view.specs(id) !== undefined || !site.sees(id)) return []
      const isOld = Math.max(millisOf(stamp), site.timesOf(id).specAt) < site.now - keptMs
      return isOld ? [{ name: nameOf(shelf, id), stamp }] : []
    }),
  )
  if (litter.length === 0) return undefined
  const documents = litter
    .slice(0, sweptTogether)
    .map(({ name, stamp }) => ({ name, body: null, ifStamp: stamp }))
  return commandOf([{ documents }], true)
}

function sampleOf(keys: readonly string[]): readonly string[] {
  if (keys.length <= sampleSize) return keys
  const start = randomInt(keys.length)
  return Array.from({ length: sampleSize }, (_, i) => keys[(start + i) % keys.length]!)
}
