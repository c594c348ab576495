/** A job can be stopped from any side, and its document here stays. So each write takes some old ones away. */

import { millisOf } from '../../../../protocol/base/id.ts'
import type { Command } from '../../../../protocol/contract/request.ts'
import { commandOf } from '../../shared/commit.ts'
import type { Site } from './site.ts'

/** A stopped job can be started again for an hour, and then it finds its document. */
const keptMs = 3_600_000
const sweptTogether = 64

/** Returns undefined if there is nothing to delete. The deletion loses to whatever somebody writes meanwhile. */
export function sweepOf(site: Site): Command | undefined {
  const jobs = new Set(site.view.jobIds())
  const litter = site.view.documents().filter(({ name, stamp }) => {
    const [, id] = /^dcos:(?:app|pod|metronome|chronos):(.+)$/.exec(name) ?? []
    if (id === undefined || jobs.has(id) || !site.sees(id)) return false
    return Math.max(millisOf(stamp), site.timesOf(id).specAt) < site.now - keptMs
  })
  if (litter.length === 0) return undefined
  const documents = litter
    .slice(0, sweptTogether)
    .map(({ name, stamp }) => ({ name, body: null, ifStamp: stamp }))
  return commandOf([{ documents }], true)
}
